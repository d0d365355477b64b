using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// Numbers, dates and random draws cost what their work does, also when they end in an error. No test here measures
/// time.
/// </summary>
public sealed class NumberPriceTests
{
    private const string Longest = "n = 1 << 2**25 - 9; m = -n";
    private const string Dates = "from datetime import *\ns = 'é' * 1000; zone = timezone(timedelta(0), s)";
    private const string Decimals = "from decimal import *\ngetcontext().prec = 10**5; d = Decimal('7' * 4000 + '.5')";

    /// <summary>A generator whose next 624 words have all bits set.</summary>
    private const string Rejecting =
        "import random\nn = 1 << 959; random.setstate((3, (0x12DD9BB3,) * 624 + (0,), None))";

    [Theory]
    [InlineData("", "(-2) ** 2**20", 1000)]
    [InlineData(Longest, "n / n", 30_000)]
    [InlineData(Longest, "1000000 * m", 30_000)]
    [InlineData("import decimal, math\na = ['x'] * 10**4 + [decimal.Decimal(1)]", "math.dist(a, a)", 10_000)]
    [InlineData(Rejecting, "random.randrange(n)", 300)]
    [InlineData(Dates, "repr(zone)", 250)]
    [InlineData(Dates, "date.fromisoformat(s)", 250)]
    [InlineData(Dates + "; d = datetime(1, 1, 1, tzinfo=timezone(timedelta(0), s * 100))", "d.strftime('%^Z')", 25_000)]
    [InlineData(Dates + "; d = datetime(1, 1, 1, tzinfo=zone); f = '%z' * 1000", "d.strftime(f)", 8000)]
    public void Long_work_costs_fuel(string before, string work, int least) =>
        Assert.InRange(Run(before, work).FuelUsed - Run(before, "pass").FuelUsed, least, long.MaxValue);

    [Theory]
    [InlineData("d.to_integral()", 1600)]
    [InlineData("round(d, 0)", 1600)]
    [InlineData("divmod(d, 3)", 3200)]
    public void A_long_coefficient_takes_memory(string work, int least) =>
        Assert.InRange(
            Run(Decimals, work).Values!.Meter.Used - Run(Decimals, "pass").Values!.Meter.Used,
            least,
            long.MaxValue
        );

    [Fact]
    public void A_power_of_two_costs_linear_fuel() => Assert.InRange(Run("n = 10**6", "2 ** n").FuelUsed, 0, 10_000);

    [Theory]
    [InlineData("assert [(-2) ** 65, (-4) ** 40, 8 ** 30] == [-(1 << 65), 1 << 80, 1 << 90]")]
    [InlineData(
        "import random\nrandom.seed(1)\ntry: random.getrandbits(2**25 + 1)\nexcept MemoryError: pass\n"
            + "else: assert False"
    )]
    [InlineData(
        "import decimal\ntry: decimal.DecimalTuple.sign.__get__(())\nexcept TypeError: pass\nelse: assert False"
    )]
    [InlineData(
        "import time\ntry: time.struct_time.tm_isdst.__get__((1,))\nexcept TypeError: pass\nelse: assert False"
    )]
    [InlineData("assert float.fromhex('0x1.1p-2147483648') == 0")]
    [InlineData(
        """
            from decimal import *
            setcontext(Context(Emax=MAX_EMAX, traps=[]))
            assert Decimal(1).scaleb(10**18 - 9) ** 10 > 1
            """
    )]
    public void Extreme_arguments_have_defined_results(string source) => PythonScript.Compile(source).Start();

    private static PythonMachine Run(string before, string work)
    {
        string source = $"{before}\ntry: {work}\nexcept (MemoryError, TypeError, ValueError): pass";
        var machine = new PythonMachine(
            Verifier.Verify(PythonScript.Compile(source).Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!
        );
        Assert.Equal(Stop.Halted, Interpreter.Instance.Run(machine, 10_000_000, []).Stop);
        return machine;
    }
}
