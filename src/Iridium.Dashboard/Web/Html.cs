using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Markup that is safe to send. It can be made only from an interpolated string, which encodes every value that is not
/// markup itself.
/// </summary>
/// <remarks>
/// Razor would make every page a public type, and add its compiler to the build. Attribute values must be in double
/// quotes. A conditional with two interpolated strings is a string, so one of them needs a cast.
/// </remarks>
[InterpolatedStringHandler]
internal sealed partial class Html
{
    /// <summary>
    /// Strings and other markup. Nesting copies nothing, so a large text is copied once however deep it is in its page.
    /// </summary>
    private readonly List<object> _parts;

    private int _length;

    public Html(int literalLength, int formattedCount) => _parts = new(2 * formattedCount + 1);

    /// <summary>For <see cref="When"/>, whose values are evaluated only if its condition holds.</summary>
    public Html(int literalLength, int formattedCount, bool condition, out bool isEnabled)
        : this(literalLength, condition ? formattedCount : 0) => isEnabled = condition;

    public static Html None { get; } = $"";

    public bool IsEmpty => _length == 0;

    /// <summary>The tags that a translation can have. It is not trusted with any other markup.</summary>
    [GeneratedRegex("&lt;(/?(?:b|strong|code))&gt;")]
    private static partial Regex EncodedTag { get; }

    /// <summary>Translates a text that has emphasis, or values that are markup.</summary>
    public static Html H(Sentence text) => Each(text.Fill(WithTags), piece => $"{piece}");

    public static Html When(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] Html markup) =>
        condition ? markup : None;

    public static Html Each<T>(IEnumerable<T> items, Func<T, Html> render)
    {
        Html all = $"";
        foreach (T item in items)
            all.AppendFormatted(render(item));
        return all;
    }

    /// <summary>Renders the items concurrently, and keeps their order.</summary>
    public static async Task<Html> EachAsync<T>(IEnumerable<T> items, Func<T, Task<Html>> render) =>
        Each(await Task.WhenAll(items.Select(render)), row => row);

    /// <remarks>Only the compiler may call this, because it encodes nothing.</remarks>
    public void AppendLiteral(string markup) => Append(markup, markup.Length);

    public void AppendFormatted<T>(T value, string? format = null)
    {
        if (value is Html markup)
            Append(markup, markup._length);
        else
            AppendLiteral(WebUtility.HtmlEncode(TextOf(value, format)));
    }

    public override string ToString() => string.Create(_length, this, static (text, markup) => markup.CopyTo(text));

    private static Html WithTags(string words)
    {
        Html markup = $"";
        markup.AppendLiteral(EncodedTag.Replace(WebUtility.HtmlEncode(words), "<$1>"));
        return markup;
    }

    /// <remarks>Only a count is for the reader. Any other number can be a coordinate, or a field's value.</remarks>
    private static string TextOf<T>(T value, string? format) =>
        value switch
        {
            bool truth => truth ? "true" : "false",
            IFormattable count when format == "N0" => count.ToString(format, Culture),
            IFormattable formattable => formattable.ToString(format, CultureInfo.InvariantCulture),
            _ => value?.ToString() ?? "",
        };

    private void CopyTo(Span<char> text)
    {
        foreach (object part in _parts)
        {
            if (part is Html markup)
                markup.CopyTo(text);
            else
                ((string)part).CopyTo(text);
            text = text[((part as Html)?._length ?? ((string)part).Length)..];
        }
    }

    private void Append(object part, int length)
    {
        _parts.Add(part);
        _length = checked(_length + length);
    }
}
