using Iridium.Palladium.Upgrades;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Upgrades;

/// <summary>A script is compiled again after its host has changed a function.</summary>
public sealed class MeaningReviewTests
{
    private const string Keywords = "source='a', target='b')";

    private static readonly Delegate Original = (string source, string target, decimal fee = 0, int tries = 1) => { };
    private static readonly Delegate Swapped = (string target, string source, decimal fee = 0, int tries = 1) => { };

    [Theory]
    [InlineData("from host import move\nmove('a', 'b')", "write move(" + Keywords)]
    [InlineData("from host import *\nmove('a', 'b')", "write move(" + Keywords)]
    [InlineData("from shared import move\nmove('a', 'b')", "write move(" + Keywords)]
    [InlineData("def f():\n    import host as h\n    h.move('a', 'b')", "write h.move(" + Keywords)]
    [InlineData("import host\ngo = host.move\ngo('a', 'b')", "write go(" + Keywords)]
    [InlineData("import host, iridium\nx = iridium.call(host.move, 'a', 'b')", "call(host.move, " + Keywords)]
    [InlineData("import host\nhost.move(*'ab')", "Pass its arguments by keyword")]
    [InlineData("import host\nactions = {'m': host.move}", "Use a lambda")]
    public void An_unchanged_call_is_found_however_it_reaches_the_function(string source, string advice) =>
        Assert.Contains(advice, Assert.Single(Review(source, $"# a comment\n{source}", Swapped)));

    [Theory]
    [InlineData("host.move(\n  \"a\",  # from\n  \"b\",\n)", 1)]
    [InlineData("host.move('a', 'b', 5)", 1)]
    [InlineData("host.move('c', 'b')", 1)]
    [InlineData("host.move('b', 'a')", 0)]
    [InlineData("host.move(source='a', target='b')", 0)]
    [InlineData("def move(x, y): host.move(source=x, target=y)\nmove('a', 'b')", 0)]
    public void Only_a_change_of_the_moved_arguments_counts(string edited, int findings) =>
        Assert.Equal(findings, Review("import host\nhost.move('a', 'b')", $"import host\n{edited}", Swapped).Length);

    [Fact]
    public void A_changed_default_or_type_is_found_and_a_former_name_is_not()
    {
        const string Source = "import host\nhost.move('a', 'b', 5)";

        Assert.EndsWith(
            "fee=5, tries=1)",
            Assert.Single(Review(Source, Source, (string source, string target, decimal fee = 0, int tries = 3) => { }))
        );
        Assert.Contains(
            "fee from Decimal to int",
            Assert.Single(Review(Source, Source, (string source, string target, long fee = 0, int tries = 1) => { }))
        );
        Assert.Empty(
            Review(
                Source,
                Source,
                ([FormerName("source")] string payer, string target, decimal fee = 0, int tries = 1) => { }
            )
        );
    }

    private static string[] Review(string before, string after, Delegate today) =>
        [.. new MeaningReview(Compile(before, Original), Compile(after, today)).FindChanges(includesDoubts: true)];

    private static ProgramCode Compile(string source, Delegate move) =>
        PythonScript
            .Compile(
                source,
                "app.py",
                name => name == "shared" ? new PythonModule("from host import move", "shared.py") : null,
                new HostFunctions().Add("move", move)
            )
            .Verified.Values!;
}
