using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Tests.Image;

namespace Iridium.Vm.Tests.Programs;

/// <summary>Sources and snapshots of the golden programs, changed at random. IRIDIUM_FUZZ says how many.</summary>
public sealed class MutationTests
{
    private static readonly int Rounds = int.TryParse(Environment.GetEnvironmentVariable("IRIDIUM_FUZZ"), out int asked)
        ? asked
        : 3_000;

    private readonly Random _random = new(1);

    [Fact]
    public void A_mutated_source_has_errors_or_a_valid_image()
    {
        string[] words = [.. GoldenProgram.All.SelectMany(program => program.Source.Split(' ')).Distinct()];
        for (int round = 0; round < Rounds; round++)
        {
            string source = Any(GoldenProgram.All).Source;
            for (int left = _random.Next(1, 4); left > 0; left--)
            {
                int at = _random.Next(source.Length),
                    end = Math.Min(source.Length, at + _random.Next(8));
                source = source[..at] + (left % 2 == 0 ? $"{(char)_random.Next(256)}" : Any(words)) + source[end..];
            }
            AssemblyResult result = Assembler.Assemble(source);
            Assert.True(result.Succeeded ? Verifier.Verify(result.Image).Accepted : result.ErrorText() != "", source);
        }
    }

    [Fact]
    public void A_mutated_snapshot_with_a_valid_checksum_is_rejected_or_runs()
    {
        AssemblyMachine[] machines =
        [
            .. GoldenProgram.All.Select(program => new AssemblyMachine(program.Assemble(), TestLimits.Tiny)),
        ];
        foreach (AssemblyMachine machine in machines)
            Interpreter.Instance.Run(machine, 8, []);
        for (int round = 0; round < Rounds; round++)
        {
            AssemblyMachine machine = Any(machines);
            byte[] changed = VerifierTests.Mutate(_random, Snapshot.Take(machine));
            BitConverter.TryWriteBytes(changed.AsSpan(^4..), Snapshot.Checksum(changed.AsSpan(..^4)));
            RestoreResult restored = Snapshot.Restore(changed, machine.Image, machine.Limits);
            Assert.NotEmpty(
                restored.Succeeded ? Interpreter.Instance.Run(restored.Machine, 200, []).ToText() : restored.ToText()
            );
        }
    }

    private T Any<T>(IReadOnlyList<T> items) => items[_random.Next(items.Count)];
}
