using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Palladium.Tests.Library;

namespace Iridium.Palladium.Tests.Generated;

/// <summary>A program with what CPython printed, as <c>programs.py</c> writes it.</summary>
internal sealed partial record Comparison(string Name, string Source, string Output)
{
    /// <summary>The first lines are enough to identify a large difference.</summary>
    private const int MaximumShown = 5;

    private const int Width = 150;

    public static Comparison Read(string line) =>
        JsonSerializer.Deserialize<Comparison>(line, JsonSerializerOptions.Web)!;

    /// <summary>Returns where the output differs from CPython's, or null.</summary>
    public string? Difference()
    {
        string[] wanted = Addresses().Replace(Output, "0x").Split('\n');
        string[] given = Addresses().Replace(Run(), "0x").Split('\n');
        var text = new StringBuilder();
        int shown = 0;
        for (int line = 0; line < Math.Max(wanted.Length, given.Length) && shown < MaximumShown; line++)
        {
            string left = wanted.ElementAtOrDefault(line) ?? "(the end)";
            string right = given.ElementAtOrDefault(line) ?? "(the end)";
            if (left == right)
                continue;
            shown++;
            int from = Math.Max(0, left.Zip(right).TakeWhile(pair => pair.First == pair.Second).Count() - Width / 3);
            text.Append(
                $"{Name}, line {line + 1} of the output\n  CPython: {Part(left, from)}\n"
                    + $"  here:    {Part(right, from)}\n"
            );
        }
        return shown > 0 ? text.ToString() : null;
    }

    private string Run()
    {
        try
        {
            return ScriptRunner.Run(Source, file: Name);
        }
        catch (InvalidScriptException)
        {
            return "uncaught SyntaxError\n";
        }
    }

    private static string Part(string line, int from) =>
        (from > 0 ? "…" : "") + line[from..Math.Min(line.Length, from + Width)];

    /// <summary>Object addresses differ between runs.</summary>
    [GeneratedRegex("0x[0-9a-f]{6,}")]
    private static partial Regex Addresses();
}
