using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Node.Commands;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Palladium;

namespace Iridium.Node.Tests.Documentation;

/// <summary>
/// Generates the reference sections of the documentation from the tables that the product itself uses.
/// </summary>
internal static partial class References
{
    [GeneratedRegex(
        """^(?<indent> *)(?<header>(?:async def|def|class) (?<name>\w+)(?:.*,\n)*.*):(?: \.\.\.\n|\n *"{3}(?<text>(?s:.*?))"{3}\n(?<fields>(?: +\w+: .+\n)*))""",
        RegexOptions.Multiline
    )]
    private static partial Regex Declaration { get; }

    public static string Module()
    {
        var page = new StringBuilder();
        foreach (
            PythonModule stub in new HostFunctions()
                .GetStubs()
                .Where(stub => stub.File.StartsWith("iridium/", StringComparison.Ordinal))
        )
        {
            string module = Path.GetFileNameWithoutExtension(stub.File) is not "__init__" and var name
                    ? $"{name}."
                    : "",
                owner = "";
            foreach (
                IGrouping<(string Name, int Class), Match> overloads in Declaration
                    .Matches(stub.Text)
                    .GroupBy(one =>
                        (
                            one.Groups["name"].Value,
                            stub.Text.LastIndexOf("\nclass ", one.Index, StringComparison.Ordinal)
                        )
                    )
            )
            {
                GroupCollection last = overloads.Last().Groups;
                Assert.True(last["text"].Success, $"{overloads.Key.Name} has no docstring in {stub.File}.");
                bool isMember = last["indent"].Length > 0;
                if (!isMember)
                    owner = overloads.Key.Name;
                string headers = string.Concat(overloads.Select(overload => $"{overload.Groups["header"]}\n"));
                page.Append(
                    $"### {module}{(isMember ? $"{owner}." : "")}{overloads.Key.Name}\n\n```pyi\n"
                        + $"{headers}{last["fields"]}```\n\n"
                );
                page.Append($"{Regex.Replace(last["text"].Value, "(?m)^ +", "").Trim()}\n\n");
            }
        }
        return page.ToString();
    }

    public static string NodeOptions() =>
        Table(
            ["Option", "Default", "Meaning"],
            SettingAttribute.All.Select(setting =>
                new[]
                {
                    Code(setting.Option + (setting.Letter == default ? "" : $", -{setting.Letter}")),
                    DefaultOf(setting.Key, setting.Default),
                    setting.Meaning,
                }
            )
        );

    public static string Commands() =>
        string.Concat(new IridiumCommand(_ => null).Root.Subcommands.Select(command => Describe(command, "iridium")));

    public static string PbmHelp()
    {
        using var help = new StringWriter();
        Assert.True(
            new IridiumCommand(_ => null).RunAsync(["pbm", "help"], help, TextWriter.Null).IsCompletedSuccessfully
        );
        return $"```text\n{$"{help}".ReplaceLineEndings("\n").TrimEnd()}\n```";
    }

    public static string ShellCommands() =>
        string.Concat(
            CommandTable.Entries.Select(entry =>
                $"### {entry.Name}\n\n```text\n"
                + $"{string.Concat(Tables.Help(entry).Select(line => $"{line.Text}\n"))}```\n\n"
            )
        ) + $"### Commands of the tool\n\n```text\n{string.Join('\n', Tables.ToolCommands())}\n```\n\n";

    /// <summary>Lists each operation once: a singleton's route is that of an instance without the key.</summary>
    public static string Routes(JsonElement document) =>
        Table(
            ["Route", "Role", "Effect"],
            from path in document.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            let operation = method.Value
            where !operation.GetProperty("operationId").ToString().EndsWith("Singleton", StringComparison.Ordinal)
            select new[]
            {
                Code($"{method.Name.ToUpperInvariant()} {path.Name.Replace("/{key}", "[/{key}]")}"),
                operation
                    .GetProperty("description")
                    .ToString()
                    .Replace("Needs the role ", "")
                    .Replace("Needs no token", "no token")
                    .Replace(", not bound to a tenant", "\\*")
                    .TrimEnd('.'),
                operation.GetProperty("summary") + InputsOf(operation, document),
            }
        );

