using System.Text.Json;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;

namespace Iridium.Node.Client;

/// <summary>
/// Reads words such as <c>DAYS=3</c>. The setting's type decides what a word means, so <c>ZIP=10115</c> can be a
/// string. The server judges the values.
/// </summary>
internal static class SettingArguments
{
    public static Dictionary<string, object?> Parse(IEnumerable<string> words, IEnumerable<DeploymentSetting> settings)
    {
        Dictionary<string, object?> values = [];
        foreach (string word in words)
        {
            if (word.Split('=', 2) is not [[_, ..] name, var text])
                throw new UserErrorException($"'{word}' has no name or no value", "the settings", "write NAME=VALUE");
            DeploymentSetting? setting = settings.FirstOrDefault(one => one.Name == name);
            values[name] = setting is { IsList: true } ? ListOf(text, setting.Type) : ItemOf(text, setting?.Type);
        }
        return values;
    }

    /// <summary>Reads words for the settings of source that has not been deployed yet.</summary>
    public static Dictionary<string, object?> Parse(IEnumerable<string> words, string source)
    {
        SourceModule module = SourceModule.Read(ProgramCompiler.MainModule, new SourceText(source, "<source>"));
        return Parse(words, Iridium.Actors.Features.Deployments.DeploymentSettings.Of(module.Settings));
    }

    /// <summary>Returns a setting's type and its limits as Python writes them.</summary>
    public static string TypeOf(DeploymentSetting setting)
    {
        string item = setting.Choices.IsEmpty
            ? setting.Type
            : $"Literal[{string.Join(", ", setting.Choices.Select(choice => choice.GetRawText()))}]";
        return (setting.IsList ? $"list[{item}]" : item)
            + (setting.IsRequired ? ", required" : "")
            + (setting.Min is { } min ? $", min={min}" : "")
            + (setting.Max is { } max ? $", max={max}" : "");
    }

    /// <param name="text">A JSON array, or items between commas.</param>
    private static object ListOf(string text, string type)
    {
        if (text.StartsWith('['))
            return JsonOf(text);
        return text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(item => ItemOf(item, type))
            .ToArray();
    }

    private static object ItemOf(string text, string? type) =>
        type switch
        {
            "str" or "Decimal" or "Url" or "ZoneInfo" or "time" => text,
            "bool" when bool.TryParse(text, out bool truth) => truth,
            _ => JsonOf(text),
        };

    private static object JsonOf(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return text;
        }
    }
}
