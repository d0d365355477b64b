using System.Collections.Immutable;
using System.Globalization;

namespace Iridium.Node.Text;

/// <summary>A table whose columns are as wide as their widest cell and two spaces apart.</summary>
internal sealed class TextTable(params string[] headings)
{
    private const string Gap = "  ";

    /// <summary>A wider cell overflows its column. Otherwise one long name would pad every row.</summary>
    private const int MaxWidth = 120;
    private readonly List<TextSpan[]> _rows =
    [
        Array.ConvertAll(headings, text => new TextSpan(TextStyle.Heading, text)),
    ];

    /// <summary>Whether the last column is right-aligned.</summary>
    public bool EndsWithNumber { get; init; }

    public void Add(params TextSpan[] cells)
    {
        // Sanitize before measuring, because escapes are wider than the characters they replace.
        _rows.Add([.. cells.Select(cell => cell with { Text = TextSanitizer.Of(cell.Text) })]);
    }

    public ImmutableArray<ScreenLine> ToLines()
    {
        int[] widths = [.. _rows[0].Select((_, column) => _rows.Max(row => Width(row[column].Text)))];
        return [.. _rows.Select(row => ScreenLine.Of(row.Select(Pad)))];

        TextSpan Pad(TextSpan cell, int column)
        {
            string padding = new(' ', Math.Max(0, Math.Min(widths[column], MaxWidth) - Width(cell.Text)));
            string text =
                column < widths.Length - 1 ? cell.Text + padding + Gap
                : EndsWithNumber ? padding + cell.Text
                : cell.Text;
            return cell with { Text = text };
        }
    }

    private static int Width(string text) => new StringInfo(text).LengthInTextElements;
}
