using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Library.Modules;

/// <summary>The cost of catastrophic patterns is bounded.</summary>
public sealed class RegexLimitTests
{
    [Fact]
    public void An_endless_search_pauses_at_the_end_of_its_slice()
    {
        PythonScript script = PythonScript.Compile("import re\nre.fullmatch(r'(\\w+\\s?)+', 'w' * 60 + '!')\n");
        var machine = new PythonMachine(
            Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!
        );
        for (int slice = 1; slice <= 20; slice++)
            Assert.Equal(Stop.OutOfFuel, Interpreter.Instance.Run(machine, fuel: 100_000, []).Stop);
        Assert.InRange(machine.FuelUsed, 1_900_000, 2_200_000);
    }

    /// <summary>Each attempt runs fewer simple instructions than make a batch.</summary>
    [Theory]
    [InlineData("('(?:' + 'a' * 31 + ')') * 62 + 'b'", 40)]
    [InlineData("'.' * 62 + 'b'", 6)]
    [InlineData("'(?i)' + 'a' * 61 + 'b'", 6)]
    public void A_failed_attempt_pays_for_its_instructions(string pattern, int leastPerAttempt)
    {
        Assert.InRange(FuelOf(20_000) - FuelOf(10_000), 10_000 * leastPerAttempt, long.MaxValue);

        long FuelOf(int length)
        {
            PythonScript script = PythonScript.Compile($"import re\nre.search({pattern}, 'a' * {length})");
            var machine = new PythonMachine(
                Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!
            );
            Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, fuel: 10_000_000, []).Stop);
            return machine.FuelUsed;
        }
    }
}
