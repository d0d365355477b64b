using System.CommandLine;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Palladium;

namespace Iridium.Node.Client;

/// <summary><c>files list</c>, <c>files get</c>, <c>files put</c> and <c>files delete</c>.</summary>
internal static class FileCommands
{
    private const string StandardStream = "-";

    public static Command Create()
    {
        var program = new TextArgument("program", "The instance: deployment, or deployment/key");
        var path = new TextArgument("path", "The program's file; a relative path starts at /app");
        var source = new TextArgument("file", "The local file, or - for standard input");
        var target = new Argument<string>("file")
        {
            Description = "The local file to write, or - for standard output",
            DefaultValueFactory = _ => StandardStream,
        };

        string FilesOf(ClientSession session) => $"/programs/{ApiPath.Of(session.Get(program))}/-/files";
        string FileOf(ClientSession session) => $"{FilesOf(session)}/{ApiPath.Segment(session.Get(path))}";
        return new Command("files", "Read and change the files in a program's own file system")
        {
            new ClientCommand("list", "List the files that have been written", [program], session =>
                ListAsync(session, FilesOf(session))
            ),
            new ClientCommand(
                "get",
                "Print or save a file: iridium files get report/may orders.csv",
                [program, path, target],
                session => GetAsync(session, FileOf(session), session.Get(target))
            ),
            new ClientCommand(
                "put",
                "Create or replace a file: iridium files put report/may rates.csv ~/rates.csv",
                [program, path, source],
                async session =>
                {
                    await PutAsync(session, FileOf(session), session.Get(source));
                    session.Report($"Wrote {session.Get(path)}.");
                }
            ),
            new ClientCommand("delete", "Remove a file", [program, path], async session =>
            {
                await session.Api.SendAsync(HttpMethod.Delete, FileOf(session));
                session.Report($"Deleted {session.Get(path)}.");
            }),
        };
    }

    private static async Task ListAsync(ClientSession session, string route) =>
        await session.PrintTableAsync(
            (await session.Api.GetAsync<ProgramFile[]>(route)).Items<ProgramFile>(),
            "The program has written no files.",
            ("PATH", file => file.Path),
            ("BYTES", file => file.Size),
            ("MODIFIED", file => file.ModifiedAt)
        );

    private static async Task GetAsync(ClientSession session, string route, string target)
    {
        using HttpResponseMessage response = await session.Api.OpenAsync(HttpMethod.Get, route);
        byte[] content = await response.Content.ReadAsByteArrayAsync(session.Interrupted);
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
        await session.Api.SendAsync(HttpMethod.Put, route, new UploadContent(bytes, bar));
    }

    /// <param name="file">Null for standard input.</param>
    /// <param name="what">What the text is, for the error.</param>
    public static async Task<string> ReadTextAsync(ClientSession session, string? file, string what)
    {
        try
        {
            Task<string> reading = file is null ? Task.Run(Console.In.ReadToEnd) : File.ReadAllTextAsync(file);
            return await reading.WaitAsync(session.Interrupted);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            string where = file ?? "standard input";
            throw new UserErrorException($"{what} cannot be read: {failure.Message}", where, "check the path");
        }
    }

    public static async Task UseLocalAsync(string file, Func<Task> use)
    {
        try
        {
            await use();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException(
                failure.Message,
                file,
                "check the local path and its permissions",
                ExitCode.Stopped
            );
        }
    }
}
