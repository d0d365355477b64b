using System.Collections.Immutable;
using Iridium.Mcp;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Options;

/// <summary>
/// Reads <c>mcpServers</c> from a configuration file. JSON is valid HOCON, so the file of an MCP client can be used.
/// </summary>
internal static class McpServerSection
{
    public const string Key = "mcpServers";

    private static readonly string[] Keys =
    [
        "command",
        "args",
        "env",
        "cwd",
        "url",
        "headers",
        "type",
        "disabled",
        "requireApproval",
        "tenants",
    ];

    /// <param name="file">A file whose substitutions are resolved.</param>
    /// <exception cref="UserErrorException">An entry is invalid.</exception>
    public static ImmutableArray<McpServerDefinition> Read(HoconValue.Object file) =>
        [
            .. from entry in FieldsOf(file.Fields.GetValueOrDefault(Key), Key)
            let fields = FieldsOf(entry.Value, $"{Key}.{entry.Key}")
            where !IsOn(fields.GetValueOrDefault("disabled"))
            select Read(entry.Key, fields, entry.Value.Position),
        ];

    private static McpServerDefinition Read(
        string name,
        ImmutableSortedDictionary<string, HoconValue> fields,
        FilePosition position
    )
    {
        string path = $"{Key}.{name}";
        // A misspelled requireApproval must not let calls run without asking.
        if (fields.Keys.Except(Keys).FirstOrDefault() is { } unknown)
        {
            string next =
                unknown.Length <= 100 && Spelling.Nearest(unknown, Keys) is { } near
                    ? $"did you mean {near}?"
                    : $"remove it; the keys are {string.Join(", ", Keys)}";
            throw Invalid($"`{path}.{unknown}` is not a key", fields[unknown].Position, next);
        }
        var server = new McpServerDefinition(name)
        {
            Command = Text("command"),
            Arguments = Texts("args") ?? [],
            Environment = Map("env"),
            WorkingDirectory = Text("cwd"),
            Url = Text("url") is { } url ? UrlOf(url, path, fields["url"].Position) : null,
            Headers = Map("headers"),
            RequireApproval = fields.GetValueOrDefault("requireApproval") switch
            {
                HoconValue.Text { Characters: "false" or "off" } => [],
                var all when IsOn(all) => ["*"],
                _ => Texts("requireApproval") ?? [],
            },
        };
        bool hasOneAddress = server.Url is null ? !string.IsNullOrWhiteSpace(server.Command) : server.Command is null;
        if (!hasOneAddress)
            throw Invalid($"`{path}` needs either a command or a url", position, "give exactly one of them");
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

        Dictionary<string, string> Map(string key) =>
            FieldsOf(fields.GetValueOrDefault(key), $"{path}.{key}")
                .ToDictionary(field => field.Key, field => TextOf(field.Value, $"{path}.{key}.{field.Key}"));
    }

    private static bool IsOn(HoconValue? value) => value is HoconValue.Text { Characters: "true" or "on" };

    private static Uri UrlOf(string text, string path, FilePosition position) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"
            ? url
            : throw Invalid($"`{path}.url` is not an HTTP URL", position, "write it as \"https://example.com/mcp\"");

    private static string TextOf(HoconValue value, string path) =>
        (value as HoconValue.Text)?.Characters
        ?? throw Invalid($"`{path}` must be text", value.Position, "write it in quotes");

    private static ImmutableSortedDictionary<string, HoconValue> FieldsOf(HoconValue? value, string path) =>
        value switch
        {
            null => ImmutableSortedDictionary<string, HoconValue>.Empty,
            HoconValue.Object section => section.Fields,
            _ => throw Invalid($"`{path}` must be an object", value.Position, "write it in braces"),
        };

    private static UserErrorException Invalid(string what, FilePosition where, string next) =>
        new(new UserError(what, $"{where}", next));
}
