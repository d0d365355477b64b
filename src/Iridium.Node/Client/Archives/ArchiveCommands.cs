using System.CommandLine;
using Iridium.Actors;
using Iridium.Actors.Features.Archives;
using Iridium.AspNetCore.Routes;
using Iridium.Node.Options;
using Iridium.Node.Terminal;

namespace Iridium.Node.Client;

/// <summary><c>export</c>, <c>import</c> and <c>resume</c>.</summary>
internal static class ArchiveCommands
{
    private const string StandardStream = "-";

    public static Command[] Create() => [Export(), Import(), Resume()];

    private static Command Export()
    {
        var file = new TextArgument("file", "The archive to write, or - for standard output");
        var program = new TextOption("--program", "deployment/key", "Only this program, for `iridium debug`");
        var move = new FlagOption(
            "--move",
            "Suspend the whole tenant first, so that it can continue where the archive is imported"
        );
        var store = new TextOption(
            "--store",
            "location",
            "Read this SQLite file or PostgreSQL database instead of asking a node, such as a restored backup"
        );
        return new ClientCommand(
            "export",
            "Write a tenant or one program to an archive",
            [file, program, move, store],
            session =>
                ExportAsync(
                    session,
                    session.Get(file),
                    new ExportOptions { Program = session.Get(program), Move = session.Get(move) },
                    session.Get(store)
                )
        );
    }

    private static Command Import()
    {
        var file = new TextArgument("file", "The archive to read, or - for standard input");
        return new ClientCommand(
            "import",
            "Create a suspended tenant from an archive, under its own name or that of --tenant",
            [file],
            session => ImportAsync(session, session.Get(file))
        );
    }

    private static Command Resume()
    {
        var program = new OptionalArgument("program", "deployment or deployment/key");
        var skip = new FlagOption("--skip", "Fail the call that caused the quarantine instead of running it again");
        var batch = new BatchOptions("resume", "Resumed");
        batch.All.Description = "All faulted programs of the deployment; without one, the imported or moved tenant";
        return new ClientCommand(
            "resume",
            "Let a faulted program run again, or a tenant that an import or a move has suspended",
            [program, skip, .. batch.Options],
            session =>
            {
                string? name = session.Get(program);
                if (name is not null)
                    return batch.AreGiven(session)
                        ? batch.RunAsync(session, name, body => body with { Skip = session.Get(skip) })
                        : ResumeAsync(session, name, session.Get(skip));
                if (session.Get(batch.All) && !session.Get(skip) && !batch.AreGivenBesideAll(session))
                    return ResumeTenantAsync(session);
                const string Next = "give one program; a deployment with a filter or --all; or only --all";
                throw session.Misuse("it is unclear what to resume", Next);
            }
        );
    }

