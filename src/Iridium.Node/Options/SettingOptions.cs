using System.CommandLine;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Options;

/// <summary>
/// The options of the settings. An option overrides its environment variable, which overrides the configuration file.
/// </summary>
/// <param name="variable">Reads an environment variable.</param>
internal sealed class SettingOptions(Func<string, string?> variable)
{
    /// <summary>Keeps a long invalid value from burying the error message that quotes it.</summary>
    private const int MaxShownLength = 60;

    private readonly OrderedDictionary<string, Option> _options = new(
        SettingAttribute.All.Select(setting => KeyValuePair.Create(setting.Property.Name, ToOption(setting)))
    );

    public Option[] All => [.. _options.Values];

    /// <param name="properties">Names of properties of <see cref="NodeSettings"/>.</param>
    public Option[] Of(params string[] properties) => [.. properties.Select(property => _options[property])];

    /// <exception cref="UserErrorException">It has all invalid values.</exception>
    public NodeSettings Read(ParseResult words)
    {
        ConfigFile file = Find(words, SettingAttribute.Of(nameof(NodeSettings.ConfigFile)), ConfigFile.None)
            is { Text.Length: > 0 } path
            ? ConfigFile.Open(path.Text, variable)
            : ConfigFile.None;
        var settings = new NodeSettings { File = file };
        List<UserError> errors = [];
        foreach (SettingAttribute setting in SettingAttribute.All)
        {
            if (
                Find(words, setting, file) is not var (text, where)
                || (text.Length == 0 && setting.Default.Length == 0)
            )
                continue;
            settings = settings with { Sources = settings.Sources.Add(setting.Property.Name, where) };
            SettingFormat format = SettingFormat.Of(setting.Kind);
            if (format.Parse(text) is { } value)
                setting.Property.SetValue(settings, value);
            else
                errors.Add(new($"`{Excerpt.Of(text, MaxShownLength)}` {format.Problem}", where, format.Advice));
        }
        return errors.Count == 0 ? settings : throw new UserErrorException([.. errors]);
    }

    private static Option ToOption(SettingAttribute setting)
    {
        string[] letters = setting.Letter == default ? [] : [$"-{setting.Letter}"];
        string standard = setting.Default is { Length: > 0 } text ? $", default {text}" : "";
        string description = $"{setting.Meaning} ({setting.Variable}{standard})";
        if (setting.Kind == SettingKind.Flag)
            return new Option<bool>(setting.Option, letters) { Description = description };
        var option = new Option<string>(setting.Option, letters)
        {
            Description = description,
            HelpName = setting.Kind.ToString().ToLowerInvariant(),
            Arity = ArgumentArity.ExactlyOne,
        };
        option.CompletionSources.Add(_ => SettingFormat.Of(setting.Kind).Choices);
        return option;
    }

    private (string Text, string Where)? Find(ParseResult words, SettingAttribute setting, ConfigFile file)
    {
        Option option = _options[setting.Property.Name];
        if (words.GetResult(option) is { Implicit: false } given)
            return (
                option is Option<bool> flag ? $"{given.GetValue(flag)}" : given.Tokens[^1].Value,
                $"option {setting.Option}"
            );
        // An empty variable counts as unset, which lets a shell script unset one for a single command.
        if (variable(setting.Variable) is { Length: > 0 } text)
            return (text, $"environment variable {setting.Variable}");
        return setting.Key is null ? null : file.Find(setting.Key);
    }
}
