using Iridium.Palladium.Library;

namespace Iridium.Palladium.Tests.Library;

/// <summary>The expected strings are CPython's.</summary>
public sealed class LiteralsTests
{
    [Theory]
    [InlineData(0.0, "0.0")]
    [InlineData(-0.0, "-0.0")]
    [InlineData(100.0, "100.0")]
    [InlineData(0.1, "0.1")]
    [InlineData(-2.5, "-2.5")]
    [InlineData(1e15, "1000000000000000.0")]
    [InlineData(123456789012345680.0, "1.2345678901234568e+17")]
    [InlineData(1234567890123456.8, "1234567890123456.8")]
    [InlineData(9007199254740993.0, "9007199254740992.0")]
    [InlineData(1e16, "1e+16")]
    [InlineData(1.5e300, "1.5e+300")]
    [InlineData(0.0001, "0.0001")]
    [InlineData(0.00012345, "0.00012345")]
    [InlineData(0.00001, "1e-05")]
    [InlineData(5e-324, "5e-324")]
    [InlineData(double.NaN, "nan")]
    [InlineData(double.NegativeInfinity, "-inf")]
    public void A_float_is_written_as_Python_writes_it(double number, string text) =>
        Assert.Equal(text, Literals.Of(number));

    [Theory]
    [InlineData("it's", "\"it's\"")]
    [InlineData("it's \"so\"", "'it\\'s \"so\"'")]
    [InlineData("a\\b\n\t\0\u00a0é€😀\u2028", "'a\\\\b\\n\\t\\x00\\xa0é€😀\\u2028'")]
    public void A_string_is_written_with_its_quotes(string text, string literal) =>
        Assert.Equal(literal, Literals.Of(text));

    [Fact]
    public void Bytes_are_written_with_their_escapes() =>
        Assert.Equal("b'\\x00a\\'\"\\xff'", Literals.Of([0, (byte)'a', (byte)'\'', (byte)'"', 255]));
}
