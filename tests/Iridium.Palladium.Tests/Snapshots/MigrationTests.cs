using System.Text;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Snapshots;

public sealed class MigrationTests(OtherProcess other) : IClassFixture<OtherProcess>
{
    /// <summary>It compiles code, so its snapshots are large, and it takes far longer than all others.</summary>
    private const string SlowProgram = "run_time_code.py";

    /// <summary>The test programs, and the samples that need no host. IRIDIUM_PROGRAMS names another folder.</summary>
    private static readonly string Folder = Environment.GetEnvironmentVariable("IRIDIUM_PROGRAMS")
        ?? Path.Combine(AppContext.BaseDirectory, "Snapshots");

    public static TheoryData<string> Programs =>
        [
            .. from file in Directory.GetFiles(Folder, "*.py", SearchOption.AllDirectories).Order()
            where OutputOf(file) is not null && Path.GetFileName(file) != SlowProgram
            select Path.GetRelativePath(Folder, file),
        ];

    /// <summary>A machine that is never restored gives the expected output and state after each instruction.</summary>
    [Theory]
    [MemberData(nameof(Programs))]
    public void A_program_resumes_in_another_process_after_every_instruction(string name)
    {
        string file = Path.Combine(Folder, name);
        PythonScript script = PythonScript.Compile(File.ReadAllText(file), Path.GetFileName(file));
        Assert.Empty(script.Errors);
        byte[] image = script.Image!;
        var machine = new PythonMachine(Verifier.Verify(image, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!);
        var output = new StringBuilder();
        for (byte[] snapshot = Snapshot.Take(machine); !machine.State.Ended; )
        {
            (string printedThere, byte[] there) = other.Step(image, snapshot);
            (string printed, snapshot) = OtherProcess.Step(machine);
            Assert.Equal(printed, printedThere);
            if (
                !snapshot.AsSpan().SequenceEqual(there)
                && StateOf(machine) != StateOf((PythonMachine)Snapshot.Restore(there, machine.Image).Machine!)
            )
                Assert.Fail($"The states differ at fuel {machine.FuelUsed}, in {machine.Values.Function.Code.Name}.");
            output.Append(printedThere);
        }
        Assert.Equal(OutputOf(file), output.ToString());
    }

    [Fact, Trait("Category", "Long")]
    public void So_does_a_program_that_makes_code_at_run_time() =>
        A_program_resumes_in_another_process_after_every_instruction(Path.Combine("Programs", SlowProgram));

    /// <summary>Strings are compared by identity, because memory is counted that way.</summary>
    private static string StateOf(PythonMachine machine)
    {
        var to = new ByteWriter();
        SnapshotWriter.Write(machine.Values, to);
        return $"{machine.FuelUsed} {Encoding.Latin1.GetString(to.Written)}";
    }

    private static string? OutputOf(string file) =>
        Path.ChangeExtension(file, "out") is var beside && File.Exists(beside) ? File.ReadAllText(beside)
        : File.ReadAllText(file).Split("# prints:") is [_, var comment] ? comment.Replace("\n# ", "\n")[1..]
        : null;
}
