using Iridium.Tests;
using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Tests.Programs;

/// <summary>
/// Every program in tests/fixtures/Programs meets the expectations in its comments, however it is run.
/// </summary>
public sealed class GoldenProgramTests
{
    public static TheoryData<string> Names => [.. GoldenProgram.All.Select(program => program.Name)];

    private static GoldenProgram Find(string name) => GoldenProgram.All.Single(program => program.Name == name);

    [Theory]
    [MemberData(nameof(Names))]
    public void A_golden_program_meets_its_expectations(string name)
    {
        GoldenProgram program = Find(name);
        var machine = new AssemblyMachine(program.Assemble(), program.Limits);
        program.Check(machine, GoldenProgram.Run(Interpreter.Instance, machine, 100_000, program.Replies));
    }

    /// <summary>Pausing and resuming changes nothing, wherever it happens.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void A_golden_program_behaves_the_same_in_the_smallest_slices(string name)
    {
        GoldenProgram program = Find(name);
        var machine = new AssemblyMachine(program.Assemble(), program.Limits);
        program.Check(machine, GoldenProgram.Run(Interpreter.Instance, machine, 1, program.Replies));
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Its_disassembly_assembles_to_the_same_bytes(string name)
    {
        VerifiedImage image = Find(name).Assemble();
        AssemblyResult again = Assembler.Assemble(ImageSource.Of(image));
        Assert.True(again.Succeeded, again.ErrorText());
        Assert.Equal(image.ToBytes(), again.Image);
    }

    [Fact]
    public void Every_fault_has_its_program()
    {
        IEnumerable<string> expected = GoldenProgram.All.SelectMany(program => program.Expectations);
        // The verifier's tests cover invalid images. A single step that takes seconds needs a library, so Palladium's
        // hostile scripts cover it. Only a host ends a program at its fuel limit.
        IEnumerable<Fault> missing = Enum.GetValues<Fault>()
            .Except([Fault.None, Fault.Image, Fault.WorkLimit, Fault.FuelLimit])
            .Where(fault => !expected.Contains($"crash {fault}"));
        Assert.Empty(missing);
    }

    [Fact]
    public void Every_instruction_is_in_some_program()
    {
        var used = new HashSet<byte>();
        foreach (GoldenProgram program in GoldenProgram.All)
            for (int at = 0; at < program.Assemble().Code.Length; at += InstructionSet.WordBytes)
                used.Add(program.Assemble().Code.Span[at]);
        Assert.Empty(
            InstructionSet
                .Table.Where(row => row.Version < 2 && !used.Contains((byte)row.Opcode))
                .Select(row => row.Name)
        );
    }
}
