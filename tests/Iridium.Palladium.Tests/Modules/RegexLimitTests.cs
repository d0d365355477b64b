using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Tests.Modules;

/// <summary>The cost of catastrophic patterns is bounded.</summary>
public sealed class RegexLimitTests
{
    [Fact]
    public void An_endless_search_pauses_at_the_end_of_its_slice()
    {
        PythonScript script = PythonScript.Compile("import re\nre.fullmatch(r'(\\w+\\s?)+', 'w' * 60 + '!')\n");
        var machine = new Machine(Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!);
        for (int slice = 1; slice <= 20; slice++)
            Assert.Equal(Stop.OutOfFuel, Interpreter.Instance.Run(machine, fuel: 100_000, []).Stop);
        Assert.InRange(machine.FuelUsed, 1_900_000, 2_200_000);
    }
}
