using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Localization;

namespace Iridium.AspNetCore.Http;

/// <summary>Translates the texts of a customer's pages. The English text is the name of its resource.</summary>
/// <remarks>
/// The language flows with the request, so a translated text must never be kept in a static field or a cache. A test
/// collects the texts from the source, so each call needs one literal.
/// </remarks>
internal static partial class Words
{
    /// <summary>The name of the application's resource files, as in <c>IridiumConsole.de.resx</c>.</summary>
    public const string Resources = "IridiumConsole";

    private static readonly AsyncLocal<(IStringLocalizer? Localizer, CultureInfo? Culture)> Reader = new();

    /// <summary>Formats the reader's numbers and dates.</summary>
    public static CultureInfo Culture => Reader.Value.Culture ?? CultureInfo.InvariantCulture;

    /// <summary>The language of the texts: English, unless the application has translated them.</summary>
    public static string Language =>
        Reader.Value.Localizer?["Cancel"] is { ResourceNotFound: false }
        && CultureInfo.CurrentUICulture.Name is [_, ..] name
            ? name
            : "en";

    [GeneratedRegex(@"\s*\n\s*")]
    private static partial Regex LineBreak { get; }

    [GeneratedRegex(@"\{([0-9]{1,2}(?::[^{}]*)?)\}")]
    private static partial Regex Placeholder { get; }

    /// <summary>Uses a request's language until the calling async method returns.</summary>
    public static void Use(HttpContext context)
    {
        IServiceProvider services = context.RequestServices;
        string application = services.GetService<IHostEnvironment>()?.ApplicationName ?? "";
        IStringLocalizer? localizer = services.GetService<IStringLocalizerFactory>()?.Create(Resources, application);
        Reader.Value = (localizer, CultureInfo.CurrentCulture);
    }

    /// <summary>Uses English and the invariant culture until the calling async method returns.</summary>
    public static void UseEnglish() => Reader.Value = default;

    public static string T(string text) => Translate(LineBreak.Replace(text, " "));

    public static string T(Sentence text) => string.Concat(text.Fill(words => words));

    /// <summary>Translates a text of a package that cannot refer to this one.</summary>
    public static string Of(FormattableString text) => T(new Sentence(text));

    /// <param name="name">Never a tenant's text, because a localizer remembers each name that it has not found.</param>
    public static string Translate(string name) =>
        Reader.Value.Localizer?[name] is { ResourceNotFound: false } found ? found.Value : name;

    /// <summary>
    /// A text with values, whose name has numbered placeholders. The format <c># run|# runs</c> chooses the singular or
    /// the plural.
    /// </summary>
    [InterpolatedStringHandler]
    public sealed class Sentence(int literalLength, int formattedCount)
    {
        private readonly StringBuilder _name = new(literalLength);
        private readonly List<object?> _values = new(formattedCount);

        public Sentence(FormattableString text)
            : this(0, 0) => (_name, _values) = (new(text.Format), [.. text.GetArguments()]);

        public void AppendLiteral(string words) => _name.Append(words);

        public void AppendFormatted(object? value, string? format = null)
        {
            _name.Append('{').Append(_values.Count).Append(format is null ? "" : $":{format}").Append('}');
            _values.Add(value);
        }

        /// <summary>Returns the pieces of the translation: its own words, and the values between them.</summary>
        public IEnumerable<object?> Fill(Func<string, object> ofWords) =>
            Placeholder.Split(T($"{_name}".Trim())).Select((piece, at) => at % 2 == 0 ? ofWords(piece) : Fill(piece));

        /// <remarks>A translator's wrong number or format shows on the page, and does not make it fail.</remarks>
        private object? Fill(string placeholder)
        {
            string[] parts = placeholder.Split(':', 2);
            object? value = _values.ElementAtOrDefault(int.Parse(parts[0], CultureInfo.InvariantCulture));
            try
            {
                return (value, parts.ElementAtOrDefault(1)) switch
                {
                    (IFormattable count, { } forms) when forms.Split('|') is [var one, .., var many] => (
                        count is 1 or 1L ? one : many
                    ).Replace("#", count.ToString("N0", Culture), StringComparison.Ordinal),
                    (IFormattable other, var format) => other.ToString(format, Culture),
                    _ => value,
                };
            }
            catch (FormatException)
            {
                return $"{{{placeholder}}}";
            }
        }
    }
}
