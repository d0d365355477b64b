using Iridium.Vm.Execution;

namespace Iridium.Vm.Tests.Programs;

/// <summary>The assembly samples.</summary>
public sealed class SampleTests
{
    public static TheoryData<string> Names =>
        [.. GoldenProgram.Samples.Where(program => program.Expectations.Count > 0).Select(program => program.Name)];

    private static GoldenProgram Find(string name) => GoldenProgram.Samples.Single(program => program.Name == name);

    [Theory]
    [MemberData(nameof(Names))]
    public void A_sample_has_its_expected_output(string name)
    {
        GoldenProgram program = Find(name);
        var machine = new AssemblyMachine(program.Assemble(), program.Limits);
        program.Check(machine, GoldenProgram.Run(Interpreter.Instance, machine, 20_000, program.Replies));
    }

    [Fact]
    public void The_endless_sample_yields_its_thread_after_each_slice()
    {
        var machine = new AssemblyMachine(Find("endless.iasm").Assemble());
        for (int slice = 1; slice <= 100; slice++)
        {
            RunResult result = Interpreter.Instance.Run(machine, 1000, []);
            Assert.Equal(Stop.OutOfFuel, result.Stop);
            // Its body has three instructions.
            Assert.InRange(result.FuelUsed, 1000, 1003);
        }
    }
}
