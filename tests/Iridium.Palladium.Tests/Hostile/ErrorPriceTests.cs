namespace Iridium.Palladium.Tests.Hostile;

/// <summary>An error that travels as a .NET exception costs at least 300 fuel, and common errors must not.</summary>
public sealed class ErrorPriceTests
{
    [Theory]
    [InlineData("'%d' % text", "TypeError")]
    [InlineData("'%f' % text", "TypeError")]
    [InlineData("'%s %s' % text", "TypeError")]
    [InlineData("'done' % text", "TypeError")]
    [InlineData("'%(name)s' % {}", "KeyError")]
    [InlineData("'%y' % text", "ValueError")]
    [InlineData("b'%d' % text", "TypeError")]
    [InlineData("base64.b64decode(text)", "ValueError")]
    [InlineData("base64.b32decode(text)", "ValueError")]
    [InlineData("base64.b16decode(text)", "ValueError")]
    public void A_common_error_is_raised_without_a_dotnet_exception(string expression, string error)
    {
        long FuelFor(int times) =>
            Scripts.FuelOf(
                $"""
                import base64
                text = 'abc'
                for _ in range({times}):
                    try: {expression}
                    except {error}: continue
                    assert False
                """
            );

        Assert.InRange(FuelFor(2) - FuelFor(1), 1, 150);
    }

    [Theory, InlineData("a == b"), InlineData("a < b"), InlineData("hash(a)")]
    public void An_error_at_the_deepest_nesting_pays_for_the_frames_that_it_unwinds(string expression)
    {
        long FuelFor(int times) =>
            Scripts.FuelOf(
                $"""
                a, b = (1,), (2,)
                for _ in range(1000): a, b = (a,), (b,)
                for _ in range({times}):
                    try: {expression}
                    except RecursionError: continue
                    assert False
                """
            );

        Assert.InRange(FuelFor(2) - FuelFor(1), 1500, 5000);
    }
}
