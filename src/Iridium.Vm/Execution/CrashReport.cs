using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Iridium.Vm.Assembly;
using Iridium.Vm.Image;

namespace Iridium.Vm.Execution;

/// <summary>
/// Describes how a run ended: the instruction, its location, the registers, and the preceding events.
/// </summary>
internal sealed record CrashReport
{
    /// <summary>The machine's identifier.</summary>
    public required Guid Id { get; init; }

    /// <summary>The result of the last slice.</summary>
    public required RunResult Result { get; init; }

    /// <summary>The byte address of the instruction at which the machine stopped.</summary>
    public required int Address { get; init; }

    /// <summary>The disassembled instruction at <see cref="Address"/>.</summary>
    public required string Instruction { get; init; }

    /// <summary>The instruction's source line, if the host has the source.</summary>
    public SourceLine? Source { get; init; }

    /// <summary>The integer registers.</summary>
    public required ImmutableArray<int> Registers { get; init; }

    /// <summary>The float registers.</summary>
    public required ImmutableArray<double> FloatRegisters { get; init; }

    /// <summary>The result of the last comparison.</summary>
    public required bool EqualFlag { get; init; }

    /// <summary>The remainder of the last division.</summary>
    public required int Remainder { get; init; }

    /// <summary>The counter of CLOOP and LOOP.</summary>
    public required uint LoopCounter { get; init; }

    /// <summary>The stack index at which the current frame starts.</summary>
    public required int BasePointer { get; init; }

    /// <summary>The number of used stack slots.</summary>
    public required int StackDepth { get; init; }

    /// <summary>The top slots of the stack, topmost first.</summary>
    public required ImmutableArray<int> StackTop { get; init; }

    /// <summary>The size of the heap in bytes.</summary>
    public required int HeapBytes { get; init; }

    /// <summary>The total fuel that the machine used.</summary>
    public required long FuelUsed { get; init; }

    /// <summary>The most recent events of the run, oldest first.</summary>
    public required ImmutableArray<VmEvent> Events { get; init; }

    /// <summary>For a language that has exceptions, the traceback in that language's format.</summary>
    public string? Traceback { get; init; }

    /// <summary>Keeps a report short, however deep the stack is.</summary>
    private const int StackSlotsShown = 8;

    /// <summary>Creates a report.</summary>
    /// <param name="machine">A machine that is not running.</param>
    /// <param name="events">The events that the host recorded.</param>
    /// <param name="lines">The source lines from the assembler.</param>
    public static CrashReport Of(Machine machine, IEnumerable<VmEvent> events, IEnumerable<SourceLine>? lines = null)
    {
        int address = machine.ProgramCounter;
        // Another kind of machine has none of these registers, so its report shows those of an unused one.
        AssemblyMachine cpu = machine as AssemblyMachine ?? new(VerifiedImage.FromCode([]), machine.Limits);
        ReadOnlySpan<int> stack = cpu.Stack;
        int[] top = stack[Math.Max(0, stack.Length - StackSlotsShown)..].ToArray();
        Array.Reverse(top);
        return new CrashReport
        {
            Id = machine.Id,
            Result = machine.State,
            Address = address,
            Instruction = Disassembler.ToText(machine.Image, address),
            Source = lines?.Where(line => line.Address == address).Select(line => (SourceLine?)line).FirstOrDefault(),
            Registers = [.. cpu.Registers],
            FloatRegisters = [.. cpu.FloatRegisters],
            EqualFlag = cpu.EqualFlag,
            Remainder = cpu.Remainder,
            LoopCounter = cpu.LoopCounter,
            BasePointer = cpu.BasePointer,
            StackDepth = stack.Length,
            StackTop = [.. top],
            HeapBytes = cpu.HeapBytes,
            FuelUsed = machine.FuelUsed,
            Events = [.. events],
        };
    }

    /// <summary>Formats the report for display.</summary>
    public string ToText()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"The program {Result.ToText()}\n");
        if (Traceback is not null)
            return text.Append(Traceback).ToString();
        text.Append(CultureInfo.InvariantCulture, $"  at {Address}: {Instruction}");
        if (Source is { } source)
            text.Append(CultureInfo.InvariantCulture, $"  ({source.File}:{source.Line})");
        text.Append(
            CultureInfo.InvariantCulture,
            $"\n  after {FuelUsed} instructions, equal flag {(EqualFlag ? "set" : "clear")}"
        );
        text.Append(CultureInfo.InvariantCulture, $", remainder {Remainder}, loop counter {LoopCounter}\n");
        text.Append(
            CultureInfo.InvariantCulture,
            $"  heap {HeapBytes} bytes, stack {StackDepth} slots, frame at {BasePointer}"
        );
        if (!StackTop.IsEmpty)
            text.Append(", top first: ").AppendJoin(' ', StackTop);
        text.Append('\n').Append(RegisterText(Registers.AsSpan(), FloatRegisters.AsSpan()));
        foreach (VmEvent happened in Events)
            text.Append("  ").Append(happened.ToText()).Append('\n');
        return text.ToString();
    }

    /// <summary>Formats the nonzero registers, eight per line, followed by the float registers.</summary>
    public static string RegisterText(ReadOnlySpan<int> registers, ReadOnlySpan<double> floats)
    {
        var shown = new List<string>();
        for (int i = 0; i < registers.Length; i++)
            if (registers[i] != 0)
                shown.Add(string.Create(CultureInfo.InvariantCulture, $"${i}={registers[i]}"));
        for (int i = 0; i < floats.Length; i++)
            if (floats[i] != 0)
                shown.Add(string.Create(CultureInfo.InvariantCulture, $"f${i}={floats[i]:R}"));
        if (shown.Count == 0)
            return "  all registers are 0\n";
        return string.Concat(shown.Chunk(8).Select(line => $"  {string.Join(' ', line)}\n"));
    }
}