    public static string Configuration() =>
        string.Concat(
            from setting in SettingsReference.All
            let names = setting.OtherNames.Prepend(string.Join('.', setting.Path[2..])).Select(Code)
            group new[]
            {
                string.Join("<br>", names),
                DefaultOf(setting.Key, setting.Default),
                Escape(setting.Meaning),
            } by setting.Path[1] into section
            select $"### iridium.{section.Key}\n\n{Table(["Key", "Default", "Meaning"], section)}\n"
        );

    /// <summary>The default number of threads depends on the machine, and the page must not.</summary>
    private static string DefaultOf(string? key, string value) =>
        key == "iridium.vm.threads" ? "cores - 1"
        : value is "" or "\"\"" ? ""
        : Code(value);

    private static string Describe(Command command, string parent)
    {
        string name = $"{parent} {command.Name}";
        string arguments = string.Concat(
            command.Arguments.Select(argument =>
                argument.Arity switch
                {
                    { MinimumNumberOfValues: 0, MaximumNumberOfValues: > 1 } => $" [{argument.Name}...]",
                    { MaximumNumberOfValues: > 1 } => $" <{argument.Name}>...",
                    { MinimumNumberOfValues: 0 } => $" [{argument.Name}]",
                    _ => $" <{argument.Name}>",
                }
            )
        );
        ILookup<bool, Option> options = command.Options.ToLookup(option =>
            option.Name is "--server" or "--tenant"
            || SettingAttribute.All.Any(setting => setting.Option == option.Name)
        );
        string[][] rows =
        [
            .. command.Arguments.Select(argument => new[] { Code(argument.Name), Escape(argument.Description ?? "") }),
            .. options[false]
                .Select(option =>
                    new[]
                    {
                        Code(option.Name + (option.HelpName is { } value ? $" <{value}>" : "")),
                        Escape(option.Description ?? ""),
                    }
                ),
        ];
        string shared =
            options[true].Count() > 10
                ? "the options of a node"
                : string.Join(", ", options[true].Select(option => Code(option.Name)));
        return $"### {name}\n\n{Escape(command.Description!)}.\n\n"
            + (arguments.Length > 0 ? $"```text\n{name}{arguments}\n```\n\n" : "")
            + (rows.Length > 0 ? $"{Table(["Argument or option", "Meaning"], rows)}\n" : "")
            + (shared.Length > 0 ? $"Common options: {shared}.\n\n" : "")
            // The commands of pbm have a section of their own.
            + string.Concat(
                command.Subcommands.Where(_ => command.Name != "pbm").Select(inner => Describe(inner, name))
            );
    }

    private static string InputsOf(JsonElement operation, JsonElement document)
    {
        IEnumerable<string> NamesIn(string place) =>
            operation
                .GetProperty("parameters")
                .EnumerateArray()
                .Where(parameter => parameter.GetProperty("in").ValueEquals(place))
                .Select(parameter => $"{parameter.GetProperty("name")}")
                .Except(["Iridium-Tenant"]);
        IEnumerable<string> body =
            operation.TryGetProperty("requestBody", out JsonElement request)
            && request.GetProperty("content").TryGetProperty("application/json", out JsonElement json)
            && json.GetProperty("schema").TryGetProperty("$ref", out JsonElement schema)
            && $"{schema}"
                .Split('/')
                .Skip(1)
                .Aggregate(document, (parent, name) => parent.GetProperty(name))
                .TryGetProperty("properties", out JsonElement properties)
                ? properties.EnumerateObject().Select(field => field.Name)
                : [];
        return string.Concat(
            new[]
            {
                (Label: "Query", Names: NamesIn("query")),
                (Label: "Header", Names: NamesIn("header")),
                (Label: "Body", Names: body),
            }
                .Where(inputs => inputs.Names.Any())
                .Select(inputs => $"<br>{inputs.Label}: {string.Join(", ", inputs.Names.Select(Code))}")
        );
    }

    private static string Code(string text) => $"`{text}`";

    /// <summary>Escapes what Markdown would take for a tag or for emphasis, outside code spans.</summary>
    private static string Escape(string text) =>
        Regex.Replace(text, "`[^`]*`|[<*]", match => match.Length == 1 ? $"\\{match}" : match.Value);

    private static string Table(string[] columns, IEnumerable<string[]> rows) =>
        $"| {string.Join(" | ", columns)} |\n|{string.Concat(columns.Select(_ => "---|"))}\n"
        + string.Concat(
            rows.Select(row => $"| {string.Join(" | ", row.Select(cell => cell.Replace("|", "\\|")))} |\n")
        );
}
