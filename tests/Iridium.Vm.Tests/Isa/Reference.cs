using System.Globalization;
using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Tests.Isa;

/// <summary>Formats the instruction table for docs/reference/assembly.md.</summary>
internal static class Reference
{
    /// <summary>Formats the faults and instructions as Markdown tables.</summary>
    public static string ToMarkdown()
    {
        var text = new StringBuilder("| fault | code | when |\n|---|---|---|\n");
        foreach (Fault fault in Enum.GetValues<Fault>())
        {
            if (fault == Fault.None)
                continue;
            text.Append(CultureInfo.InvariantCulture, $"| `{fault}` | {(int)fault} | {fault.ToText()} |\n");
        }
        for (int version = 0; version <= InstructionSet.ValueVersion; version++)
        {
            text.Append(
                CultureInfo.InvariantCulture,
                $"\nImage version {version}:\n\n| op | name | bytes | effect |\n|---|---|---|---|\n"
            );
            foreach (Instruction row in InstructionSet.Table)
            {
                if (row.Version != version)
                    continue;
                string effect = row.Effect.Replace("|", @"\|");
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"| {(int)row.Opcode} | `{row.Syntax}` | {row.Form.Name} | {effect} |\n"
                );
            }
        }
        return text.ToString();
    }
}
