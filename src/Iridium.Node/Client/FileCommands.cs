using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>files list</c>, <c>files get</c>, <c>files put</c> and <c>files delete</c>.</summary>
internal static class FileCommands
{
    private const string StandardStream = "-";

    public static Command Create(ClientCommands commands)
    {
        var program = new Argument<string>("program") { Description = "The instance: deployment, or deployment/key" };
        return Create(
            commands,
            program,
            "Read and change the files in a program's own file system",
            "files",
            "report/may",
            words => $"/programs/{ApiClient.PathOf(words.GetRequiredValue(program))}/-/files"
        );
    }

    /// <param name="program">The argument that names whose files they are.</param>
    /// <param name="command">The words before the subcommand, for the examples.</param>
    /// <param name="example">A value of <paramref name="program"/>, for the examples.</param>
    /// <param name="filesOf">Returns the route of the list of files.</param>
    public static Command Create(
        ClientCommands commands,
        Argument<string> program,
        string description,
        string command,
        string example,
        Func<ParseResult, string> filesOf
    )
    {
        var path = new Argument<string>("path") { Description = "The program's file; a relative path starts at /app" };
        var source = new Argument<string>("file") { Description = "The local file, or - for standard input" };
        var target = new Argument<string>("file")
        {
            Description = "The local file to write, or - for standard output",
            DefaultValueFactory = _ => StandardStream,
        };

        string FileOf(ParseResult words) => $"{filesOf(words)}/{ApiClient.Segment(words.GetRequiredValue(path))}";
        return new Command("files", description)
        {
            commands.Define("list", "List the files that have been written", [program], (words, session) =>
                ListAsync(session, filesOf(words))
            ),
            commands.Define(
                "get",
                $"Print or save a file: iridium {command} get {example} orders.csv",
                [program, path, target],
                (words, session) => GetAsync(session, FileOf(words), words.GetRequiredValue(target))
            ),
            commands.Define(
                "put",
                $"Create or replace a file: iridium {command} put {example} rates.csv ~/rates.csv",
                [program, path, source],
                async (words, session) =>
                {
                    await PutAsync(session, FileOf(words), words.GetRequiredValue(source));
                    session.Confirm($"Wrote {words.GetValue(path)}.");
                }
            ),
            commands.Define("delete", "Remove a file", [program, path], async (words, session) =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, FileOf(words));
                session.Confirm($"Deleted {words.GetValue(path)}.");
            }),
        };
    }

    private static async Task ListAsync(ClientSession session, string route)
    {
        JsonElement files = await session.Api.GetAsync(route);
        await session.PrintTableAsync(
            files.Items().ToAsyncEnumerable(),
            "The program has written no files.",
            ("PATH", file => file.Text("path")),
            ("BYTES", file => file.Number("size").ToString(CultureInfo.InvariantCulture)),
            ("MODIFIED", file => ClientSession.Format(file.Time("modifiedAt")))
        );
    }

    private static async Task GetAsync(ClientSession session, string route, string target)
    {
        byte[] content = await session.Api.GetBytesAsync(route);
        // A program chooses the content, so it must not reach a terminal with its control characters.
        if (target == StandardStream && !Console.IsOutputRedirected)
        {
            string text = System.Text.Encoding.UTF8.GetString(content).ReplaceLineEndings("\n");
            await session.Output.WriteAsync(ClientSession.Sanitize(text));
            return;
        }
        await UseLocalAsync(target, async () =>
        {
            await using Stream file = target == StandardStream ? Console.OpenStandardOutput() : File.Create(target);
            await file.WriteAsync(content, session.Interrupted);
        });
    }

    private static async Task PutAsync(ClientSession session, string route, string source)
    {
        var bytes = new MemoryStream();
        await UseLocalAsync(source, async () =>
        {
            await using Stream file = source == StandardStream ? StandardStreams.OpenInput() : File.OpenRead(source);
            await file.CopyToAsync(bytes, session.Interrupted);
        });
        bytes.Position = 0;
        using ProgressBar bar = session.ShowProgress("Uploading", "KiB");
        await session.Api.PutAsync(route, new UploadContent(bytes, bar));
    }

    private static async Task UseLocalAsync(string file, Func<Task> use)
    {
        try
        {
            await use();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException(
                new(failure.Message, file, "check the local path and its permissions", ExitCode.Stopped)
            );
        }
    }
}
