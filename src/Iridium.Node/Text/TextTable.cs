using System.Collections.Immutable;
using System.Globalization;

namespace Iridium.Node.Text;

/// <summary>A table whose columns are as wide as their widest cell and two spaces apart.</summary>
internal sealed class TextTable(params TextTable.Column[] columns)
{
    private const string Gap = "  ";

    /// <summary>A wider cell overflows its column. Otherwise one long name would pad every row.</summary>
    private const int MaxWidth = 120;
    private readonly List<TextSpan[]> _rows = [];

    /// <param name="Heading">Shown above the column.</param>
    /// <param name="IsNumber">Whether the column is right-aligned.</param>
    internal readonly record struct Column(string Heading, bool IsNumber = false);

    public void Add(params TextSpan[] cells)
    {
        // Sanitize before measuring, because escapes are wider than the characters they replace.
        _rows.Add([.. cells.Select(cell => cell with { Text = TextSanitizer.Of(cell.Text) })]);
    }

    public ImmutableArray<ScreenLine> ToLines()
    {
        int[] widths =
        [
            .. columns.Select(
                (column, index) => _rows.Select(row => Width(row[index].Text)).Append(Width(column.Heading)).Max()
            ),
        ];
        TextSpan[] headings = [.. columns.Select(column => new TextSpan(TextStyle.Heading, column.Heading))];
        return [.. _rows.Prepend(headings).Select(row => Line(row, widths))];
    }

    private ScreenLine Line(TextSpan[] row, int[] widths)
    {
        var spans = new List<TextSpan>();
        for (int index = 0; index < row.Length; index++)
        {
            bool isLast = index == row.Length - 1;
            string padding = new(' ', Math.Max(0, Math.Min(widths[index], MaxWidth) - Width(row[index].Text)));
            string text = row[index].Text;
            text =
                columns[index].IsNumber ? padding + text
                : isLast ? text
                : text + padding;
            spans.Add(row[index] with { Text = isLast ? text : text + Gap });
        }
        return ScreenLine.Of(spans);
    }

    private static int Width(string text) => new StringInfo(text).LengthInTextElements;
}
