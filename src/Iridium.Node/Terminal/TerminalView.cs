using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Iridium.Node.Text;

namespace Iridium.Node.Terminal;

/// <summary>
/// The prompt and the line being edited, at the bottom of the terminal. Each method returns the next view, and appends
/// the characters that update the screen.
/// </summary>
/// <param name="Prompt">
/// The prompt; <see langword="null"/> while no line is requested, in which case nothing is drawn.
/// </param>
/// <param name="Cursor">The cursor's index in <paramref name="Text"/>.</param>
/// <param name="CursorRow">The cursor's row, counted from the first row of the prompt.</param>
public sealed record TerminalView(
    int Columns,
    int Rows,
    bool Color,
    string? Prompt = null,
    string Text = "",
    int Cursor = 0,
    int CursorRow = 0
)
{
    // The smallest size for which the layout arithmetic holds.
    private const int MinColumns = 2;
    private const int MinRows = 2;

    /// <summary>Writes lines above the prompt.</summary>
    public TerminalView Write(ImmutableArray<ScreenLine> lines, StringBuilder output)
    {
        Erase(output);
        foreach (ScreenLine line in lines)
        {
            foreach (TextSpan span in line.Spans)
                output.Append(Styled(span));
            output.Append("\r\n");
        }
        return Draw(output);
    }

    public TerminalView Show(string? prompt, string text, int cursor, StringBuilder output)
    {
        Erase(output);
        TerminalView view = this with { Prompt = prompt, Text = text, Cursor = cursor };
        return view.Draw(output);
    }

    /// <summary>Leaves the prompt and the line on the screen, and moves below them.</summary>
    public TerminalView Finish(string mark, StringBuilder output)
    {
        if (Prompt is null)
            return this;
        Show(Prompt, Text, Text.Length, output);
        output.Append(mark).Append("\r\n");
        return new TerminalView(Columns, Rows, Color);
    }

    public TerminalView Clear(StringBuilder output) => Draw(output.Append("\e[H\e[2J"));

    /// <summary>
    /// Redraws after a resize. Each row ends with an explicit line break, so a wider terminal keeps the rows and a
    /// narrower one wraps each separately.
    /// </summary>
    public TerminalView Resize(int columns, int rows, StringBuilder output)
    {
        TerminalView resized = this with { Columns = Math.Max(columns, MinColumns), Rows = Math.Max(rows, MinRows) };
        if (Prompt is null)
            return resized;
        Window window = Layout();
        int cursorRow =
            window.RowWidths.Take(window.CursorRow).Sum(width => Math.Max(1, RowsOf(width, resized.Columns)))
            + window.CursorColumn / resized.Columns;
        (resized with { CursorRow = Math.Min(cursorRow, resized.Rows - 1) }).Erase(output);
        return resized.Draw(output);
    }

    private static int RowsOf(int width, int columns) => (width + columns - 1) / columns;

    private void Erase(StringBuilder output)
    {
        if (Prompt is null)
            return;
        output.Append('\r');
        if (CursorRow > 0)
            output.Append(CultureInfo.InvariantCulture, $"\e[{CursorRow}A");
        output.Append("\e[J");
    }

    private TerminalView Draw(StringBuilder output)
    {
        if (Prompt is null)
            return this with { CursorRow = 0 };
        Window window = Layout();
        output.Append(window.Shown);
        // At the right edge a terminal defers wrapping until the next character, so wrap explicitly.
        if (window.EndsAtEdge)
            output.Append("\r\n");
        if (window.LastRow > window.CursorRow)
            output.Append(CultureInfo.InvariantCulture, $"\e[{window.LastRow - window.CursorRow}A");
        output.Append('\r');
        if (window.CursorColumn > 0)
            output.Append(CultureInfo.InvariantCulture, $"\e[{window.CursorColumn}C");
        return this with { CursorRow = window.CursorRow };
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
        string whole = Prompt + Text;
        int target = (Prompt?.Length ?? 0) + Cursor;
        List<int> rowStarts = [0];
        List<int> widths = [];
        int cursorRow = 0;
        int cursorColumn = 0;
        int column = 0;
        for (int at = 0; at < whole.Length; )
        {
            int length = StringInfo.GetNextTextElementLength(whole, at);
            int width = DisplayWidth.OfElement(whole.AsSpan(at, length));
            if (column + width > Columns)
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
        bool edge = column == Columns;
        int lastRow = rowStarts.Count - 1 + (edge ? 1 : 0);
        if (target >= whole.Length)
        {
            cursorRow = lastRow;
            cursorColumn = edge ? 0 : column;
        }

        // If the line is taller than the screen, show the rows around the cursor and leave one row free.
        int visible = Rows - 1;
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
        string code = !Color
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
