using System.Runtime.CompilerServices;
using Iridium.Palladium;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A node's memory budget holds only if a program keeps no more alive than its estimate says.</summary>
public sealed class MemoryEstimateTests
{
    private const int Large = 3_000_000;

    private readonly RuntimeMachine _program;

    public MemoryEstimateTests()
    {
        const string Source = """
            import sys
            kept = None
            def keep(size):
                global kept
                kept = bytes(size)
            def waste(size): bytes(size)
            sys.setrecursionlimit(100_000)
            def deep(depth): return depth and deep(depth - 1)
            def use(unused):
                global kept
                a = b = c = text = kept = "a" * 3_000_000
                len(text)
            def discard(unused):
                global kept
                a = b = c = d = e = f = g = kept
                kept = None
                bytes(5_000_000)
            """;
        var machine = new PythonMachine(
            PythonScript.Compile(Source).Verified,
            new Vm.Isa.Limits { HeapBytes = 16 << 20 }
        );
        _program = new RuntimeMachine(machine, new RecordedLimits(), tenant: "", module: "", new MachineState());
        Finish();
    }

    [Fact]
    public void Live_objects_that_replace_as_much_garbage_are_noticed()
    {
        Assert.InRange(Call("waste", 3 * Large), 0, Large);
        Assert.InRange(Call("keep", 3 * Large), 3 * Large, 4 * Large);
    }

    [Fact]
    public void A_stack_that_was_deep_counts() => Assert.InRange(Call("deep", 50_000), Large, long.MaxValue);

    [Fact]
    public void Dead_registers_and_caches_keep_nothing_large_alive()
    {
        Call("use", 0);
        WeakReference text = Kept();

        Assert.InRange(Call("discard", 0), 0, Large);

        GC.Collect();
        Assert.False(text.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference Kept() => new(_program.Python.Values.FindVariable("kept").Ref);

    /// <returns>The estimate after the call.</returns>
    private long Call(string function, long argument)
    {
        _program.Python.Begin(_program.Python.Values.FindVariable(function), [(Value)argument]);
        Finish();
        return _program.EstimateLiveBytes();
    }

    private void Finish() => Assert.Equal(Stop.Halted, Interpreter.Instance.Run(_program.Machine, 10_000_000, []).Stop);
}
