namespace Iridium.Palladium.Tests.Library.Python;

/// <summary>Each library module that is written in Python has a program here, with what CPython 3.13 prints.</summary>
[Trait("Category", "Core")]
public sealed class PythonModuleTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Library/Python");

    public static TheoryData<string> Modules =>
        new(
            Directory
                .GetFiles(Folder, "*.py")
                .Select(file => Path.GetFileNameWithoutExtension(file)!)
                .Order(StringComparer.Ordinal)
        );

    [Theory]
    [MemberData(nameof(Modules))]
    public void A_module_does_what_it_does_in_CPython(string module)
    {
        string program = File.ReadAllText(Path.Combine(Folder, $"{module}.py"));
        string expected = File.ReadAllText(Path.Combine(Folder, $"{module}.out"));

        Assert.Equal(expected, ScriptRunner.Run(program));
    }
}
