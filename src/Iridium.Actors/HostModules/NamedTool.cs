using System.Security.Cryptography;
using System.Text;
using Iridium.Palladium;
using Iridium.Palladium.Syntax;

namespace Iridium.Actors.HostModules;

/// <summary>A parameter of a tool.</summary>
/// <param name="Name">Its name in Python.</param>
/// <param name="Key">Its name in JSON.</param>
internal sealed record ToolParameter(string Name, string Key, ToolSchema Schema, bool IsRequired);

/// <summary>A tool as cells see it.</summary>
/// <param name="Id">
/// Identifies it in a call, which can wait for days. It does not depend on other tools unless one has the same name.
/// </param>
/// <param name="Name">An identifier that nothing else in a new notebook has.</param>
internal sealed record NamedTool(string Id, string Name, NotebookTool Tool)
{
    /// <summary>What <c>_notebook.py</c> defines for a cell.</summary>
    private static readonly string[] Provided =
    [
        "_",
        "asyncio",
        "display",
        "json",
        "math",
        "re",
        "search_tools",
        "HostError",
        "HostFailure",
        "HostOutcomeUnknown",
        "HostRejected",
        "HostTimeout",
    ];

    /// <summary>The required parameters come first, as Python needs.</summary>
    public ToolParameter[] Parameters
    {
        get
        {
            var properties = ToolSchema.Of(Tool.ParameterSchema).Properties;
            string[] names = Identifiers([.. properties.Select(property => property.Key)], IsKeyword);
            return
            [
                .. properties
                    .Zip(names, (one, name) => new ToolParameter(name, one.Key, one.Schema, one.IsRequired))
                    .OrderByDescending(parameter => parameter.IsRequired),
            ];
        }
    }

    /// <summary>Whether the tool accepts keywords that its schema does not list.</summary>
    public bool TakesOthers => ToolSchema.Of(Tool.ParameterSchema).TakesOthers;

    /// <summary>
    /// Returns the tool that a call means, or null. A former name counts only if one tool has had it.
    /// </summary>
    public static NamedTool? Find(NamedTool[] tools, string id) =>
        Array.Find(tools, one => one.Id == id)
        ?? (
            Array.FindAll(tools, one => one.Tool.FormerNames.Any(name => IdOf(name) == id)) is [var only] ? only : null
        );

    public static NamedTool[] Of(IReadOnlyList<NotebookTool> tools)
    {
        string[] names = Identifiers([.. tools.Select(tool => tool.Name)], IsReserved);
        Dictionary<string, int> totals = tools.CountBy(tool => tool.Name).ToDictionary();
        Dictionary<string, int> counts = [];
        var named = new NamedTool[tools.Count];
        for (int index = 0; index < named.Length; index++)
        {
            NotebookTool tool = tools[index];
            int count = counts.GetValueOrDefault(tool.Name) + 1;
            counts[tool.Name] = count;
            named[index] = new NamedTool(IdOf(tool, count, totals[tool.Name]), names[index], tool);
        }
        return named;
    }

    public static string IdOf(string uniqueName) => $"1:{uniqueName}";

    public static bool IsIdentifier(string name) => ToIdentifier(name, IsKeyword) == name;

    /// <summary>
    /// A call that was approved for one tool must never reach another of the same name. So the ids of such tools change
    /// when one of them goes, or when they change places, and the call then fails.
    /// </summary>
    private static string IdOf(NotebookTool tool, int position, int total)
    {
        if (total == 1)
            return IdOf(tool.Name);
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{tool.Description}\n{tool.ParameterSchema}"));
        return $"{position}/{total}/{Convert.ToHexStringLower(hash, 0, 8)}:{tool.Name}";
    }

    /// <summary>Gives each name a distinct identifier. Those that are identifiers already keep them.</summary>
    private static string[] Identifiers(string[] names, Func<string, bool> isReserved)
    {
        string[] wanted = Array.ConvertAll(names, name => ToIdentifier(name, isReserved));
        HashSet<string> taken = [];
        foreach (
            int index in Enumerable.Range(0, names.Length).OrderBy(index => wanted[index] != names[index]).ToArray()
        )
        {
            string stem = wanted[index];
            for (int number = 2; !taken.Add(wanted[index]); number++)
                wanted[index] = $"{stem}_{number}";
        }
        return wanted;
    }

    private static string ToIdentifier(string name, Func<string, bool> isReserved)
    {
        // A provider chooses the name, which is repeated in the stubs that a model reads.
        const int MaxLength = 100;
        string identifier = string.Concat(name.Take(MaxLength).Select(letter => IsKept(letter) ? letter : '_'));
        // A class would mangle a name that starts with two underscores.
        if (identifier.StartsWith("__", StringComparison.Ordinal))
            identifier = $"x{identifier}";
        if (identifier.Length == 0 || char.IsAsciiDigit(identifier[0]))
            identifier = $"_{identifier}";
        return isReserved(identifier) ? $"{identifier}_" : identifier;
    }

    /// <summary>Python replaces the letters of other ranges, such as ligatures, by their compatible forms.</summary>
    private static bool IsKept(char letter) =>
        char.IsAsciiLetterOrDigit(letter)
        || (
            char.IsLetter(letter)
            && letter
                is (>= '\u00C0' and < '\u0132')
                    or (>= '\u0390' and < '\u03D0')
                    or (>= '\u0400' and < '\u0530')
                    or (>= '\u3041' and < '\u3097')
                    or (>= '\u30A1' and < '\u30FD')
                    or (>= '\u4E00' and < '\uA000')
                    or (>= '\uAC00' and < '\uD7A4')
        );

    private static bool IsKeyword(string name) => Words.Keyword(name) is not null;

    private static bool IsReserved(string name) =>
        IsKeyword(name) || Provided.Contains(name) || StandardLibrary.Instance.BuiltIns.ContainsKey(name);
}
