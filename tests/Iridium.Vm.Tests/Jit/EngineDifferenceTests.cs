using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;
using Iridium.Vm.Tests.Image;
using Iridium.Vm.Tests.Programs;

namespace Iridium.Vm.Tests.Jit;

/// <summary>
/// The interpreter is the reference implementation, and compiled code must match it exactly, however the run is sliced.
/// IRIDIUM_DIFFERENCES raises the number of programs, and IRIDIUM_SEED repeats one or sets the first.
/// </summary>
public sealed class EngineDifferenceTests
{
    private static int Asked(string variable, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), out int asked) ? asked : otherwise;

    [Fact]
    [Trait("Category", "Long")]
    public void Generated_programs_run_the_same_on_both_engines()
    {
        int first = Asked("IRIDIUM_SEED", 0);
        Compare(first, Asked("IRIDIUM_DIFFERENCES", first == 0 ? 200 : 1));
    }

    [Fact, Trait("Category", "Long")]
    public void Many_more_generated_programs_do() => Compare(first: 200, count: 1_800);

    private static void Compare(int first, int count)
    {
        for (int seed = first; seed < first + count; seed++)
        {
            var random = new Random(seed);
            string source = ProgramGenerator.Write(random, large: seed % 20 == 0);
            AssemblyResult assembled = Assembler.Assemble(source);
            Assert.True(assembled.Succeeded, assembled.ErrorText());
            VerificationResult verification = Verifier.Verify(assembled.Image);
            Assert.True(verification.Accepted, verification.Error?.Message);
            Limits limits = random.Next(4) == 0 ? TestLimits.Tiny : Limits.Default;
            string? difference = EngineDifference.Of(verification.Image, limits, random);
            Assert.True(
                difference is null,
                $"IRIDIUM_SEED={seed}: {difference}\n{Disassembler.Listing(verification.Image)}"
            );
        }
    }

    [Fact]
    public void Random_images_run_the_same_on_both_engines()
    {
        int rounds = Asked("IRIDIUM_DIFFERENCES", 3_000);
        byte[][] seeds = [.. GoldenProgram.All.Select(program => program.Assemble().ToBytes())];
        for (int round = 0; round < rounds; round++)
        {
            var random = new Random(round);
            byte[] image =
                round % 2 == 0
                    ? VerifierTests.Noise(random)
                    : VerifierTests.Mutate(random, seeds[random.Next(seeds.Length)]);
            if (Verifier.Verify(image) is not { Accepted: true, Image: var verified })
                continue;
            string? difference = EngineDifference.Of(verified, TestLimits.Tiny, random, slices: 12);
            Assert.True(difference is null, $"round {round}: {difference}\n{Disassembler.Listing(verified)}");
        }
    }

    public static TheoryData<string> Names => [.. GoldenProgram.All.Select(program => program.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public void Golden_programs_meet_their_expectations_when_compiled(string name)
    {
        GoldenProgram program = GoldenProgram.All.Single(candidate => candidate.Name == name);
        VerifiedImage image = program.Assemble();
        JitEngine.CompileAll(image);
        var machine = new AssemblyMachine(image, program.Limits);
        program.Check(machine, GoldenProgram.Run(new JitEngine(), machine, 1000, program.Replies));
    }
}
