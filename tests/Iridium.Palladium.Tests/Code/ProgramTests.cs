using Iridium.Palladium.Tests.Library;

namespace Iridium.Palladium.Tests.Code;

/// <summary>Golden programs for the language, each with CPython 3.13's output.</summary>
[Trait("Category", "Core")]
public sealed class ProgramTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Code", "Programs");

    public static TheoryData<string> Names =>
        [.. Directory.GetFiles(Folder, "*.py").Select(path => Path.GetFileNameWithoutExtension(path))];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_program_prints_what_CPython_prints(string name)
    {
        string source = File.ReadAllText(Path.Combine(Folder, name + ".py"));
        Assert.Equal(File.ReadAllText(Path.Combine(Folder, name + ".out")), ScriptRunner.Run(source));
    }
}
