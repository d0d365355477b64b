using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>The prompt and the line being edited, at the bottom of the terminal.</summary>
public sealed class TerminalView(LineEditor line, int columns, int rows, bool color)
{
    // The smallest size for which the layout arithmetic holds.
    private const int MinColumns = 2;
    private const int MinRows = 2;

    /// <summary>The line as the screen has it.</summary>
    private (string Text, int Cursor) _drawn;

    /// <summary>The cursor's row, counted from the first row of the prompt.</summary>
    private int _cursorRow;

    /// <summary>Null while no line is requested, in which case nothing is drawn.</summary>
    public string? Prompt { get; private set; }

    /// <summary>Each method appends the characters that update the screen.</summary>
    public StringBuilder Output { get; } = new();

    /// <summary>Writes lines above the prompt.</summary>
    public void Write(ImmutableArray<ScreenLine> lines)
    {
        Erase();
        foreach (ScreenLine written in lines)
            Output.AppendJoin("", written.Spans.Select(Styled)).Append("\r\n");
        Draw();
    }

    public void Show(string? prompt)
    {
        Erase();
        Prompt = prompt;
        Draw();
    }

    /// <summary>
    /// Redraws the edited line. It is called once per burst of inputs, so that a large paste is drawn once.
    /// </summary>
    public void Settle()
    {
        if (_drawn != (line.Text, line.Cursor))
            Show(Prompt);
    }

    /// <summary>Leaves the prompt and the line on the screen, and moves below them.</summary>
    public void Finish(string mark = "")
    {
        line.Edit(new Keystroke(Key.End));
        Show(Prompt);
        Output.Append(mark).Append("\r\n");
        Prompt = null;
    }

    public void Clear()
    {
        Output.Append("\e[H\e[2J");
        Draw();
    }

    /// <summary>
    /// Redraws after a resize. Each row ends with an explicit line break, so a wider terminal keeps the rows and a
    /// narrower one wraps each separately.
    /// </summary>
    public void Resize(int newColumns, int newRows)
    {
        Window window = Layout();
        (columns, rows) = (Math.Max(newColumns, MinColumns), Math.Max(newRows, MinRows));
        int above = window.RowWidths.Take(window.CursorRow).Sum(width => Math.Max(1, (width + columns - 1) / columns));
        _cursorRow = Math.Min(above + window.CursorColumn / columns, rows - 1);
        Show(Prompt);
    }

    private void Erase()
    {
        if (Prompt is null)
            return;
        Output.Append('\r');
        if (_cursorRow > 0)
            Output.Append(CultureInfo.InvariantCulture, $"\e[{_cursorRow}A");
        Output.Append("\e[J");
    }

    private void Draw()
    {
        if (Prompt is null)
            return;
        Window window = Layout();
        Output.Append(window.Shown);
        // At the right edge a terminal defers wrapping until the next character, so wrap explicitly.
        if (window.EndsAtEdge)
            Output.Append("\r\n");
        if (window.LastRow > window.CursorRow)
            Output.Append(CultureInfo.InvariantCulture, $"\e[{window.LastRow - window.CursorRow}A");
        Output.Append('\r');
        if (window.CursorColumn > 0)
            Output.Append(CultureInfo.InvariantCulture, $"\e[{window.CursorColumn}C");
        _cursorRow = window.CursorRow;
        _drawn = (line.Text, line.Cursor);
    }

    /// <summary>The visible part of the prompt and the line. Rows are counted from the first visible one.</summary>
    private readonly record struct Window(
        string Shown,
        ImmutableArray<int> RowWidths,
        int CursorRow,
        int CursorColumn,
        int LastRow,
        bool EndsAtEdge
    );

    private Window Layout()
    {
        string whole = Prompt + line.Text;
        int target = (Prompt?.Length ?? 0) + line.Cursor;
        List<int> rowStarts = [0];
        List<int> widths = [];
        int cursorRow = 0;
        int cursorColumn = 0;
        int column = 0;
        for (int at = 0; at < whole.Length; )
        {
            int length = StringInfo.GetNextTextElementLength(whole, at);
            int width = DisplayWidth.OfElement(whole.AsSpan(at, length));
            if (column + width > columns)
            {
                rowStarts.Add(at);
                widths.Add(column);
                column = 0;
            }
            if (at == target)
            {
                cursorRow = rowStarts.Count - 1;
                cursorColumn = column;
            }
            column += width;
            at += length;
        }
        widths.Add(column);
        bool edge = column == columns;
        int lastRow = rowStarts.Count - 1 + (edge ? 1 : 0);
        if (target >= whole.Length)
        {
            cursorRow = lastRow;
            cursorColumn = edge ? 0 : column;
        }

        // If the line is taller than the screen, show the rows around the cursor and leave one row free.
        int visible = rows - 1;
        int first = Math.Clamp(cursorRow - visible + 1, 0, Math.Max(0, lastRow - visible + 1));
        int end = first + visible < rowStarts.Count ? rowStarts[first + visible] : whole.Length;
        bool cut = end < whole.Length;
        int[] starts = [.. rowStarts.Skip(first).TakeWhile(start => start < end)];
        IEnumerable<string> shown = starts.Zip([.. starts.Skip(1), end], (start, stop) => whole[start..stop]);
        int shownLastRow = Math.Min(lastRow - first, visible - 1);
        return new(
            string.Join("\r\n", shown),
            [.. widths.Skip(first)],
            cursorRow - first,
            cursorColumn,
            shownLastRow,
            edge && !cut && lastRow - first < visible
        );
    }

    private string Styled(TextSpan span)
    {
        string code = !color
            ? ""
            : span.Style switch
            {
                TextStyle.Heading => "1",
                TextStyle.Good => "32",
                TextStyle.Warning => "33",
                TextStyle.Bad => "31",
                TextStyle.Quiet => "2",
                _ => "",
            };
        return code.Length == 0 ? span.Text : $"\e[{code}m{span.Text}\e[0m";
    }
}
