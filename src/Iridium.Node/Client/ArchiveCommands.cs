using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>export</c>, <c>import</c> and <c>resume</c>.</summary>
internal static class ArchiveCommands
{
    private const string StandardStream = "-";

    public static Command[] Create(ClientCommands commands) => [Export(commands), Import(commands), Resume(commands)];

    private static Command Export(ClientCommands commands)
    {
        var file = new Argument<string>("file") { Description = "The archive to write, or - for standard output" };
        var deployment = new Option<string>("--deployment") { Description = "Only this deployment", HelpName = "name" };
        var program = new Option<string>("--program")
        {
            Description = "Only this program",
            HelpName = "deployment/key",
        };
        var move = new Option<bool>("--move")
        {
            Description = "Suspend the programs first, so that they can continue where the archive is imported",
        };
        var store = new Option<string>("--store")
        {
            Description =
                "Read this SQLite file or PostgreSQL database instead of asking a node, such as a restored backup",
            HelpName = "location",
        };
        return commands.Define(
            "export",
            "Write a tenant, a deployment or a program to an archive",
            [file, deployment, program, move, store],
            (words, session) =>
                ExportAsync(
                    session,
                    words.GetRequiredValue(file),
                    new ExportOptions
                    {
                        Deployment = words.GetValue(deployment),
                        Program = words.GetValue(program),
                        Move = words.GetValue(move),
                    },
                    words.GetValue(store)
                )
        );
    }

    private static Command Import(ClientCommands commands)
    {
        var file = new Argument<string>("file") { Description = "The archive to read, or - for standard input" };
        return commands.Define(
            "import",
            "Add an archive's programs, suspended, to the tenant that they came from or to --tenant",
            [file],
            (words, session) => ImportAsync(session, words.GetRequiredValue(file))
        );
    }

