using System.Collections.Immutable;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;

namespace Iridium.Runtime.Deployments;

/// <summary>Decides which values the settings of a new version have.</summary>
internal static class SettingValues
{
    /// <summary>Applies the values that a caller gives, and for the other settings, those that were chosen.</summary>
    /// <param name="declared">The settings of the new source.</param>
    /// <param name="kept">Those of the version whose choices carry over.</param>
    /// <param name="given">JSON by name. <c>null</c> makes a setting follow its default.</param>
    /// <returns>A value that has been kept may no longer fit.</returns>
    /// <exception cref="ArgumentException">A given name or value does not fit.</exception>
    public static ImmutableArray<Setting> Merge(
        ImmutableArray<Setting> declared,
        ImmutableArray<Setting> kept,
        IReadOnlyDictionary<string, string> given
    )
    {
        string[] names = [.. declared.Select(setting => setting.Name)];
        if (given.Keys.FirstOrDefault(name => !names.Contains(name)) is { } unknown)
            throw new ArgumentException(
                $"There is no setting '{Excerpt.Of(unknown)}'. "
                    + (names is [] ? "The source has no settings." : $"The settings are {string.Join(", ", names)}.")
            );
        return
        [
            .. from setting in declared
            let before = kept.FirstOrDefault(one => one.Name == setting.Name)
            select setting with
            {
                Chosen = given.TryGetValue(setting.Name, out string? json)
                    ? Choose(setting, json, before)
                    : Keep(setting, before?.Chosen),
            },
        ];
    }

    private static string? Keep(Setting setting, string? chosen) =>
        chosen is null ? null : setting.Fit(chosen) ?? chosen;

    private static string? Choose(Setting setting, string json, Setting? before)
    {
        if (json == "null")
            return null;
        string fitted = setting.Fit(json)
            ?? throw new ArgumentException($"The setting '{setting.Name}' {setting.Explain(json)}.");
        // A form sends the fields that nobody has touched too. They must not stop following their defaults.
        bool isUntouched = before is { Chosen: null } && before.Default == fitted && setting.Default == fitted;
        return isUntouched ? null : fitted;
    }
}
