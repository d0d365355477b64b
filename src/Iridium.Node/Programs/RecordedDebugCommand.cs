using System.Collections.Immutable;
using Akka.Configuration;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Node.Terminal;

namespace Iridium.Node.Programs;

/// <summary>
/// The time-travel debugger on a file: <c>iridium debug report.py</c>. It runs the script as <c>iridium run</c> does
/// while recording it, and then reads the commands of <c>!debug</c> from standard input, one per line.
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

    public async Task<ExitCode> RunAsync(string path, ImmutableArray<string> arguments)
    {
        if (LoadedProgram.Load(path, errors) is not { } file)
            return ExitCode.NotAProgram;
        var console = new ConsoleHost(_input, output, errors, TimeProvider.System, Random.Shared, isTerminal);
        _running = new CancellationTokenSource();
        (IProgramHistory history, ProgramExit? exit) = await new HostedScript(
            console,
            Config.Empty,
            long.MaxValue
        ).RecordAsync(new ProgramImage(path, file.Image.ToBytes()), arguments, _running.Token);
        _running = null;
        console.FreshLine();

        var debugger = new HistoryDebugger(path, history);
        if (exit?.Status == ProgramStatus.Completed)
            history.GoTo(history.Start);
        Print(
            $"Recorded {path} {(exit is null ? "until it was interrupted" : "to its end")}. `help` lists the commands."
        );
        Print(
            exit?.Status == ProgramStatus.Failed
                ? debugger.Execute("failure", CancellationToken.None)!
                : debugger.Location()
        );
        while (ReadCommand() is { } line && Execute(debugger, line) is { } reply)
            Print(reply);
        return ExitCode.Ok;
    }

    /// <summary>Ends the recording, or the search that a command is doing.</summary>
    /// <returns>Whether there was one.</returns>
    public bool Interrupt()
    {
        CancellationTokenSource? running = _running;
        running?.Cancel();
        return running is not null;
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

    /// <remarks>Values and source lines are the program's, and must not control the terminal.</remarks>
    private void Print(string text)
    {
        foreach (ScreenLine line in ScreenLine.Lines(text))
            output.WriteLine(line.Text);
    }
}