    private static Command Resume(ClientCommands commands)
    {
        var program = new Argument<string?>("program")
        {
            Description = "deployment or deployment/key",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var skip = new Option<bool>("--skip")
        {
            Description = "Fail the call that caused the quarantine instead of running it again",
        };
        var import = new Option<string>("--import") { Description = "All that this import has added", HelpName = "id" };
        var deployment = new Option<string>("--deployment")
        {
            Description = "This deployment and its suspended programs",
            HelpName = "name",
        };
        var batch = new BatchOptions("resume", "Resumed");
        batch.All.Description =
            "All faulted and suspended programs of the deployment; without one, all that is suspended in the tenant";
        return commands.Define(
            "resume",
            "Let a faulted program run again, or programs that an import or a move has suspended",
            [program, skip, import, deployment, .. batch.Options],
            (words, session) =>
            {
                string? name = words.GetValue(program);
                var options = new ResumeOptions
                {
                    Import = words.GetValue(import),
                    Deployment = words.GetValue(deployment),
                };
                bool isForSuspended = options != new ResumeOptions();
                if (name is not null && !isForSuspended && batch.AreGiven(words))
                    return batch.RunAsync(words, session, name, new JsonObject { ["skip"] = words.GetValue(skip) });
                bool isMany = words.GetValue(batch.All) || isForSuspended;
                bool hasOthers = name is not null || words.GetValue(skip) || batch.AreGivenBesideAll(words);
                if (isMany ? hasOthers : name is null)
                {
                    const string Next =
                        "give one program; a deployment with a filter or --all; "
                        + "or only --import, --deployment or --all";
                    throw new UserErrorException(new("it is unclear what to resume", "iridium resume", Next));
                }
                return isMany ? ResumeAsync(session, options) : ResumeAsync(session, name!, words.GetValue(skip));
            }
        );
    }

    private static async Task ExportAsync(ClientSession session, string path, ExportOptions options, string? store)
    {
        if (options is { Deployment: not null, Program: not null })
            throw new UserErrorException(
                new("--deployment and --program exclude each other", "iridium export", "give one of them")
            );
        ArchiveSummary archive;
        try
        {
            await using var file = new ArchiveFile(path == StandardStream ? null : path);
            using (ProgressBar bar = session.ShowProgress("Exporting", "programs"))
            {
                options = options with { Progress = new StoreProgressBar(bar) };
                string tenant = session.Tenant ?? ProgramId.DefaultTenant;
                archive = store is null
                    ? await DownloadAsync(session, file.Stream, options)
                    : await IridiumStore.ExportAsync(store, tenant, file.Stream, options, session.Interrupted);
            }
            await file.CompleteAsync();
        }
        catch (Exception failure)
            when (failure is IridiumException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            string next = options.Move
                ? "correct this and export again; if the move has suspended anything, that stays so until "
                    + "`iridium resume`"
                : "correct this and export again";
            string message =
                failure is HttpIOException
                    ? "the connection to the node broke, so the archive is incomplete"
                    : failure.Message.Split(" (Parameter '")[0];
            string where = failure is StoreUnavailableException ? "option --store" : path;
            throw new UserErrorException(new(message, where, next, ExitCode.Stopped), failure);
        }
        ClientSession report = path == StandardStream ? session with { Output = session.Errors } : session;
        report.Print(
            JsonSerializer.SerializeToElement(archive, JsonSerializerOptions.Web),
            DescribeExport(archive, path)
        );
    }

    /// <summary>
    /// The archive is checked as it arrives, so a file that this command has completed can be imported.
    /// </summary>
    private static async Task<ArchiveSummary> DownloadAsync(ClientSession session, Stream file, ExportOptions options)
    {
        string path = ApiClient.WithQuery(
            "/export",
            ("deployment", options.Deployment),
            ("program", options.Program),
            ("move", options.Move ? "true" : null)
        );
        using HttpResponseMessage response = await session.Api.DownloadAsync(path);
        Stream body = await response.Content.ReadAsStreamAsync(session.Interrupted);
        return await IridiumArchive.CheckAsync(body, file, options.Progress, session.Interrupted);
    }

    private static string DescribeExport(ArchiveSummary archive, string path)
    {
        string programs = ClientSession.Count(archive.Programs, "program");
        string deployments = ClientSession.Count(archive.Deployments, "deployment");
        string target = path == StandardStream ? "standard output" : path;
        List<string> lines = [$"Exported {programs} and {deployments} of the tenant {archive.Tenant} to {target}."];
        if (archive is { IsMove: true } and not { Deployment: null, Program: null })
            lines.Add("Messages between these programs and those that stay behind will no longer arrive.");
        string scope = archive.Program ?? (archive.Deployment is { } name ? $"--deployment {name}" : "--all");
        if (archive.IsMove)
            lines.Add(
                $"They are suspended here. Delete them after the import, or undo the move with `iridium resume "
                    + $"{scope} --tenant {archive.Tenant}`."
            );
        return string.Join('\n', lines);
    }

    private static async Task ImportAsync(ClientSession session, string path)
    {
        JsonElement import;
        try
        {
            await using Stream file = path == StandardStream ? Console.OpenStandardInput() : File.OpenRead(path);
            string tenant = session.Tenant ?? await ReadTenantAsync(file, path, session.Interrupted);
            using ProgressBar bar = session.ShowProgress("Importing", "KiB");
            using var content = new UploadContent(file, bar);
            import = await session.Api.UploadAsync("/import", content, tenant);
        }
        catch (Exception failure)
            when (failure is InvalidArchiveException or IOException or UnauthorizedAccessException)
        {
            throw new UserErrorException(
                new(failure.Message, path, "nothing was imported; correct this and import again", ExitCode.Stopped),
                failure
            );
        }
        catch (UserErrorException lost) when (lost.Code == ExitCode.NotReached)
        {
            if (!session.Json)
                session.Errors.WriteLine(
                    "The import has happened either entirely or not at all. "
                        + "`iridium ps --status suspended` shows which."
                );
            throw;
        }
        JsonElement archive = import.Field("archive");
        string caution = archive.Flag("isMove")
            ? ""
            : "\nThe export did not suspend the originals. Make sure that they no longer run.";
        string programs = ClientSession.Count(archive.Number("programs"), "program");
        session.Print(
            import,
            $"Imported {programs} into the tenant {import.Text("tenant")}, suspended.{caution}\n"
                + $"`iridium resume --import {import.Text("id")} --tenant {import.Text("tenant")}` lets them run."
        );
    }

    private static async Task<string> ReadTenantAsync(Stream file, string path, CancellationToken interrupted)
    {
        if (!file.CanSeek)
            throw new UserErrorException(new("an archive from a pipe needs a tenant", path, "give --tenant"));
        string tenant = await IridiumArchive.ReadTenantAsync(file, interrupted);
        file.Position = 0;
        return tenant;
    }

    private static async Task ResumeAsync(ClientSession session, string program, bool skip)
    {
        string path = $"/programs/{ApiClient.PathOf(program)}/-/resume";
        await session.Api.PostAsync(ApiClient.WithQuery(path, ("skip", skip ? "true" : null)));
        session.Confirm($"Resumed {program}.");
    }

    private static async Task ResumeAsync(ClientSession session, ResumeOptions options)
    {
        JsonElement result = await session.Api.PostAsync(
            ApiClient.WithQuery("/resume", ("import", options.Import), ("deployment", options.Deployment))
        );
        long programs = result.Number("programs");
        session.Print(result, $"Resumed {ClientSession.Count(programs, "program")}.");
    }
}
