using System.Collections.Immutable;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;
using Iridium.Node.Text;
using Iridium.Palladium;

namespace Iridium.Node.Programs;

/// <summary>
/// The time-travel debugger on a file: <c>iridium debug report.py</c>. It runs the script as <c>iridium run</c> does
/// while recording it, and then reads the commands of <c>!debug</c> from standard input, one per line. On an archive,
/// it opens the history of a program that has already run.
/// </summary>
/// <param name="prompts">Whether to show a prompt for each command.</param>
public sealed class RecordedDebugCommand(
    TextReader input,
    TextWriter output,
    TextWriter errors,
    bool isTerminal,
    bool prompts
)
{
    private const int MaxCommandCharacters = 1_000;

    private readonly LineReader _input = new(input);
    private CancellationTokenSource? _running;

    /// <summary>The packages and data files that the options name.</summary>
    public PythonDependencies Dependencies { get; init; } = PythonDependencies.None;

    public static bool CanOpen(string path) =>
        path.EndsWith(".py", StringComparison.Ordinal) || IridiumArchive.IsArchive(path);

    public async Task<ExitCode> RunAsync(string path, ImmutableArray<string> arguments)
    {
        if (IridiumArchive.IsArchive(path))
            return await RunArchiveAsync(path, arguments);
        if (LoadedProgram.Load(path, errors, dependencies: Dependencies) is not { } file)
            return ExitCode.NotAProgram;
        var console = new ConsoleHost(_input, output, errors, isTerminal);
        _running = new CancellationTokenSource();
        return await new HostedScript(console, Config.Empty, long.MaxValue).RecordAsync(
            new ProgramImage(path, file.Image.ToBytes()),
            arguments,
            (history, exit) => Debug(path, console, history, exit),
            _running.Token
        );
    }

    private ExitCode Debug(string path, ConsoleHost console, IProgramHistory history, ProgramExit? exit)
    {
        _running = null;
        console.FreshLine();

        var debugger = new HistoryDebugger(path, history);
        if (exit?.Status == ProgramStatus.Completed)
            history.GoTo(history.Start);
        output.WriteSanitized(
            $"Recorded {path} {(exit is null ? "until it was interrupted" : "to its end")}. `help` lists the commands."
        );
        output.WriteSanitized(
            exit?.Status == ProgramStatus.Failed
                ? debugger.Execute("failure", CancellationToken.None)!
                : debugger.Location()
        );
        return ReadCommands(debugger);
    }

    /// <summary>Ends the recording, or the search that a command is doing.</summary>
    /// <returns>Whether there was one.</returns>
    public bool Interrupt()
    {
        CancellationTokenSource? running = _running;
        running?.Cancel();
        return running is not null;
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
            IProgramHistory history = await IridiumArchive.OpenHistoryAsync(archive, program);
            var debugger = new HistoryDebugger(program ?? path, history);
            output.WriteSanitized(
                $"The archived history covers positions {history.Start} to {history.End}. `help` lists the commands."
            );
            output.WriteSanitized(debugger.Location());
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
        while (ReadCommand() is { } line && Execute(debugger, line) is { } reply)
            output.WriteSanitized(reply);
        return ExitCode.Ok;
    }

    private string? Execute(HistoryDebugger debugger, string line)
    {
        try
        {
            return debugger.Execute(line, (_running = new CancellationTokenSource()).Token);
        }
        catch (OperationCanceledException)
        {
            return $"Interrupted.\n{debugger.Location()}";
        }
        finally
        {
            _running = null;
        }
    }

    private string? ReadCommand()
    {
        if (prompts)
            output.Write("(debug) ");
        output.Flush();
        return _input.Read(MaxCommandCharacters) is { IsEnd: false } line ? line.Text : null;
    }
}
