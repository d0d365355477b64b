using System.Text.Json.Nodes;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>Grants as the command line writes them: <c>host-modules=kv,billing</c>, <c>end-programs=no</c>.</summary>
internal static class GrantArguments
{
    private static readonly string[] Lists = ["host-modules", "http-hosts", "private-hosts"];

    private static readonly string[] Switches = ["call-programs", "start-programs", "end-programs"];

    public static string[] Completions => [.. Lists.Concat(Switches).Select(name => $"{name}=")];

    /// <summary>Changes the JSON of grants, and returns it.</summary>
    /// <param name="command">The command, for error messages.</param>
    public static JsonObject Apply(JsonObject grants, IEnumerable<string> changes, string command)
    {
        foreach (string change in changes)
        {
            if (change.Split('=', 2) is not [var name, var value] || !Lists.Concat(Switches).Contains(name))
                throw new UserErrorException(
                    $"`{change}` is not a grant",
                    command,
                    $"write NAME=VALUE, with one of {string.Join(", ", Lists.Concat(Switches))}"
                );
            grants[PropertyOf(name)] = Lists.Contains(name) ? ListOf(value) : SwitchOf(name, value, command);
        }
        return grants;
    }

    /// <summary>Returns one line for each grant, in the form that <see cref="Apply"/> reads.</summary>
    public static string Describe(Grants grants)
    {
        IReadOnlyList<string>?[] lists = [grants.HostModules, grants.HttpHosts, grants.PrivateHosts];
        bool[] switches = [grants.CallPrograms, grants.StartPrograms, grants.EndPrograms];
        IEnumerable<string> values = lists.Select(TextOf).Concat(switches.Select(isOn => isOn ? "yes" : "no"));
        return string.Join('\n', Lists.Concat(Switches).Zip(values, (name, value) => $"{name}={value}"));
    }

    private static string TextOf(IReadOnlyList<string>? list) =>
        list is null ? "default" : string.Join(',', list.DefaultIfEmpty("none"));

    private static JsonArray? ListOf(string value) =>
        value switch
        {
            "default" => null,
            "none" => [],
            _ => [.. value.Split(',', StringSplitOptions.TrimEntries).Select(item => (JsonNode)item)],
        };

    private static JsonValue SwitchOf(string name, string value, string command) =>
        value switch
        {
            "yes" or "true" or "default" => JsonValue.Create(true),
            "no" or "false" => JsonValue.Create(false),
            _ => throw new UserErrorException($"{name} is `{value}`", command, $"write {name}=yes or {name}=no"),
        };

    private static string PropertyOf(string name)
    {
        int dash = name.IndexOf('-', StringComparison.Ordinal);
        return $"{name[..dash]}{char.ToUpperInvariant(name[dash + 1])}{name[(dash + 2)..]}";
    }
}
