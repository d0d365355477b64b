using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;

namespace Iridium.Dashboard.Web;

/// <summary>
/// Markup that is safe to send. It can be made only from an interpolated string, which encodes every value that is not
/// markup itself.
/// </summary>
/// <remarks>
/// Razor would make every page a public type, and add its compiler to the build. Attribute values must be in double
/// quotes.
/// </remarks>
internal sealed class Html
{
    /// <summary>
    /// Strings and other markup. Nesting copies nothing, so a large text is copied once however deep it is in its page.
    /// </summary>
    private readonly List<object> _parts;

    private readonly int _length;

    private Html(List<object> parts)
    {
        _parts = parts;
        _length = parts.Sum(part => part is Html markup ? markup._length : ((string)part).Length);
    }

    public static Html None { get; } = new([]);

    public bool IsEmpty => _length == 0;

    public static Html H(Builder markup) => new(markup.Parts);

    public static Html When(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] Builder markup) =>
        condition ? H(markup) : None;

    public static Html Each<T>(IEnumerable<T> items, Func<T, Html> render) => new([.. items.Select(render)]);

    /// <summary>Renders the items concurrently, and keeps their order.</summary>
    public static async Task<Html> EachAsync<T>(IEnumerable<T> items, Func<T, Task<Html>> render) =>
        Each(await Task.WhenAll(items.Select(render)), row => row);

    public override string ToString() => string.Create(_length, this, static (text, markup) => markup.CopyTo(text));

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

    [InterpolatedStringHandler]
    public readonly struct Builder
    {
        public Builder(int literalLength, int formattedCount) => Parts = new(2 * formattedCount + 1);

        public Builder(int literalLength, int formattedCount, bool condition, out bool isEnabled)
            : this(literalLength, condition ? formattedCount : 0) => isEnabled = condition;

        internal List<object> Parts { get; }

        public void AppendLiteral(string markup) => Parts.Add(markup);

        public void AppendFormatted<T>(T value, string? format = null) =>
            Parts.Add(
                value switch
                {
                    Html markup => markup,
                    bool truth => truth ? "true" : "false",
                    IFormattable formattable => WebUtility.HtmlEncode(
                        formattable.ToString(format, CultureInfo.InvariantCulture)
                    ),
                    _ => WebUtility.HtmlEncode(value?.ToString() ?? ""),
                }
            );
    }
}
