using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Iridium.Mcp;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Options;

/// <summary>
/// Reads <c>mcpServers</c> from a configuration file. JSON is valid HOCON, so the file of an MCP client can be used.
/// </summary>
/// <param name="variable">Reads an environment variable.</param>
internal sealed partial class McpServerSection(Func<string, string?> variable)
{
    /// <summary>Visual Studio Code uses the second name.</summary>
    private static readonly string[] Sections = ["mcpServers", "servers"];

    /// <summary>What else the files of other clients have at their top.</summary>
    private static readonly string[] OtherSections = ["$schema", "globalShortcut", "inputs", "preferences"];

    /// <summary>The names that clients have for one setting. Ignoring a filter would expose tools.</summary>
    private static readonly string[] Url = ["url", "serverUrl", "httpUrl"],
        Included = ["includeTools", "enabledTools", "tools"],
        Excluded = ["excludeTools", "disabledTools"];

    private static readonly string[] Keys =
    [
        .. "command args env envFile cwd headers type transport transportType disabled enabled".Split(' '),
        .. Url,
        .. Included,
        .. Excluded,
        "requireApproval",
        "tenants",
    ];

    /// <summary>What has been ignored, or left as it is.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Matches <c>${NAME}</c>, <c>${env:NAME}</c> and <c>${NAME:-default}</c>.</summary>
    [GeneratedRegex(@"\$\{(?:env:)?([^{}]+?)(?::-([^{}]*))?\}")]
    private static partial Regex Placeholder { get; }

    /// <summary>Returns the part of a file that is not about MCP servers.</summary>
    public static HoconValue.Object Without(HoconValue.Object file) =>
        file with
        {
            Fields = file.Fields.RemoveRange([.. Sections, .. OtherSections]),
        };

    /// <param name="file">A file whose substitutions are resolved.</param>
    /// <exception cref="UserErrorException">An entry is invalid.</exception>
    public ImmutableArray<McpServerDefinition> Read(HoconValue.Object file) =>
        [
            .. from section in Sections
            from entry in FieldsOf(file.Fields.GetValueOrDefault(section), section)
            let fields = FieldsOf(entry.Value, $"{section}.{entry.Key}")
            where !IsOn(fields.GetValueOrDefault("disabled")) && !IsOff(fields.GetValueOrDefault("enabled"))
            select Read(entry.Key, $"{section}.{entry.Key}", fields, entry.Value.Position) into server
            where server is not null
            select server,
        ];

    /// <returns>Null if a variable in its URL is not set, so that the node and the other servers start.</returns>
    private McpServerDefinition? Read(
        string name,
        string path,
        ImmutableSortedDictionary<string, HoconValue> fields,
        FilePosition position
    )
    {
        foreach (string unknown in fields.Keys.Except(Keys))
        {
            // A misspelled requireApproval must not let calls run without asking.
            bool asks =
                unknown.Contains("approv", StringComparison.OrdinalIgnoreCase)
                && !unknown.StartsWith("auto", StringComparison.Ordinal);
            if ((asks ? "requireApproval" : Spelling.Nearest(unknown, ["command", "headers", "tenants"])) is { } near)
                throw Invalid($"`{path}.{unknown}` is not a key", fields[unknown].Position, $"did you mean {near}?");
            Warnings.Add($"`{path}.{unknown}` is ignored, because Iridium has no such setting.");
        }
        fields = fields.RemoveRange(
            fields.Keys.Where(key =>
                key != "requireApproval" && fields[key] is HoconValue.Text { Characters: "" or "null" }
            )
        );
        string? url = Url.Select(Text).FirstOrDefault(text => text is not null);
        if (url is not null && Placeholder.IsMatch(url))
            return null;
        var server = new McpServerDefinition(name)
        {
            Command = Text("command"),
            Arguments = Texts("args") ?? [],
            Environment = Map("env", ReadVariables(Text("envFile"), position)),
            WorkingDirectory = Text("cwd"),
            Url = url is null ? null : UrlOf(url, path, position),
            Headers = Map("headers", []),
            IncludedTools = Included.Select(Texts).FirstOrDefault(tools => tools is not null),
            ExcludedTools = [.. Excluded.SelectMany(key => Texts(key) ?? [])],
            RequireApproval = fields.GetValueOrDefault("requireApproval") switch
            {
                var none when IsOff(none) => [],
                var all when IsOn(all) => ["*"],
                _ => Texts("requireApproval") ?? [],
            },
        };
        bool hasOneAddress = server.Url is null ? !string.IsNullOrWhiteSpace(server.Command) : server.Command is null;
        if (!hasOneAddress)
            throw Invalid($"`{path}` needs either a command or a url", position, "give exactly one of them");
        // Some clients take a whole command line.
        if (
            !File.Exists(server.Command)
            && server.Command?.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var program, .. var words]
        )
            server = server with { Command = program, Arguments = [.. words, .. server.Arguments] };
        return server with { Tenants = Texts("tenants") ?? server.Tenants };

