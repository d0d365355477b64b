using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;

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
    private readonly string _text;

    private Html(string text) => _text = text;

    public static Html None { get; } = new("");

    public bool IsEmpty => _text.Length == 0;

    public static Html H(Builder markup) => new(markup.ToString());

    public static Html When(bool condition, [InterpolatedStringHandlerArgument(nameof(condition))] Builder markup) =>
        condition ? H(markup) : None;

    public static Html Each<T>(IEnumerable<T> items, Func<T, Html> render) =>
        new(string.Concat(items.Select(item => render(item)._text)));

    public override string ToString() => _text;

    [InterpolatedStringHandler]
    public readonly struct Builder
    {
        private readonly StringBuilder _text;

        public Builder(int literalLength, int formattedCount) =>
            _text = new StringBuilder(literalLength + 16 * formattedCount);

        public Builder(int literalLength, int formattedCount, bool condition, out bool isEnabled)
            : this(condition ? literalLength : 0, formattedCount) => isEnabled = condition;

        public void AppendLiteral(string markup) => _text.Append(markup);

        public void AppendFormatted<T>(T value, string? format = null) =>
            _text.Append(
                value switch
                {
                    Html markup => markup._text,
                    bool truth => truth ? "true" : "false",
                    IFormattable formattable => WebUtility.HtmlEncode(
                        formattable.ToString(format, CultureInfo.InvariantCulture)
                    ),
                    _ => WebUtility.HtmlEncode(value?.ToString()),
                }
            );

        public override string ToString() => _text.ToString();
    }
}
