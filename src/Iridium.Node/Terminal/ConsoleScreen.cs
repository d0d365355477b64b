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

    private readonly Channel<ShellInput> _inputs = Channel.CreateUnbounded<ShellInput>(
        new UnboundedChannelOptions { SingleReader = true }
    );

    private readonly TaskCompletionSource<int> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly LineEditor _editor;
    private readonly TextWriter _out;
    private readonly PosixSignalRegistration[] _signals = [];
    private readonly bool _color;
    private int _waiting;
    private int _dropped;

    public ConsoleScreen(Func<string, CompletionWords> complete, bool color)
    {
        _editor = new LineEditor(complete);
        _color = color;
        var stream = new StreamWriter(Console.OpenStandardOutput(), new UTF8Encoding(false), 16 * 1024);
        _out = stream;
        Console.TreatControlCAsInput = true;
        if (OperatingSystem.IsWindows())
            return;
        _signals =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => PostSize()),
            PosixSignalRegistration.Create(PosixSignal.SIGCONT, _ => PostSize()),
        ];
    }

    public bool IsInteractive => true;

    /// <summary>Completes with the exit code when the session has ended and all output is written.</summary>
    public Task<int> Closed => _closed.Task;

    public void Write(ImmutableArray<ScreenLine> lines)
    {
        if (Interlocked.Add(ref _waiting, lines.Length) <= WaitingLines)
        {
            Post(new ShellInput.Written(lines));
            return;
        }
        Interlocked.Add(ref _waiting, -lines.Length);
        Interlocked.Add(ref _dropped, lines.Length);
    }

    public void Prompt(string text) => Post(new ShellInput.Prompted(text));

    public void Close(int exitCode) => Post(new ShellInput.Closed(exitCode));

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
        _inputs.Writer.TryComplete();
    }

    // Input after the end of the session is ignored.
    private void Post(ShellInput input) => _inputs.Writer.TryWrite(input);

    private void PostSize()
    {
        (int columns, int rows) = Size();
        Post(new ShellInput.Resized(columns, rows));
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
                    Post(new ShellInput.KeyPressed(stroke));
            }
        }
        catch (Exception gone) when (gone is InvalidOperationException or IOException)
        {
            // The terminal was closed: discard the partial line and end the input.
            Post(new ShellInput.KeyPressed(new Keystroke(Key.DeleteToEnd)));
            Post(new ShellInput.KeyPressed(new Keystroke(Key.DeleteToStart)));
            Post(new ShellInput.KeyPressed(new Keystroke(Key.EndOfInput)));
        }
    }

    private async Task Run(Action<ScreenEvent> perform)
    {
        (int columns, int rows) = Size();
        ShellState state = ShellState.Start(columns, rows, _color);
        var output = new StringBuilder();
        List<ScreenEvent> effects = [];
        output.Append(KeyReader.EnableBracketedPaste);
        try
        {
            while (await _inputs.Reader.WaitToReadAsync())
            {
                while (_inputs.Reader.TryRead(out ShellInput? input))
                    state = Take(state, input, output, effects);
                state = state.Settled(output);
                _out.Write(output);
                _out.Flush();
                output.Clear();
                foreach (ScreenEvent effect in effects)
                    Perform(effect, perform);
                effects.Clear();
            }
        }
        catch (IOException)
        {
            // The terminal was closed.
            _closed.TrySetResult(0);
        }
    }

    private ShellState Take(ShellState state, ShellInput input, StringBuilder output, List<ScreenEvent> effects)
    {
        if (input is ShellInput.Written written)
            Interlocked.Add(ref _waiting, -written.Lines.Length);
        // Another process may have changed the terminal's mode while this one was suspended.
        if (input is ShellInput.Resized)
            output.Append(KeyReader.EnableBracketedPaste);
        ShellState next = state.After(input, _editor, output, effects);
        int dropped = Interlocked.Exchange(ref _dropped, 0);
        if (dropped == 0)
            return next;
        ScreenLine note = ScreenLine.Of(
            $"[{dropped} lines were dropped because the terminal is too slow]",
            TextStyle.Quiet
        );
        return next.After(new ShellInput.Written([note]), _editor, output, effects);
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
