using Iridium.Palladium.Tests.Snapshots;
using Iridium.Vm.Values;
using Xunit.Abstractions;
using static Iridium.Palladium.Tests.Sweep.SweptFunction;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Every native function is charged for what it takes. <c>samples.py</c> says how to cover a new one. To sweep only
/// some, set <c>IRIDIUM_SWEEP</c> to parts of their names, separated by commas. With the arguments <c>sweep 0 1</c>,
/// this assembly runs the full sweep without a margin for noise, which needs a quiet machine.
/// </summary>
public sealed class NativeSweepTests(ITestOutputHelper output)
{
    /// <summary>
    /// How many times its price a call may take in the test. Other processes slow memory-bound work down two to three
    /// times more than the empty loop that calibrates the price. A missing charge grows with the argument, and so
    /// exceeds any margin.
    /// </summary>
    internal const int NoiseMargin = 3;

    [Trait("Category", "Long")]
    [Fact]
    public void Every_native_function_is_covered_and_charged_for_its_memory()
    {
        var sweep = new NativeSweep([8192]);
        IEnumerable<string> functions = Natives().Concat(sweep.Instructions).Select(function => function.Name);
        IEnumerable<string> names = functions.Concat(HostileLoop.All.Select(loop => loop.Name));
        Assert.True(names.Any(IsWanted), "IRIDIUM_SWEEP matches no function, instruction or loop.");

        string[] problems = [.. Sweep(sweep, 0, 1, output.WriteLine)];
        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Every_native_function_is_charged_for_its_time()
    {
        string[] problems = await Task.WhenAll(
            Enumerable
                .Range(0, 2)
                .Select(part => OtherProcess.SweepAsync(output.WriteLine, "sweep", $"{part}", "2", $"{NoiseMargin}"))
        );
        Assert.True(string.Concat(problems).Length == 0, string.Concat(problems));
    }

    internal static void SweepFully(int part, int parts, int margin)
    {
        var times = new TimeRatios(margin);
        var sweep = new NativeSweep([16_384, 1 << 20], times);
        foreach (string problem in Sweep(sweep, part, parts, Console.Error.WriteLine))
            Console.WriteLine(problem);
        HostileLoop[] loops =
        [
            .. HostileLoop.All.Where(loop => IsWanted(loop.Name)).Where((_, index) => index % parts == part),
        ];
        foreach (string problem in Confirm(loops, loop => loop.Check(sweep.NanosecondsPerFuel, times)))
            Console.WriteLine(problem);
        Console.Error.WriteLine($"{loops.Length} loops; {ThreadBackstop.ThreadTime.TotalSeconds:F1} s of CPU in all");
        Console.Error.WriteLine(
            $"The highest times, where {margin} times the price passes:\n  {string.Join("\n  ", times.Worst)}"
        );
    }

    [Theory]
    [InlineData("garbage", "allocates")]
    [InlineData("kept", "keeps")]
    [InlineData("picky", "is not covered")]
    public void The_sweep_finds_a_function_that_does_not_pay(string flaw, string report)
    {
        var native = new NativeFunction(flaw, "text, /", (ref call) =>
        {
            string text = call.String(0);
            if (flaw == "picky")
                return call.Raise(ErrorKind.ValueError, "no sample is right");
            if (flaw == "kept")
                call.Work(text.Length);
            return flaw == "kept" ? text + "!" : (text + text).Length;
        });
        Assert.Contains(report, new NativeSweep([8192]).Check(new SweptFunction(flaw, native, native.Parameters)));
    }

    /// <summary>
    /// Other processes can slow the machine down for seconds, so suspects are checked twice more, after all others.
    /// </summary>
    private static IEnumerable<string> Confirm<T>(T[] suspects, Func<T, string?> check)
    {
        for (int round = 0; round < 2; round++)
            suspects = [.. suspects.Where(suspect => check(suspect) is not null)];
        return suspects.Select(check).OfType<string>();
    }

    private static IEnumerable<string> Sweep(NativeSweep sweep, int part, int parts, Action<string> log)
    {
        SweptFunction[] functions =
        [
            .. Natives()
                .Concat(sweep.Instructions)
                .Where(function => IsWanted(function.Name))
                .Where((_, index) => index % parts == part),
        ];
        foreach (string problem in Confirm(functions, sweep.Check))
            yield return problem;
        log(
            $"{sweep.Calls} calls of {functions.Length} functions in "
                + $"{ThreadBackstop.ThreadTime.TotalSeconds:F1} s of CPU"
        );
    }
}
