using System.Collections.Immutable;
using Iridium.Actors;
using Iridium.Node.Text;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Shell;

/// <summary>Formats the shell's lists as aligned columns.</summary>
internal static class Tables
{
    private const int RegistersPerLine = 4;
    private const int CommandsPerLine = 8;

    /// <summary>Keeps one command with a long syntax from widening the column for all commands.</summary>
    private const int MaxSyntaxWidth = 32;

    public static ImmutableArray<ScreenLine> Commands()
    {
        int width = CommandTable.Entries.Max(entry => entry.Syntax.Length <= MaxSyntaxWidth ? entry.Syntax.Length : 0);
        return [.. CommandTable.Entries.SelectMany(entry => Command(entry, width))];
    }

    public static ImmutableArray<ScreenLine> ToolCommands() =>
        [
            ScreenLine.Of("These are the commands of the command line, with the same arguments:"),
            .. CommandTable
                .ToolCommands.Select(name =>
                    CommandTable.Find(name) is null ? $"!{name}" : $"{CommandTable.ToolPrefix} {name}"
                )
                .Chunk(CommandsPerLine)
                .Select(names => ScreenLine.Of($"  {string.Join(", ", names)}", TextStyle.Heading)),
        ];

    public static ImmutableArray<ScreenLine> Help(CommandEntry entry) =>
        [
            ScreenLine.Of(entry.Syntax, TextStyle.Heading),
            ScreenLine.Of("  " + entry.Summary),
            .. entry.Details.Length == 0 ? [] : entry.Details.Split('\n').Select(line => ScreenLine.Of("  " + line)),
        ];

    public static ImmutableArray<ScreenLine> Members(IEnumerable<ClusterMember> nodes)
    {
        var table = new TextTable("ALIAS", "ADDRESS", "STATUS", "ROLES", "REACHABILITY");
        foreach (ClusterMember node in nodes)
        {
            string reachability = string.Concat(
                node.IsReachable ? "reachable" : "unreachable",
                node.IsSelf ? " (this node)" : "",
                node.IsLeader ? " (leader)" : ""
            );
            table.Add(
                new(TextStyle.Heading, node.Alias ?? "-"),
                new(TextStyle.Plain, node.Address),
                new(node.Status == "Up" ? TextStyle.Good : TextStyle.Warning, node.Status),
                new(TextStyle.Plain, string.Join(',', node.Roles)),
                new(node.IsReachable ? TextStyle.Good : TextStyle.Bad, reachability)
            );
        }
        return table.ToLines();
    }

    public static ImmutableArray<ScreenLine> Registers(VmView.Registers view)
    {
        var lines = new List<ScreenLine>();
        lines.AddRange(RegisterFile(view.Integers, value => value.ToString()));
        lines.Add(ScreenLine.Of("Float registers:"));
        lines.AddRange(RegisterFile(view.Floats, value => value.ToString("R")));
        lines.Add(
            ScreenLine.Of(
                $"pc {view.ProgramCounter}, equal flag {(view.EqualFlag ? "set" : "clear")}, remainder "
                    + $"{view.Remainder}, "
                    + $"loop counter {view.LoopCounter}, stack {view.StackSlots} slots, heap {view.HeapBytes} bytes"
            )
        );
        return [.. lines];
    }

    public static ImmutableArray<ScreenLine> Symbols(ImmutableArray<Symbol> symbols)
    {
        var table = new TextTable("SYMBOL", "KIND", "VALUE") { EndsWithNumber = true };
        foreach (Symbol symbol in symbols)
        {
            string kind = symbol.Kind switch
            {
                SymbolKind.Code => "label",
                SymbolKind.Data => "data",
                _ => "constant",
            };
            table.Add(
                new(TextStyle.Heading, symbol.Name),
                new(TextStyle.Plain, kind),
                new(TextStyle.Plain, symbol.Value.ToString("R"))
            );
        }
        return table.ToLines();
    }

    public static ImmutableArray<ScreenLine> History(IReadOnlyList<string> lines, int first)
    {
        int width = Number(lines.Count - 1).Length;
        return
        [
            .. lines.Select(
                (line, index) =>
                    ScreenLine.Of(
                        new TextSpan(TextStyle.Quiet, Number(index).PadLeft(width) + "  "),
                        new TextSpan(TextStyle.Plain, line)
                    )
            ),
        ];

        string Number(int index) => (first + index).ToString();
    }

    // Syntax that is wider than its column gets its own line.
    private static IEnumerable<ScreenLine> Command(CommandEntry entry, int width)
    {
        bool wide = entry.Syntax.Length > width;
        if (wide)
            yield return ScreenLine.Of("  " + entry.Syntax, TextStyle.Heading);
        yield return ScreenLine.Of(
            new TextSpan(TextStyle.Heading, "  " + (wide ? "" : entry.Syntax).PadRight(width) + "  "),
            new TextSpan(TextStyle.Plain, entry.Summary)
        );
    }

    private static IEnumerable<ScreenLine> RegisterFile<T>(ImmutableArray<T> values, Func<T, string> text)
        where T : struct
    {
        string[] cells = [.. values.Select((value, index) => $"${index}".PadRight(4) + text(value))];
        int width = cells.Max(cell => cell.Length) + 2;
        return cells
            .Chunk(RegistersPerLine)
            .Select(line => ScreenLine.Of("  " + string.Concat(line.Select(cell => cell.PadRight(width))).TrimEnd()));
    }
}
