using System.Globalization;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>A C# <c>decimal</c> is a Python <c>Decimal</c>, with all its digits and its scale.</summary>
public sealed class DecimalExchangeTests
{
    private readonly HostFunctions _host = new HostFunctions().Add("tax", (Line line, decimal rate = 0.5m) =>
        line.Price * rate
    );

    private sealed record Line(decimal Price, decimal? Discount = null);

    [Theory]
    [InlineData("1.10")]
    [InlineData("12345678901234567.89")]
    [InlineData("-79228162514264337593543950335")]
    [InlineData("0.0000000000000000000000000001")]
    [InlineData("0.00")]
    public void A_decimal_keeps_its_digits(string text)
    {
        PythonProgram program = PythonScript
            .Compile("def echo(x): return x\ndef show(x): return f'{type(x).__name__} {x:f}'")
            .Start();
        decimal number = decimal.Parse(text, CultureInfo.InvariantCulture);
        Assert.Equal($"Decimal {text}", program.Call<string>("show", number));
        Assert.Equal(text, program.Call<decimal>("echo", number).ToString(CultureInfo.InvariantCulture));
        Assert.Equal(number, program.Call<object>("echo", number));
    }

    [Fact]
    public void Members_keys_and_host_functions_use_Decimal()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                from host import tax
                def triple(line): return {"price": line.price * 3, "discount": line.discount}
                def taxes(line): return repr([tax(line), tax(line, line.discount), tax({"price": 2}, 0.25)])
                def echo(x): return x
                """,
                host: _host
            )
            .Start();
        Assert.Equal(new Line(3.30m, 0.1m), program.Call<Line>("triple", new Line(1.10m, 0.1m)));
        Assert.Equal(
            "[Decimal('0.550'), Decimal('0.110'), Decimal('0.50')]",
            program.Call<string>("taxes", new Line(1.10m, 0.1m))
        );
        var rates = new Dictionary<decimal, decimal[]> { [0.19m] = [12345678901234567.89m] };
        Assert.Equal(rates, program.Call<Dictionary<decimal, decimal[]>>("echo", rates));
        Assert.Contains("discount: Decimal | None", _host.Describe("host"));
        Assert.Contains("rate: Decimal = ...) -> Decimal", _host.Describe("host"));
    }

    [Theory]
    [InlineData("1e40")]
    [InlineData("NaN")]
    [InlineData("-Infinity")]
    public void A_Decimal_that_does_not_fit_is_an_error(string text) =>
        Assert.Throws<InvalidResultException>(() =>
            PythonScript
                .Compile("from decimal import Decimal\ndef make(text): return Decimal(text)")
                .Start()
                .Call<decimal>("make", text)
        );
}
