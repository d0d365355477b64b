using Iridium.Vm.Values;
using Xunit.Abstractions;
using static Iridium.Palladium.Tests.Sweep.SweptFunction;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Whatever a program can keep is charged when it is made. Live objects are counted only once the charges reach the
/// limit, so even a small object without a charge lets a program exceed it. <c>IRIDIUM_SWEEP</c> selects functions and
/// cases as in <see cref="NativeSweepTests"/>.
/// </summary>
public sealed class RetentionSweepTests(ITestOutputHelper output)
{
    [Trait("Category", "Long")]
    [Fact]
    public void Native_functions_are_charged_for_what_they_keep() => SweepNatives(isFull: false);

    [Fact]
    [Trait("Category", "Long")]
    public void Native_functions_are_charged_for_what_they_keep_of_any_sample() => SweepNatives(isFull: true);

    [Trait("Category", "Long")]
    [Fact]
    public void Instructions_are_covered_and_charged_for_what_they_keep() => SweepInstructions(isFull: false);

    [Fact]
    [Trait("Category", "Long")]
    public void Instructions_are_charged_for_what_they_keep_of_any_sample() => SweepInstructions(isFull: true);

    [Fact]
    public void The_sweep_finds_a_few_bytes_that_a_function_stores_without_paying()
    {
        var native = new NativeFunction("leak", "items, /", static (ref call) =>
        {
            call.Object<ListObject>(0).Array[0] = new string('a', 2);
            return Value.None;
        });
        Assert.EndsWith(
            "keeps 36 bytes each time, but is charged 0",
            new RetentionSweep(isFull: false).Check(new SweptFunction("leak", native, native.Parameters))
        );
    }

    private void SweepNatives(bool isFull)
    {
        TimeSpan began = ThreadBackstop.ThreadTime;
        var sweep = new RetentionSweep(isFull);
        Report(sweep, began, [.. Natives().Where(function => IsWanted(function.Name)).Select(sweep.Check)]);
    }

    private void SweepInstructions(bool isFull)
    {
        TimeSpan began = ThreadBackstop.ThreadTime;
        var sweep = new RetentionSweep(isFull);
        RetentionMachine retention = sweep.Retention;
        SweptFunction[] cases =
        [
            .. RetentionScript
                .Cases.Where(one => IsWanted(one.Name))
                .Select(one => OfPython(one.Name, retention.Machine.Values.FindVariable(one.Function))),
        ];
        List<string?> problems = [];
        void Check(string engine) =>
            problems.AddRange(cases.Select(sweep.Check).OfType<string>().Select(problem => $"{engine}: {problem}"));

        Check("interpreted");
        InstructionTrace trace = retention.Trace = new InstructionTrace(isCounted: body =>
            !body.Code.Name.StartsWith("keep_", StringComparison.Ordinal)
        );
        Check("stepped");
        retention.Trace = null;
        trace.Compile();
        Check("compiled");
        problems.AddRange(
            trace.Interpreted.Select(function => $"{function} has lost its compiled code, so the JIT is not covered.")
        );
        problems.AddRange(
            trace
                .Uncovered.Where(IsWanted)
                .Select(operation => $"{operation} is not covered. Add a case to instructions.txt.")
        );
        Report(sweep, began, problems);
    }

    private void Report(RetentionSweep sweep, TimeSpan began, List<string?> problems)
    {
        output.WriteLine(
            $"{sweep.Retention.Checked} workloads in {(ThreadBackstop.ThreadTime - began).TotalSeconds:F1} s of CPU"
        );
        Assert.True(problems.All(problem => problem is null), string.Join('\n', problems.OfType<string>()));
    }
}
