namespace Iridium.Palladium.Tests.Syntax;

/// <summary>Whole programs parse without errors.</summary>
public sealed class SampleTests
{
    public static TheoryData<string> Names =>
        [.. Directory.GetFiles(Sources.SampleFolder, "*.py").Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_sample_has_no_errors(string name)
    {
        string source = File.ReadAllText(Path.Combine(Sources.SampleFolder, name));
        Assert.Empty(PythonScript.Compile(source, name, Sources.AnyModule).Errors);
    }
}
