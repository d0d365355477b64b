using Iridium.Palladium.Tests.Hostile;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>How often the live objects are recounted, and how far a program can exceed its limit in between.</summary>
public sealed class RecountTests
{
    private const int Limit = 4 << 20;

    /// <summary>Each item is charged for a little more than 1,000 bytes.</summary>
    private const string Source = """
        kept, added = [], []
        def keep(target, count):
            for _ in range(count): target.append(bytes(1000))
        def churn(count):
            for _ in range(count): bytes(1000)
        def settle():
            keep(kept, 3500)
            churn(4000)
        def grow(count):
            churn(4000)
            keep(added, count)
        def grow_and_fail(count):
            grow(count)
            raise ValueError
        def fill(): keep(added, 100_000)
        def clear(): added.clear()
        """;

    [Fact]
    public void A_program_near_its_limit_makes_a_whole_limit_of_garbage_between_recounts()
    {
        PythonMachine machine = Begin("settle()\nchurn(40_000)");
        Func<long> recount = machine.Values.Meter.Recount!;
        int recounts = 0;
        machine.Values.Meter.Recount = () =>
        {
            recounts++;
            return recount();
        };

        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, long.MaxValue / 64, []).Stop);

        Assert.InRange(recounts, 5, 14);
    }

    [Fact]
    public void A_restored_program_is_recounted_at_the_same_instructions()
    {
        PythonMachine original = Begin("settle()\nchurn(10_000)");
        PythonMachine restored = Begin("settle()\nchurn(10_000)");
        long most = 0;
        while (Interpreter.Instance.Run(original, 20_000, []).Stop == Stop.OutOfFuel)
        {
            Interpreter.Instance.Run(restored, 20_000, []);
            restored = (PythonMachine)
                Snapshot.Restore(Snapshot.Take(restored), restored.Image, restored.Limits).Machine!;
            Assert.Equal(
                (original.FuelUsed, original.Values.Meter.Used),
                (restored.FuelUsed, restored.Values.Meter.Used)
            );
            most = Math.Max(most, restored.Values.Meter.Used);
        }

        Assert.InRange(most, Limit + 1, 2 * Limit);
    }

    [Theory]
    [InlineData("fill()", 1.1)]
    [InlineData("settle()\nfill()", 2.0)]
    public void A_program_that_fills_its_memory_is_stopped_within_the_stated_factor(string code, double factor)
    {
        PythonMachine machine = Begin(code);

        Assert.Equal(Fault.HeapLimit, Interpreter.Instance.Run(machine, long.MaxValue / 64, []).Fault);

        Assert.InRange(MemoryCounter.Measure(machine.Values), 0.9 * Limit, factor * Limit);
    }

    [Theory, InlineData("grow"), InlineData("grow_and_fail")]
    public void The_call_that_exceeds_the_limit_is_the_one_that_fails(string function)
    {
        PythonProgram program = PythonScript.Compile(Source).Start(new Limits { Memory = Limit });
        program.Call("settle");

        Assert.Equal("Memory", Assert.Throws<LimitException>(() => program.Call(function, 800)).Limit);

        program.Call("clear");
        program.Call("churn", 10_000);
    }

    private static PythonMachine Begin(string code) =>
        new(Scripts.Start($"{Source}\n{code}").Image, new Vm.Isa.Limits { HeapBytes = Limit });
}
