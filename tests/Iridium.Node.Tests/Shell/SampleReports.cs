using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;

namespace Iridium.Node.Tests.Shell;

/// <summary>Crash reports with every field set.</summary>
internal static class SampleReports
{
    private static readonly Guid RunId = new("00112233-4455-6677-8899-aabbccddeeff");

    internal static readonly CrashReport Crash = new()
    {
        Id = RunId,
        Result = new RunResult(Stop.Crashed, Fault.DivideByZero, 2, 77),
        Address = 72,
        Instruction = "div $0 $1 $2",
        Source = new SourceLine(72, "demo.iasm", 4),
        Registers = [.. Enumerable.Range(-16, 32)],
        FloatRegisters = [.. Enumerable.Range(0, 32).Select(number => number / 4.0)],
        EqualFlag = true,
        Remainder = -1,
        LoopCounter = uint.MaxValue,
        BasePointer = 2,
        StackDepth = 5,
        StackTop = [1, -2, 3],
        HeapBytes = 64,
        FuelUsed = 77,
        Events = [new VmEvent(RunId, DateTimeOffset.UnixEpoch, VmEventKind.Start, 0)],
    };
}
