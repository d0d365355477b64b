using Iridium.Palladium.Tests.Snapshots;
using Iridium.Vm.Values;
using Xunit.Abstractions;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// No mutation of the other tests' programs takes more than it is charged. With the arguments
/// <c>mutate FIRST COUNT</c>, this assembly checks that range of seeds for each program, or for those that
/// <c>IRIDIUM_SWEEP</c> names.
/// </summary>
public sealed class MutationSweepTests(ITestOutputHelper output)
{
    /// <summary>
    /// A table of expressions has about this many times the distinct operations of a golden program, and its mutations
    /// run sooner.
    /// </summary>
    private const int TableWeight = 8;

    [Fact]
    [Trait("Category", "Long")]
    public async Task No_mutation_takes_more_than_it_is_charged()
    {
        string problems = await OtherProcess.SweepAsync(
            output.WriteLine,
            "mutate",
            "0",
            "12",
            $"{NativeSweepTests.NoiseMargin}"
        );
        Assert.True(problems.Length == 0, problems);
    }

    /// <summary>
    /// Each flaw is behind a check of the argument's syntax, which none of the samples in <c>samples.py</c> would pass.
    /// </summary>
    [Theory]
    [InlineData("garbage", "allocates too much")]
    [InlineData("crash", "fails with OverflowException")]
    public void The_sweep_finds_a_flaw_that_needs_a_long_and_valid_argument(string flaw, string report)
    {
        var native = new NativeFunction("flawed", "text, /", (ref call) =>
        {
            string text = call.String(0);
            if (!text.StartsWith("id=", StringComparison.Ordinal) || !text.EndsWith(';'))
                return call.Raise(ErrorKind.ValueError, "not an identifier");
            return flaw == "crash" ? checked((short)text.Length) : (text + text).Length;
        });
        var sweep = new MutationSweep(
            new MutableProgram("flawed.py", "flawed('id=abcdef;')"),
            double.PositiveInfinity,
            native
        );
        Assert.Contains(Enumerable.Range(0, 500).SelectMany(sweep.Check), problem =>
            problem.Contains(report, StringComparison.Ordinal)
        );
    }

    internal static void Sweep(int first, int count, int margin)
    {
        long checks = 0;
        foreach (string file in MutableProgram.Files.Where(file => SweptFunction.IsWanted(Path.GetFileName(file))))
        {
            var program = MutableProgram.Load(file);
            var sweep = new MutationSweep(program, 200 * margin);
            int weight = program.Entries > 1 && count > 1 ? TableWeight : 1;
            for (int seed = first * weight; seed < (first + count) * weight; seed++, checks++)
            {
                using Timer watchdog = StartWatchdog($"{program.Name} does not end with seed {seed}.");
                foreach (string problem in sweep.Check(seed))
                    Console.WriteLine(problem);
            }
        }
        Console.Error.WriteLine($"{checks} mutations in {ThreadBackstop.ThreadTime.TotalSeconds:F1} s of CPU");
    }

    /// <summary>
    /// Ends the process after a minute of CPU time, because an operation that never charges may also never end.
    /// </summary>
    private static Timer StartWatchdog(string message)
    {
        TimeSpan limit = Environment.CpuUsage.TotalTime + TimeSpan.FromMinutes(1);
        return new Timer(Check, null, TimeSpan.FromMinutes(1), TimeSpan.FromSeconds(10));

        void Check(object? state)
        {
            if (Environment.CpuUsage.TotalTime > limit)
                Environment.FailFast(message);
        }
    }
}