        string? Text(string key) =>
            fields.TryGetValue(key, out HoconValue? value) ? TextOf(value, $"{path}.{key}") : null;

        string[]? Texts(string key) =>
            fields.GetValueOrDefault(key) switch
            {
                null => null,
                HoconValue.List list => [.. list.Items.Select(item => TextOf(item, $"{path}.{key}"))],
                var other => throw Invalid($"`{path}.{key}` must be a list", other.Position, "write it in brackets"),
            };

        Dictionary<string, string> Map(string key, Dictionary<string, string> map)
        {
            foreach ((string field, HoconValue value) in FieldsOf(fields.GetValueOrDefault(key), $"{path}.{key}"))
                map[field] = TextOf(value, $"{path}.{key}.{field}");
            return map;
        }
    }

    /// <summary>Reads the lines <c>NAME=value</c> of a file.</summary>
    private static Dictionary<string, string> ReadVariables(string? file, FilePosition position)
    {
        if (file is not null && !File.Exists(file))
            throw Invalid($"there is no file {file}", position, "correct envFile");
        Dictionary<string, string> variables = [];
        foreach (string line in file is null ? [] : File.ReadAllLines(file))
            if (line.Split('=', 2, StringSplitOptions.TrimEntries) is [[not '#', ..] name, var value])
                variables[name.Split(' ')[^1]] = value.Trim('"', '\'');
        return variables;
    }

    private static bool IsOff(HoconValue? value) => value is HoconValue.Text { Characters: "false" or "off" };

    private static bool IsOn(HoconValue? value) => value is HoconValue.Text { Characters: "true" or "on" };

    private static Uri UrlOf(string text, string path, FilePosition position) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"
            ? url
            : throw Invalid($"`{path}.url` is not an HTTP URL", position, "write it as \"https://example.com/mcp\"");

    /// <summary>Fills in placeholders. One that is not set stays, because it may be meant for a shell.</summary>
    private string TextOf(HoconValue value, string path)
    {
        string text = (value as HoconValue.Text)?.Characters
            ?? throw Invalid($"`{path}` must be text", value.Position, "write it in quotes");
        return Placeholder.Replace(text is ['~', '/', ..] ? $"${{userHome}}{text[1..]}" : text, found =>
        {
            string name = found.Groups[1].Value;
            string? filled = name switch
            {
                "userHome" => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
                "workspaceFolder" => Environment.CurrentDirectory,
                _ => variable(name) ?? (found.Groups[2].Success ? found.Groups[2].Value : null),
            };
            if (filled is null)
                Warnings.Add($"`{path}` refers to {found.Value}, but the environment has no such variable.");
            return filled ?? found.Value;
        });
    }

    private static ImmutableSortedDictionary<string, HoconValue> FieldsOf(HoconValue? value, string path) =>
        value switch
        {
            null => ImmutableSortedDictionary<string, HoconValue>.Empty,
            HoconValue.Object section => section.Fields,
            _ => throw Invalid($"`{path}` must be an object", value.Position, "write it in braces"),
        };

    private static UserErrorException Invalid(string what, FilePosition where, string next) =>
        new(what, $"{where}", next);
}
