using System.Collections.Immutable;
using Iridium.Node.Shell;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>
/// The terminal's state machine, without I/O: every input appends to the view's output and to <see cref="Effects"/>.
/// Keys that are pressed without a prompt are queued until the next one, except Ctrl+C and Ctrl+Z.
/// </summary>
public sealed class ShellState
{
    private readonly Queue<Keystroke> _waiting = [];

    /// <summary>Blank lines that were pasted inside a block. They are submitted with the next line.</summary>
    private string _blankLines = "";

    public ShellState(int columns, int rows, bool color, Func<string, CompletionWords> complete)
    {
        Line = new LineEditor(complete, ShowChoices);
        View = new TerminalView(Line, columns, rows, color);
    }

    public LineEditor Line { get; }

    public TerminalView View { get; }

    public List<ScreenEvent> Effects { get; } = [];

    public void Prompt(string text)
    {
        View.Show(text);
        while (View.Prompt is not null && _waiting.TryDequeue(out Keystroke stroke))
            Press(stroke);
    }

    public void Close(int exitCode)
    {
        Effects.Add(new ScreenEvent.Closed(exitCode));
        View.Show(null);
    }

    public void Press(Keystroke stroke)
    {
        string? prompt = View.Prompt;
        bool isInBlock = prompt == Texts.ContinuationPrompt;
        switch (stroke.Key)
        {
            case Key.Suspend:
                Effects.Add(new ScreenEvent.Suspended());
                break;
            case Key.Interrupt when prompt is null:
                Effects.Add(new ScreenEvent.Interrupted());
                _waiting.Clear();
                break;
            case var _ when prompt is null:
                _waiting.Enqueue(stroke);
                break;
            case Key.Interrupt:
                Effects.Add(new ScreenEvent.Interrupted());
                View.Finish("^C");
                Line.Clear();
                _blankLines = "";
                View.Show(prompt);
                break;
            case Key.PastedBlankLine when isInBlock:
                View.Finish();
                _blankLines += $"{Line.Submit()}\n";
                View.Show(prompt);
                break;
            case Key.Enter or Key.PastedBlankLine:
                View.Finish();
                Effects.Add(new ScreenEvent.LineTyped(_blankLines + Line.Submit()));
                _blankLines = "";
                break;
            case Key.EndOfInput when Line.Text.Length == 0:
                Effects.Add(new ScreenEvent.InputEnded());
                View.Finish();
                break;
            case Key.ClearScreen:
                View.Clear();
                break;
            default:
                bool indents = isInBlock && stroke.Key == Key.Tab && Line.Cursor == 0;
                if (!Line.Edit(indents ? new Keystroke(Key.PastedTab) : stroke))
                    View.Output.Append('\a');
                break;
        }
    }

    private void ShowChoices(ImmutableArray<string> words) => View.Write([ScreenLine.Of(string.Join("  ", words))]);
}
