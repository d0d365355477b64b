using Iridium.Vm.Values;
using Xunit.Abstractions;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Every native function is charged for what it takes. <c>samples.py</c> says how to cover a new one. To sweep only some, set
/// <c>IRIDIUM_SWEEP</c> to a part of their names.
/// </summary>
public sealed class NativeSweepTests(ITestOutputHelper output)
{
    [Fact]
    public void Every_native_function_is_covered_and_charged_for_its_memory() => Sweep(new NativeSweep([16_384], isFull: false));

    [Fact]
    [Trait("Category", "Long")]
    public void Every_native_function_is_charged_for_its_time() => Sweep(new NativeSweep([16_384, 1 << 20], isFull: true));

    [Theory]
    [InlineData("garbage", "allocates")]
    [InlineData("kept", "keeps")]
    [InlineData("picky", "is not covered")]
    public void The_sweep_finds_a_function_that_does_not_pay(string flaw, string report)
    {
        var native = new NativeFunction(flaw, "text, /", (ref call) =>
        {
            string text = call.String(0);
            if (flaw == "picky") return call.Raise(ErrorKind.ValueError, "no sample is right");
            if (flaw == "kept") call.Work(text.Length);
            return flaw == "kept" ? text + "!" : (text + text).Length;
        });
        Assert.Contains(report, new NativeSweep([16_384], isFull: false).Check(new SweptFunction(flaw, native, native.Parameters)));
    }

    private void Sweep(NativeSweep sweep)
    {
        string wanted = Environment.GetEnvironmentVariable("IRIDIUM_SWEEP") ?? "";
        SweptFunction[] functions = [.. SweptFunction.Natives().Concat(sweep.Instructions).Where(function => function.Name.Contains(wanted))];
        string[] problems = [.. functions.Select(sweep.Check).OfType<string>()];
        output.WriteLine($"{sweep.Calls} calls of {functions.Length} functions");
        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }
}
