namespace Iridium.Palladium.Tests.Syntax;

/// <summary>
/// <c>errors.txt</c> holds sources with their rendered errors, so that a change to a message shows in its diff.
/// </summary>
[Trait("Category", "Core")]
public sealed class ErrorTests
{
    private const string Between = "\n=====\n";
    private const string Separator = "\n-----\n";

    /// <summary>The file's path in the repository, to regenerate it. Review the diff afterward.</summary>
    private static readonly string? Accept = Environment.GetEnvironmentVariable("IRIDIUM_ACCEPT_ERRORS");

    [Fact]
    public void Error_messages_match_the_golden_file()
    {
        string expected = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Syntax", "errors.txt"));
        IEnumerable<string> cases = expected
            .TrimEnd('\n')
            .Split(Between)
            .Select(pair =>
            {
                string source = pair.Split(Separator)[0];
                return source + Separator + Sources.ErrorsOf(source);
            });
        string actual = string.Join(Between, cases) + "\n";
        if (Accept is not null)
            File.WriteAllText(Accept, actual);
        else
            Assert.Equal(expected, actual);
    }
}
