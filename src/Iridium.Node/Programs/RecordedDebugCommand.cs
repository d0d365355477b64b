using System.Collections.Immutable;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Actors.Features.Archives;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Text;
using Iridium.Palladium;
using Iridium.Runtime.Debugger;

namespace Iridium.Node.Programs;

/// <summary>
/// The time-travel debugger on a file: <c>iridium debug report.py</c>. It runs the script as <c>iridium run</c> does
/// while recording it, and then reads the commands of <c>!debug</c> from standard input, one per line. On an archive,
/// it opens the history of a program that has already run.
/// </summary>
internal sealed class RecordedDebugCommand(DebugConsole console, PythonDependencies? dependencies = null)
{
    private readonly TextWriter _output = console.Host.Output;

    public static bool CanOpen(string path) =>
        path.EndsWith(".py", StringComparison.Ordinal) || IridiumArchive.IsArchive(path);

    public async Task<ExitCode> RunAsync(string path, ImmutableArray<string> arguments)
    {
        if (IridiumArchive.IsArchive(path))
            return await RunArchiveAsync(path, arguments);
        if (LoadedProgram.Load(path, console.Host.Errors, dependencies: dependencies) is not { } file)
            return ExitCode.NotAProgram;
        return await new HostedScript(console.Host, Config.Empty, long.MaxValue).RecordAsync(
            new ProgramImage(path, file.Image.ToBytes()),
            arguments,
            (history, exit) => Debug(path, history, exit),
            console.BeginWork()
        );
    }

    private ExitCode Debug(string path, HistoryHandle history, ProgramExit? exit)
    {
        console.Host.FreshLine();

        var debugger = new HistoryDebugger(path, history);
        if (exit?.Status == ProgramStatus.Completed)
            history.GoTo(history.Start);
        _output.WriteSanitized(
            $"Recorded {path} {(exit is null ? "until it was interrupted" : "to its end")}. `help` lists the commands."
        );
        bool hasFailed = exit?.Status == ProgramStatus.Failed;
        _output.WriteSanitized(hasFailed ? debugger.Execute("failure", CancellationToken.None)! : debugger.Location());
        return ReadCommands(debugger);
    }

    private async Task<ExitCode> RunArchiveAsync(string path, ImmutableArray<string> arguments)
    {
        const string Usage = "use `iridium debug ARCHIVE deployment/key`";
        if (arguments is [_, var extra, ..])
            throw new UserErrorException($"unexpected argument `{extra}`", "command line", Usage);
        string? program = arguments.FirstOrDefault();
        try
        {
            await using FileStream archive = File.OpenRead(path);
            HistoryHandle history = await new ArchivedHistory(archive).OpenAsync(program);
            var debugger = new HistoryDebugger(program ?? path, history);
            _output.WriteSanitized(
                $"The archived history covers positions {history.Start} to {history.End}. `help` lists the commands."
            );
            _output.WriteSanitized(debugger.Location());
            return ReadCommands(debugger);
        }
        catch (ProgramNotFoundException missing)
        {
            throw new UserErrorException(missing.Message, path, Usage, ExitCode.NotAProgram);
        }
        catch (IridiumException invalid)
        {
            throw new UserErrorException(invalid.Message, path, "use another archive", ExitCode.NotAProgram);
        }
    }

    private ExitCode ReadCommands(HistoryDebugger debugger)
    {
        while (console.ReadCommand() is { } line && Execute(debugger, line) is { } reply)
            _output.WriteSanitized(reply);
        return ExitCode.Ok;
    }

    private string? Execute(HistoryDebugger debugger, string line)
    {
        try
        {
            return debugger.Execute(line, console.BeginWork());
        }
        catch (OperationCanceledException)
        {
            return $"Interrupted.\n{debugger.Location()}";
        }
    }
}
