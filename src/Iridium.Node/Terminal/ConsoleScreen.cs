using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using System.Threading.Channels;
using Iridium.Node.Shell;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>
/// The session's screen on this process's terminal. Keys, output and resizes go through one queue. One loop applies
/// them to <see cref="ShellState"/> and is the only writer, so output never corrupts the line being typed.
/// </summary>
public sealed class ConsoleScreen : ILocalScreen, IDisposable
{
    /// <summary>
    /// The lines that are buffered for a slow or paused terminal, about 1 MB. Further lines are counted and dropped,
    /// because the session's actor must never block on the user.
    /// </summary>
    public const int WaitingLines = 10_000;

    private readonly Channel<Action> _inputs = Channel.CreateUnbounded<Action>(new() { SingleReader = true });
    private readonly TaskCompletionSource<int> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ShellState _state;
    private readonly TextWriter _out;
    private readonly PosixSignalRegistration[] _signals = [];
    private int _waiting;
    private int _dropped;

    public ConsoleScreen(Func<string, CompletionWords> complete, bool color)
    {
        _out = new StreamWriter(Console.OpenStandardOutput(), new UTF8Encoding(false), 16 * 1024);
        Console.TreatControlCAsInput = true;
        (int columns, int rows) = Size();
        _state = new ShellState(columns, rows, color, complete);
        if (OperatingSystem.IsWindows())
            return;
        _signals =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => Post(Resize)),
            PosixSignalRegistration.Create(PosixSignal.SIGCONT, _ => Post(Resize)),
        ];
    }

    public bool IsInteractive => true;

    /// <summary>Completes with the exit code when the session has ended and all output is written.</summary>
    public Task<int> Closed => _closed.Task;

    public void Write(ImmutableArray<ScreenLine> lines)
    {
        if (Interlocked.Add(ref _waiting, lines.Length) <= WaitingLines)
        {
            Post(() => Show(lines));
            return;
        }
        Interlocked.Add(ref _waiting, -lines.Length);
        Interlocked.Add(ref _dropped, lines.Length);
    }

    public void Prompt(string text) => Post(() => _state.Prompt(text));

    public void Close(int exitCode) => Post(() => _state.Close(exitCode));

    /// <summary>Starts the key reader and the render loop.</summary>
    /// <param name="perform">Receives the user's input, on one thread.</param>
    public void Start(Action<ScreenEvent> perform)
    {
        new Thread(ReadKeys) { IsBackground = true, Name = "console keys" }.Start();
        _ = Task.Run(() => Run(perform))
            .ContinueWith(run => _closed.TrySetException(run.Exception!), TaskContinuationOptions.OnlyOnFaulted);
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration signal in _signals)
            signal.Dispose();
        // Only closing restores the terminal, and a node that is stopped before its first prompt has not closed yet.
        Close(exitCode: 0);
        _inputs.Writer.TryComplete();
    }

    // Input after the end of the session is ignored.
    private void Post(Action input) => _inputs.Writer.TryWrite(input);

    private void Show(ImmutableArray<ScreenLine> lines)
    {
        Interlocked.Add(ref _waiting, -lines.Length);
        _state.View.Write(lines);
    }

    private void Resize()
    {
        // Another process may have changed the terminal's mode while this one was suspended.
        _state.View.Output.Append(KeyReader.EnableBracketedPaste);
        (int columns, int rows) = Size();
        _state.View.Resize(columns, rows);
    }

    // A terminal that does not know its size (a serial line, some containers) reports 0.
    private static (int Columns, int Rows) Size() =>
        Console.WindowWidth is > 0 and int columns && Console.WindowHeight is > 0 and int rows
            ? (columns, rows)
            : (80, 24);

    private void ReadKeys()
    {
        var keys = new KeyReader();
        try
        {
            while (true)
            {
                foreach (Keystroke stroke in keys.Read(Console.ReadKey(intercept: true)))
                    Post(() => _state.Press(stroke));
            }
        }
        catch (Exception gone) when (gone is InvalidOperationException or IOException)
        {
            // The terminal was closed: discard the partial line and end the input.
            Post(() => _state.Press(new Keystroke(Key.DeleteToEnd)));
            Post(() => _state.Press(new Keystroke(Key.DeleteToStart)));
            Post(() => _state.Press(new Keystroke(Key.EndOfInput)));
        }
    }

    private async Task Run(Action<ScreenEvent> perform)
    {
        StringBuilder output = _state.View.Output.Append(KeyReader.EnableBracketedPaste);
        try
        {
            while (await _inputs.Reader.WaitToReadAsync())
            {
                while (_inputs.Reader.TryRead(out Action? input))
                    Take(input);
                _state.View.Settle();
                _out.Write(output);
                _out.Flush();
                output.Clear();
                foreach (ScreenEvent effect in _state.Effects)
                    Perform(effect, perform);
                _state.Effects.Clear();
            }
        }
        catch (IOException)
        {
            // The terminal was closed.
            _closed.TrySetResult(0);
        }
    }

    private void Take(Action input)
    {
        input();
        if (Interlocked.Exchange(ref _dropped, 0) is not (> 0 and int dropped))
            return;
        string note = $"[{dropped} lines were dropped because the terminal is too slow]";
        _state.View.Write([ScreenLine.Of(note, TextStyle.Quiet)]);
    }

    private void Perform(ScreenEvent effect, Action<ScreenEvent> perform)
    {
        switch (effect)
        {
            case ScreenEvent.Closed exit:
                _out.Write(KeyReader.DisableBracketedPaste);
                _out.Flush();
                _closed.TrySetResult(exit.Code);
                break;
            case ScreenEvent.Suspended:
                Suspend();
                break;
            default:
                perform(effect);
                break;
        }
    }

    /// <summary>Suspends this process's job, as the terminal driver does on Ctrl+Z.</summary>
    private void Suspend()
    {
        if (OperatingSystem.IsWindows())
            return;
        _out.Write(KeyReader.DisableBracketedPaste);
        _out.Flush();
        // POSIX kill() sends the signal to the caller's whole process group when the process id is 0.
        const int ThisJob = 0;
        _ = Signal(ThisJob, OperatingSystem.IsMacOS() ? 18 : 20);
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Signal(int process, int signal);
}