    private static async Task ExportAsync(ClientSession session, string path, ExportOptions options, string? store)
    {
        if (options is { Move: true, Program: not null })
            throw session.Misuse("only a whole tenant can move", "leave out --move or --program");
        string tenant = session.Tenant ?? ProgramId.DefaultTenant;
        // An export that is interrupted has read data too. The location can contain a password.
        if (store is not null)
            session.Audit(store, tenant, $"export {options.Program ?? "the tenant"} with --store");
        ArchiveSummary archive;
        try
        {
            await using var file = new ArchiveFile(path == StandardStream ? null : path);
            using (ProgressBar bar = session.ShowProgress("Exporting", "programs"))
            {
                options = options with { Progress = bar };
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
                ? "correct this and export again; if the move has suspended the tenant, that stays so until "
                    + "`iridium resume --all`"
                : "correct this and export again";
            string message =
                failure is HttpIOException
                    ? "the connection to the node broke, so the archive is incomplete"
                    : failure.Message.Split(" (Parameter '")[0];
            string where = failure is StoreUnavailableException ? "option --store" : path;
            throw new UserErrorException(message, where, next, ExitCode.Stopped);
        }
        ClientSession report = path == StandardStream ? session with { Output = session.Errors } : session;
        report.Print(archive, DescribeExport(archive, path));
    }

    /// <summary>
    /// The archive is checked as it arrives, so a file that this command has completed can be imported.
    /// </summary>
    private static async Task<ArchiveSummary> DownloadAsync(ClientSession session, Stream file, ExportOptions options)
    {
        string path = ApiPath.WithQuery("/export", ("program", options.Program), ("move", options.Move));
        using HttpResponseMessage response = await session.Api.OpenAsync(HttpMethod.Post, path);
        Stream body = await response.Content.ReadAsStreamAsync(session.Interrupted);
        return await IridiumArchive.CheckAsync(body, file, options.Progress, session.Interrupted);
    }

    private static string DescribeExport(ArchiveSummary archive, string path)
    {
        string programs = ClientSession.Count(archive.Programs, "program");
        string deployments = ClientSession.Count(archive.Deployments, "deployment");
        string target = path == StandardStream ? "standard output" : path;
        List<string> lines = [$"Exported {programs} and {deployments} of the tenant {archive.Tenant} to {target}."];

        if (archive.IsMove)
            lines.Add(
                $"They are suspended here. Delete them after the import, or undo the move with `iridium resume "
                    + $"--all --tenant {archive.Tenant}`."
            );
        return string.Join('\n', lines);
    }

    private static async Task ImportAsync(ClientSession session, string path)
    {
        Received<ImportSummary> imported;
        try
        {
            await using Stream file = path == StandardStream ? Console.OpenStandardInput() : File.OpenRead(path);
            string tenant = session.Tenant ?? await ReadTenantAsync(file, path, session.Interrupted);
            using ProgressBar bar = session.ShowProgress("Importing", "KiB");
            using var content = new UploadContent(file, bar);
            ApiClient api = session.Api with { Tenant = ApiPath.Header(tenant, "the tenant") };
            imported = await api.PostAsync<ImportSummary>("/import", content);
        }
        catch (Exception failure)
            when (failure is InvalidArchiveException or IOException or UnauthorizedAccessException)
        {
            throw new UserErrorException(
                failure.Message,
                path,
                "nothing was imported; correct this and import again",
                ExitCode.Stopped
            );
        }
        catch (Exception lost) when (ClientSession.IsUnreachable(lost))
        {
            if (!session.Json)
                session.Errors.WriteLine(
                    "The import has happened either entirely or not at all. "
                        + "`iridium ps --status suspended` shows which."
                );
            throw;
        }
        session.Print(imported, DescribeImport);
    }

    private static string DescribeImport(ImportSummary import)
    {
        string caution = import.Archive.IsMove
            ? ""
            : "\nThe export did not suspend the originals. If you resume this copy while they run, both act.";
        string programs = ClientSession.Count(import.Archive.Programs, "program");
        string omissions = string.Concat(import.Omissions.Select(omission => $"\nLeft out: {omission}"));
        return $"Imported {programs} into the tenant {import.Tenant}, suspended.{caution}{omissions}\n"
            + $"`iridium resume --all --tenant {import.Tenant}` lets them run.";
    }

    private static async Task<string> ReadTenantAsync(Stream file, string path, CancellationToken interrupted)
    {
        if (!file.CanSeek)
            throw new UserErrorException("an archive from a pipe needs a tenant", path, "give --tenant");
        string tenant = await IridiumArchive.ReadTenantAsync(file, interrupted);
        file.Position = 0;
        return tenant;
    }

    private static async Task ResumeAsync(ClientSession session, string program, bool skip)
    {
        string path = $"/programs/{ApiPath.Of(program)}/-/resume";
        await session.Api.SendAsync(HttpMethod.Post, ApiPath.WithQuery(path, ("skip", skip)));
        session.Report($"Resumed {program}.");
    }

    private static async Task ResumeTenantAsync(ClientSession session) =>
        session.Print(await session.Api.PostAsync<ResumeResult>("/resume"), result =>
            $"Resumed {ClientSession.Count(result.Programs, "program")}."
        );
}
