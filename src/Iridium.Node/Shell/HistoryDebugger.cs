using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Isa;

namespace Iridium.Node.Shell;

/// <summary>What a person types to go through a durable program's past, and what is shown for it.</summary>
internal sealed class HistoryDebugger(string name, ProgramHistory history)
{
    private const int MostSteps = 100_000;
    private const int LinesOfOutput = 20;

    private static readonly ImmutableArray<(string Name, string Use, string Meaning)> Commands =
    [
        ("step", "step [N] [lines]", "run one instruction, or N; or to the next line, or the Nth"),
        ("back", "back [N] [lines]", "the same backwards"),
        ("goto", "goto N", "stand where N instructions have run"),
        ("variables", "variables", "those of the function that runs; in assembly the registers"),
        ("output", "output", $"the last {LinesOfOutput} lines that it had printed"),
        ("help", "help", "these commands; the first letters of one are enough"),
        ("quit", "quit", "back to the shell"),
    ];

    private Machine Machine => history.Run.Machine;

    /// <summary>What is shown first.</summary>
    public string Start() => Invariant(
        $"A copy of {name}, which runs on. Kept is its past from instruction {history.Start} to {history.End}.\n{Place()}");

    /// <returns>Null to end.</returns>
    public string? Perform(string line)
    {
        string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length == 0) return Place();
        string[] meant = [.. Commands.Select(command => command.Name)
            .Where(one => one.StartsWith(words[0], StringComparison.Ordinal))];
        if (meant.Length != 1)
        {
            string? near = Spelling.Nearest(words[0], Commands.Select(command => command.Name));
            return $"`{words[0]}` is not a command; " + (near is null ? "`help` lists them" : $"did you mean {near}?");
        }
        return meant[0] switch
        {
            "step" => Move(words, history.Forward),
            "back" => Move(words, history.Back),
            "goto" => GoTo(words),
            "variables" => Variables(),
            "output" => string.Join('\n', $"{history.Run.Output}".TrimEnd('\n').Split('\n').TakeLast(LinesOfOutput)),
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
            && !(int.TryParse(number[0], CultureInfo.InvariantCulture, out count) && count is > 0 and <= MostSteps)))
            return Invariant(
                $"`{string.Join(' ', number)}` is not a number from 1 to {MostSteps}; `goto` takes longer ways");
        if (move(count, byLine)) return Place();
        return (history.Position <= history.Start ? "Nothing older is kept.\n" : "It came only so far:\n") + Place();
    }

    private string GoTo(string[] words)
    {
        if (words.Length != 2
            || !long.TryParse(words[1], NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out long position))
            return "goto which instruction? `goto 1000`";
        history.GoTo(Math.Min(position, history.End));
        return (position > history.End ? "It had not come further.\n"
            : position < history.Start ? "Nothing older is kept.\n"
            : "") + Place();
    }

    private string Place()
    {
        string at = Invariant($"{history.Position}: ");
        if (Machine.State.Ended) return at + $"the program {Machine.State.ToText()}";
        string waits = history.Run.IsWaiting ? "  (waits for a line)" : "";
        if (Machine.Image.Version != InstructionSet.ValueVersion)
            return at + Disassembler.ToText(Machine.Image, Machine.ProgramCounter) + waits;
        return PythonLocation.Of(Machine) is { } place
            ? at + Invariant($"{place.File}:{place.Line}  {place.Source.Trim()}{waits}")
            : at + "about to begin";
    }

    private string Variables()
    {
        if (Machine.Image.Version != InstructionSet.ValueVersion)
            return CrashReport.RegisterText(Machine.Registers, Machine.FloatRegisters).TrimEnd('\n');
        var text = new StringBuilder();
        foreach ((string variable, string value) in PythonLocation.Variables(Machine))
            text.Append(variable).Append(" = ").Append(value).Append('\n');
        return text.Length == 0 ? "None yet." : text.ToString().TrimEnd('\n');
    }

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
