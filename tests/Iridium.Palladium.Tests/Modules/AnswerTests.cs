using System.Text;
using Iridium.Palladium.Tests.Library;

namespace Iridium.Palladium.Tests.Modules;

/// <summary>
/// Expressions over the modules that are written in C#, each with CPython's result below it. <c>Answers/answers.py</c> generates the results.
/// </summary>
public sealed class AnswerTests
{
    private const string Show = """
        def show(call):
            try:
                print(repr(call()).replace("\n", "\\n"))
            except Exception as error:
                print(f"{type(error).__name__}: {error}".replace("\n", "\\n"))

        """;

    private static string Folder => Path.Combine(AppContext.BaseDirectory, "Modules", "Answers");

    public static TheoryData<string> Tables() =>
        [.. Directory.GetFiles(Folder, "*.txt").Select(file => Path.GetFileNameWithoutExtension(file)!).Order()];

    [Theory]
    [MemberData(nameof(Tables))]
    public void A_module_gives_the_results_of_CPython(string table)
    {
        string[] lines = File.ReadAllLines(Path.Combine(Folder, table + ".txt"));
        string[] expressions = [.. lines.Where(line => line.Length > 0 && line[0] is not (' ' or '#'))];
        string[] results =
            [.. lines.Where(line => line.StartsWith("    ", StringComparison.Ordinal)).Select(line => line[4..])];
        var program = new StringBuilder();
        // The first line says which modules are imported.
        program.Append(lines[0].TrimStart('#', ' ')).Append('\n').Append(Show);
        foreach (string expression in expressions) program.Append("show(lambda: (").Append(expression).Append("))\n");
        string[] given = ScriptRunner.Run(program.ToString()).Split('\n');

        var wrong = new StringBuilder();
        for (int index = 0; index < expressions.Length; index++)
        {
            string result = index < given.Length ? given[index] : "(nothing)";
            if (result != results[index])
                wrong.Append($"{expressions[index]}\n  CPython: {results[index]}\n  here:    {result}\n");
        }
        Assert.True(wrong.Length == 0, wrong.ToString());
    }
}
