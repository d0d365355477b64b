using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Runtime.Execution;

internal sealed partial class StoredWarning
{
    /// <summary>Every list of deployments reads their templates, so a version keeps only this many.</summary>
    private const int MaxCount = 20;

    private const int MaxTextLength = 400;

    /// <summary><see cref="SourceError.ToText"/> shows a line of this length whole, whatever the column.</summary>
    private const int MaxLineLength = 200;

    /// <summary>Leaves out what is unsupported in imported modules, of which a package can have hundreds.</summary>
    public static IEnumerable<StoredWarning> Of(IEnumerable<SourceError> warnings, string mainFile) =>
        warnings
            .Where(warning => warning.Kind != SourceErrorKind.UnsupportedWarning || warning.File == mainFile)
            .Take(MaxCount)
            .Select(warning => new StoredWarning
            {
                Kind = (int)warning.Kind,
                File = Excerpt.Of(warning.File, MaxTextLength),
                Line = warning.Line,
                Column = warning.Column,
                Length = warning.Length,
                LineText = ShortOrEmpty(warning.LineText),
                Message = Excerpt.Of(warning.Message, MaxTextLength),
                Hint = Excerpt.Of(warning.Hint ?? "", MaxTextLength),
            });

    /// <remarks>The template can come from an archive, so the bounds are applied again.</remarks>
    public static ImmutableArray<SourceError> In(Template version) =>
        ImmutableArray.CreateRange(version.Warnings.Take(MaxCount).Select(warning => warning.ToError()));

    private static string ShortOrEmpty(string line) => line.Length <= MaxLineLength ? line : "";

    private SourceError ToError() =>
        new()
        {
            Kind = (SourceErrorKind)Kind,
            File = File,
            Line = Line,
            Column = Math.Max(1, Column),
            Length = Length,
            LineText = ShortOrEmpty(LineText),
            Message = Message,
            Hint = Hint.Length > 0 ? Hint : null,
        };
}
