using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Deployments;

/// <summary>What a version's template may hold, whether a deploy makes it or an import brings it.</summary>
/// <remarks>Lists and the check of the host's contract read many templates, so each must be small.</remarks>
internal static class TemplateRules
{
    /// <summary>The arguments of a program, and its environment variables.</summary>
    public const int MaxStrings = 1000;

    /// <summary>Bounds the text of either, which their number does not.</summary>
    public const int MaxStringCharacters = 128 << 10;

    /// <summary>Both lists at three bytes a character, and as much again for signatures, handlers and grants.</summary>
    public const int MaxBytes = 12 * MaxStringCharacters;

    public const int MaxAuthorLength = 200;

    public static bool Allows(IReadOnlyCollection<string> strings) =>
        strings.Count <= MaxStrings && strings.Sum(text => (long)text.Length) <= MaxStringCharacters;

    public static bool AllowsNote(string note) =>
        note.Length <= DeployOptions.MaxNoteLength && !note.Any(char.IsControl);

    /// <returns>A clause that says which rule the template breaks; null if none.</returns>
    public static string? FindViolation(Template template)
    {
        if (!Allows(template.Arguments) || !Allows(template.Environment))
            return $"a version has more than {MaxStrings:N0} arguments or environment variables, "
                + $"or more than {MaxStringCharacters:N0} characters in them";
        if (!AllowsNote(template.Note) || template.Author.Length > MaxAuthorLength)
            return "the note or the author of a version is too long";
        if (template.CalculateSize() > MaxBytes)
            return $"a version's arguments, settings, handlers, host functions and grants exceed {MaxBytes:N0} bytes";
        if (template.ParsedSettings.Sum(setting => setting.Length) > Setting.MaxTotalLength)
            return $"the choices, defaults and values of a version's settings exceed {Setting.MaxTotalLength:N0} "
                + "characters as JSON";
        if (template.Settings.Count > Setting.Max || !template.ParsedSettings.All(setting => setting.IsValid))
            return "a version has too many settings, or an invalid one";
        if (template.Settings.DistinctBy(setting => setting.Name).Count() < template.Settings.Count)
            return "two settings of a version have the same name";
        return null;
    }
}
