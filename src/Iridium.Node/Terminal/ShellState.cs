using System.Collections.Immutable;
using System.Text;
using Iridium.Node.Shell;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>An input of the terminal's state machine.</summary>
public abstract record ShellInput
{
    private ShellInput() { }

    public sealed record KeyPressed(Keystroke Stroke) : ShellInput;

    public sealed record Written(ImmutableArray<ScreenLine> Lines) : ShellInput;

    public sealed record Prompted(string Text) : ShellInput;

    public sealed record Resized(int Columns, int Rows) : ShellInput;

    public sealed record Closed(int ExitCode) : ShellInput;
}

/// <summary>
/// The terminal's state machine: a state and an input give the next state, the characters to write, and effects. Keys
/// that are pressed without a prompt are queued until the next one, except Ctrl+C.
/// </summary>
/// <param name="Waiting">The queued keys.</param>
public sealed record ShellState(TerminalView View, LineState Line, ImmutableQueue<Keystroke> Waiting)
{
    /// <summary>Blank lines that were pasted inside a block. They are submitted with the next line.</summary>
    private string BlankLines { get; init; } = "";

    public static ShellState Start(int columns, int rows, bool color) =>
        new(new TerminalView(columns, rows, color), LineState.Empty, ImmutableQueue<Keystroke>.Empty);

    /// <param name="output">Receives the characters to write to the terminal.</param>
    /// <param name="effects">Receives the effects, in order.</param>
    public ShellState After(ShellInput input, LineEditor editor, StringBuilder output, List<ScreenEvent> effects)
    {
        switch (input)
        {
            case ShellInput.Written written:
                return Drawn(Current.Write(written.Lines, output));
            case ShellInput.Resized size:
                return Drawn(Current.Resize(size.Columns, size.Rows, output));
            case ShellInput.Closed closed:
                effects.Add(new ScreenEvent.Closed(closed.ExitCode));
                return Drawn(View.Show(null, "", 0, output));
            case ShellInput.Prompted prompted:
                return Drawn(View.Show(prompted.Text, Line.Text, Line.Cursor, output)).Replay(editor, output, effects);
            case ShellInput.KeyPressed { Stroke.Key: Key.Interrupt } when View.Prompt is null:
                effects.Add(new ScreenEvent.Interrupted());
                return this with { Waiting = ImmutableQueue<Keystroke>.Empty };
            case ShellInput.KeyPressed { Stroke.Key: Key.Suspend }:
                effects.Add(new ScreenEvent.Suspended());
                return this;
            case ShellInput.KeyPressed pressed when View.Prompt is null:
                return this with { Waiting = Waiting.Enqueue(pressed.Stroke) };
            case ShellInput.KeyPressed pressed:
                return Press(pressed.Stroke, editor, output, effects);
            default:
                throw new InvalidOperationException($"BUG: unknown input {input}");
        }
    }

    /// <summary>
    /// Redraws the edited line. It is called once per burst of inputs, so that a large paste is drawn once.
    /// </summary>
    public ShellState Settled(StringBuilder output) =>
        View.Prompt is null || (View.Text == Line.Text && View.Cursor == Line.Cursor)
            ? this
            : Drawn(View.Show(View.Prompt, Line.Text, Line.Cursor, output));

    /// <summary>The view with the current line, which may not be drawn yet.</summary>
    private TerminalView Current => View.Prompt is null ? View : View with { Text = Line.Text, Cursor = Line.Cursor };

    private ShellState Drawn(TerminalView view) => this with { View = view };

    private ShellState Replay(LineEditor editor, StringBuilder output, List<ScreenEvent> effects)
    {
        ShellState state = this;
        while (state.View.Prompt is not null && !state.Waiting.IsEmpty)
        {
            state = state with { Waiting = state.Waiting.Dequeue(out Keystroke stroke) };
            state = state.Press(stroke, editor, output, effects);
        }
        return state;
    }

    private ShellState Press(Keystroke stroke, LineEditor editor, StringBuilder output, List<ScreenEvent> effects)
    {
        bool isInBlock = View.Prompt == Texts.ContinuationPrompt;
        if (isInBlock && stroke.Key == Key.Tab && Line.Cursor == 0)
            stroke = new Keystroke(Key.PastedTab);
        (LineState line, LineEvent? happened) = editor.Press(Line, stroke);
        ShellState next = this with { Line = line };
        switch (happened)
        {
            case null:
                return next;
            case LineEvent.Submitted blank when isInBlock && stroke.Key == Key.PastedBlankLine:
                next = next.Drawn(Current.Finish("", output)) with { BlankLines = $"{BlankLines}{blank.Line}\n" };
                return next.Drawn(next.View.Show(View.Prompt, line.Text, line.Cursor, output));
            case LineEvent.Submitted submitted:
                effects.Add(new ScreenEvent.LineTyped(BlankLines + submitted.Line));
                return next.Drawn(Current.Finish("", output)) with { BlankLines = "" };
            case LineEvent.Interrupted:
                effects.Add(new ScreenEvent.Interrupted());
                ShellState finished = next.Drawn(Current.Finish("^C", output)) with { BlankLines = "" };
                return finished.Drawn(finished.View.Show(View.Prompt, line.Text, line.Cursor, output));
            case LineEvent.Ended:
                effects.Add(new ScreenEvent.InputEnded());
                return next.Drawn(Current.Finish("", output));
            case LineEvent.ScreenCleared:
                return next.Drawn(Current.Clear(output));
            case LineEvent.Choices choices:
                return next.Drawn(Current.Write([ScreenLine.Of(string.Join("  ", choices.Words))], output));
            default:
                output.Append('\a');
                return next;
        }
    }
}
