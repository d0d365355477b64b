using System.Collections.Immutable;

namespace Iridium.Node.Text;

/// <summary>The role of a span of text, which a screen maps to a color.</summary>
public enum TextStyle
{
    /// <summary>The shell's own messages.</summary>
    Plain = 0,

    /// <summary>A program's output.</summary>
    Output = 1,

    /// <summary>A column heading or a name.</summary>
    Heading = 2,

    /// <summary>A success.</summary>
    Good = 3,

    /// <summary>A warning.</summary>
    Warning = 4,

    /// <summary>An error.</summary>
    Bad = 5,

    /// <summary>Secondary detail.</summary>
    Quiet = 6,
}

/// <summary>A run of text in one style.</summary>
public readonly record struct TextSpan(TextStyle Style, string Text);

/// <summary>
/// One line for a screen, without its terminator. All text passes through <see cref="TextSanitizer"/> here, so that
/// output from a program or another node cannot move the cursor, change colors or reverse the writing direction.
/// </summary>
public sealed class ScreenLine
{
    private ScreenLine(ImmutableArray<TextSpan> spans) => Spans = spans;

    /// <summary>The spans from left to right.</summary>
    public ImmutableArray<TextSpan> Spans { get; }

    /// <summary>The line without styles.</summary>
    public string Text => string.Concat(Spans.Select(span => span.Text));

    public static ScreenLine Of(string text, TextStyle style = TextStyle.Plain) =>
        new([new TextSpan(style, TextSanitizer.Of(text))]);

    public static ScreenLine Of(params IEnumerable<TextSpan> spans) =>
        new([.. spans.Select(span => span with { Text = TextSanitizer.Of(span.Text) })]);

    /// <summary>Splits text into lines. A trailing line break does not add an empty line.</summary>
    public static ImmutableArray<ScreenLine> Lines(string text, TextStyle style = TextStyle.Plain)
    {
        string body = text.Replace("\r\n", "\n", StringComparison.Ordinal);
        if (body.EndsWith('\n'))
            body = body[..^1];
        return [.. body.Split('\n').Select(line => Of(line, style))];
    }

    public override string ToString() => Text;
}
