using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Iridium.Actors;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Node.Shell;

/// <summary>Executes the commands of <c>!debug</c>, which move through a durable program's history.</summary>
internal sealed class HistoryDebugger(string name, IProgramHistory history)
{
    private const int MaxSteps = 100_000;
    private const int OutputLineCount = 20;

    private static readonly ImmutableArray<(string Name, string Use, string Meaning)> Commands =
    [
        ("step", "step [N] [lines]", "move forward by one or N instructions, or by source lines"),
        ("back", "back [N] [lines]", "move backward by one or N instructions, or by source lines"),
        ("goto", "goto N", "move to the position after N instructions"),
        ("variables", "variables", "show the current function's variables, or the registers for assembly"),
        ("output", "output", $"show the last {OutputLineCount} lines of output at this position"),
        ("help", "help", "list these commands; a unique prefix of a command is enough"),
        ("quit", "quit", "return to the shell"),
    ];

    private Machine Machine => history.Machine;

    /// <summary>Returns the introduction and the current position.</summary>
    public string Start() => Invariant(
        $"Debugging a copy of {name}; the program itself keeps running. Its history covers instructions {history.Start} to {history.End}.\n{Location()}");

    /// <returns>The text to show, or <see langword="null"/> to leave the debugger.</returns>
    public string? Execute(string line)
    {
        string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0) return Location();
        string[] matches = [.. Commands.Select(command => command.Name)
            .Where(one => one.StartsWith(words[0], StringComparison.Ordinal))];
        if (matches.Length != 1)
        {
            string? near = Spelling.Nearest(words[0], Commands.Select(command => command.Name));
            return $"`{words[0]}` is not a command; " + (near is null ? "`help` lists them" : $"did you mean {near}?");
        }
        return matches[0] switch
        {
            "step" => Move(words, history.Forward),
            "back" => Move(words, history.Back),
            "goto" => GoTo(words),
            "variables" => Variables(),
            "output" => string.Join('\n', history.Output.TrimEnd('\n').Split('\n').TakeLast(OutputLineCount)),
            "help" => string.Join('\n', Commands.Select(command => $"  {command.Use,-18} {command.Meaning}")),
            _ => null,
        };
    }

    private string Move(string[] words, Func<int, bool, bool> move)
    {
        bool byLine = words.Length > 1 && words[^1].StartsWith("line", StringComparison.Ordinal);
        string[] number = words[1..(byLine ? ^1 : ^0)];
        int count = 1;
        if (number.Length > 1 || (number.Length == 1
            && !(int.TryParse(number[0], CultureInfo.InvariantCulture, out count) && count is > 0 and <= MaxSteps)))
            return Invariant(
                $"`{string.Join(' ', number)}` is not a number from 1 to {MaxSteps}; use `goto` for longer distances");
        if (move(count, byLine)) return Location();
        return (history.Position <= history.Start ? "No earlier history is retained.\n" : "Stopped early:\n") + Location();
    }

    private string GoTo(string[] words)
    {
        if (words.Length != 2
            || !long.TryParse(words[1], NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out long position))
            return "Specify an instruction count, such as `goto 1000`.";
        history.GoTo(Math.Min(position, history.End));
        return (position > history.End ? "This is the end of the history.\n"
            : position < history.Start ? "No earlier history is retained.\n"
            : "") + Location();
    }

    private string Location()
    {
        string at = Invariant($"{history.Position}: ");
        if (Machine.State.Ended) return at + $"the program {Machine.State.ToText()}";
        string waits = Machine.PendingRequest is { Kind: HostRequestKind.Line } ? "  (waiting for input)" : "";
        if (Machine.Image.Version != InstructionSet.ValueVersion)
            return at + Disassembler.ToText(Machine.Image, Machine.ProgramCounter) + waits;
        return PythonLocation.Of(Machine) is { } place
            ? at + Invariant($"{place.File}:{place.Line}  {place.Source.Trim()}{waits}")
            : at + "not started yet";
    }

    private string Variables()
    {
        if (Machine.Image.Version != InstructionSet.ValueVersion)
            return CrashReport.RegisterText(Machine.Registers, Machine.FloatRegisters).TrimEnd('\n');
        var text = new StringBuilder();
        foreach ((string variable, string value) in PythonLocation.Variables(Machine))
            text.Append(variable).Append(" = ").Append(value).Append('\n');
        return text.Length == 0 ? "No variables yet." : text.ToString().TrimEnd('\n');
    }

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
