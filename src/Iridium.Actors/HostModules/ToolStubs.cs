using System.Text.Json;

namespace Iridium.Actors.HostModules;

/// <summary>Writes tools as Python stubs, for a language model. An object becomes a <c>TypedDict</c>.</summary>
internal sealed class ToolStubs
{
    /// <summary>References let a small schema describe a type of any size.</summary>
    private const int MaxNodesPerTool = 2000;

    /// <summary>Keeps a deeply nested schema from overflowing the stack. Deeper types become <c>Any</c>.</summary>
    private const int MaxDepth = 24;

    private readonly List<string> _classes = [];
    private readonly HashSet<string> _classNames = [];
    private readonly Dictionary<string, string> _classesByBody = [];

    /// <summary>
    /// The objects that are being written, by their schemas' text, with the names that they will get.
    /// </summary>
    private readonly Dictionary<string, string> _open = [];

    private int _nodes;
    private bool _isPlain;

    public static string Write(IEnumerable<NamedTool> tools)
    {
        var stubs = new ToolStubs();
        string[] functions = [.. tools.Select(stubs.Function)];
        return string.Join("\n\n", stubs._classes.Concat(functions));
    }

    public static string SignatureOf(NamedTool tool) => new ToolStubs().Signature(tool);

    /// <summary>Returns a type that needs no class.</summary>
    public static string PlainTypeOf(ToolSchema schema) => new ToolStubs { _isPlain = true }.TypeOf(schema, "", 0);

    public static string OneLine(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static string Literal(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.True => "True",
            JsonValueKind.False => "False",
            JsonValueKind.Null => "None",
            JsonValueKind.String => Quote(value.GetString()!),
            JsonValueKind.Number => value.GetRawText(),
            JsonValueKind.Array => $"[{string.Join(", ", value.EnumerateArray().Select(Literal))}]",
            _ => "...",
        };

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\").Replace("\"", "\\\"").ReplaceLineEndings("\\n")}\"";

    private static string ClassNameOf(string text)
    {
        IEnumerable<string> words = string.Concat(text.Select(one => char.IsAsciiLetterOrDigit(one) ? one : ' '))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(word => char.ToUpperInvariant(word[0]) + word[1..]);
        string name = string.Concat(words);
        return name.Length > 0 && char.IsAsciiLetter(name[0]) ? name : $"Object{name}";
    }

    /// <summary>Returns what a type does not say about a value.</summary>
    private static string NoteOn(ToolSchema schema)
    {
        ToolSchema resolved = schema.Resolve();
        string text = OneLine(schema.Description.Length > 0 ? schema.Description : resolved.Description);
        return resolved.Text("format") is { Length: > 0 } format ? $"{text} (format: {format})".TrimStart() : text;
    }

    private string Function(NamedTool tool)
    {
        List<string> lines = [.. tool.Tool.Description.Trim().ReplaceLineEndings("\n").Split('\n')];
        if (tool.Tool.RequiresApproval)
            lines.Add("The cell pauses until a person approves the call.");
        lines.AddRange(
            from parameter in tool.Parameters
            let note = NoteOn(parameter.Schema)
            where note.Length > 0
            select $"{parameter.Name}: {note}"
        );
        if (NoteOn(ToolSchema.Of(tool.Tool.ResultSchema)) is { Length: > 0 } result)
            lines.Add($"Returns: {result}");
        string text = string.Join("\n    ", lines).Trim().Replace("\\", "\\\\").Replace("\"\"\"", "'''");
        return text.Length == 0
            ? $"def {Signature(tool)}: ..."
            : $"def {Signature(tool)}:\n    \"\"\"{text}{(text.EndsWith('"') ? " " : "")}\"\"\"";
    }

    private string Signature(NamedTool tool)
    {
        _nodes = 0;
        List<string> parameters = [.. tool.Parameters.Select(Parameter)];
        if (tool.TakesOthers)
            parameters.Add("**others");
        var result = ToolSchema.Of(tool.Tool.ResultSchema);
        return $"{tool.Name}({string.Join(", ", parameters)}) -> {TypeOf(result, $"{tool.Name} result", 0)}";
    }

    private string Parameter(ToolParameter parameter)
    {
        string typed = $"{parameter.Name}: {TypeOf(parameter.Schema, parameter.Name, 0)}";
        return parameter.IsRequired ? typed : $"{typed} = {Literal(parameter.Schema["default"])}";
    }

    /// <param name="name">What to name the class of an object whose schema has no name for it.</param>
    private string TypeOf(ToolSchema given, string name, int depth)
    {
        _nodes++;
        if (depth > MaxDepth || _nodes > MaxNodesPerTool)
            return "Any";
        ToolSchema schema = given.Resolve();
        if (given.Text("$ref").Split('/') is [_, "$defs" or "definitions", var defined])
            name = defined;
        if (schema.Choices is { Length: > 0 } choices)
            return $"Literal[{string.Join(", ", choices.Select(Literal))}]";
        IEnumerable<string> types = schema.Alternatives is { Length: > 0 } alternatives
            ? alternatives.Select(alternative => TypeOf(alternative, name, depth + 1))
            : schema.Types.DefaultIfEmpty(schema.Properties.Length > 0 ? "object" : "").Select(NameOf);
        return string.Join(" | ", types.Distinct());

        string NameOf(string type) =>
            type switch
            {
                "string" => "str",
                "integer" => "int",
                "number" => "float",
                "boolean" => "bool",
                "null" => "None",
                "array" => $"list[{TypeOf(schema.Child(schema["items"]), $"{name} item", depth + 1)}]",
                "object" when _isPlain => "dict",
                "object" when schema.Properties.Length > 0 => ClassOf(schema, name, depth),
                "object" => $"dict[str, {TypeOf(schema.Child(schema["additionalProperties"]), name, depth + 1)}]",
                _ => "Any",
            };
    }

    private string ClassOf(ToolSchema schema, string wanted, int depth)
    {
        string identity = schema["properties"].GetRawText();
        if (_open.TryGetValue(identity, out string? recursive))
            return recursive;
        string stem = ClassNameOf(schema.Text("title") is { Length: > 0 } title ? title : wanted);
        string name = stem;
        for (int number = 2; !_classNames.Add(name); number++)
            name = $"{stem}{number}";
        _open.Add(identity, name);
        string body = string.Concat(schema.Properties.Select(property => Field(property, depth)));
        _open.Remove(identity);
        if (_classesByBody.TryAdd(body, name))
            _classes.Add($"class {name}(TypedDict):{body}");
        else
            _classNames.Remove(name);
        return _classesByBody[body];
    }

    private string Field((string Key, ToolSchema Schema, bool IsRequired) property, int depth)
    {
        string type = TypeOf(property.Schema, property.Key, depth + 1);
        string declared = property.IsRequired ? type : $"NotRequired[{type}]";
        string line = NamedTool.IsIdentifier(property.Key)
            ? $"{property.Key}: {declared}"
            : $"...  # [{Quote(property.Key)}]: {declared}";
        return NoteOn(property.Schema) is { Length: > 0 } note ? $"\n    {line}  # {note}" : $"\n    {line}";
    }
}
