using System.Collections.Immutable;
using System.Globalization;
using Iridium.Vm.Assembly;

namespace Iridium.Vm.Execution;

/// <summary>One executed instruction in a trace.</summary>
/// <param name="Changes">The new values of the registers that changed, and of the flag.</param>
internal sealed record TraceEntry(int Address, string Instruction, string Changes)
{
    /// <summary>Formats the entry as one line.</summary>
    public string ToText() =>
        string.Create(CultureInfo.InvariantCulture, $"{Address, 8}  {Instruction, -32}  {Changes}").TrimEnd();
}

/// <summary>
/// An engine that runs one instruction at a time, with breakpoints and a trace of recent instructions. It is slower
/// than other engines but interchangeable with them, so a host can switch to it for one program.
/// </summary>
internal sealed class Debugger : IEngine
{
    private readonly SortedSet<int> _breakpoints = [];
    private readonly Queue<TraceEntry> _trace = new();
    private readonly int _traceLength;
    private Machine? _isAtBreakpoint;

    /// <summary>Creates a debugger.</summary>
    /// <param name="traceLength">The number of instructions to keep in the trace, or 0 for none.</param>
    public Debugger(int traceLength = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(traceLength);
        _traceLength = traceLength;
    }

    /// <summary>The byte addresses of the instructions to stop before.</summary>
    public IReadOnlyCollection<int> Breakpoints => _breakpoints;

    /// <summary>The most recently executed instructions, oldest first.</summary>
    public ImmutableArray<TraceEntry> Trace => [.. _trace];

    /// <summary>Sets a breakpoint.</summary>
    /// <returns>False if no instruction starts at the address or it already has a breakpoint.</returns>
    public bool AddBreakpoint(Machine machine, int address)
    {
        bool isInCode = address >= machine.Image.CodeStart && address < machine.Image.CodeEnd;
        return isInCode && machine.IsInstructionStart(address) && _breakpoints.Add(address);
    }

    /// <summary>Removes a breakpoint.</summary>
    /// <returns>False if the address had no breakpoint.</returns>
    public bool RemoveBreakpoint(int address) => _breakpoints.Remove(address);

    /// <summary>
    /// Runs until a breakpoint, the end of the program, or the exact instruction at which the fuel runs out.
    /// </summary>
    public RunResult Run(Machine machine, long fuel, List<VmEffect> effects)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(fuel, 1);
        long used = 0;
        long output = machine.OutputBytes + machine.Limits.SliceOutputBytes;
        RunResult result = machine.State;
        while (used < fuel && machine.OutputBytes < output)
        {
            if (_breakpoints.Contains(machine.ProgramCounter) && _isAtBreakpoint != machine && !machine.State.Ended)
            {
                _isAtBreakpoint = machine;
                return machine.Last = new RunResult(Stop.Breakpoint, Fault.None, 0, used);
            }
            _isAtBreakpoint = null;
            result = StepOnce(machine, effects);
            used += result.FuelUsed;
            if (result.Stop != Stop.OutOfFuel)
                break;
        }
        return result with { FuelUsed = used };
    }

    /// <summary>Runs one instruction, ignoring breakpoints.</summary>
    public RunResult Step(Machine machine, List<VmEffect> effects)
    {
        _isAtBreakpoint = null;
        return StepOnce(machine, effects);
    }

    /// <summary>Returns a listing that marks the next instruction and the breakpoints.</summary>
    public string Listing(Machine machine, SymbolTable? symbols = null) =>
        Disassembler.Listing(machine.Image, symbols, machine.ProgramCounter, _breakpoints);

    private RunResult StepOnce(Machine machine, List<VmEffect> effects)
    {
        if (_traceLength == 0 || !machine.CanRun)
            return Interpreter.Step(machine, 1, effects);
        int address = machine.ProgramCounter;
        Func<string> describeChanges = machine.WatchRegisters();
        RunResult result = Interpreter.Step(machine, 1, effects);
        if (_trace.Count == _traceLength)
            _trace.Dequeue();
        string changes = describeChanges();
        if (result.Ended)
            changes = $"{changes} {result.ToText()}".TrimStart();
        _trace.Enqueue(new TraceEntry(address, Disassembler.ToText(machine.Image, address), changes));
        return result;
    }
}
