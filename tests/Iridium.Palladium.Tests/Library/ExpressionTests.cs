using System.Text;

namespace Iridium.Palladium.Tests.Library;

/// <summary>
/// Tables of expressions, each with CPython's result below it. <c>Expressions/generate.py</c> generates the results.
/// </summary>
[Trait("Category", "Core")]
public sealed class ExpressionTests
{
    private const string Show = """
        def show(call):
            try:
                print(repr(call()).replace("\n", "\\n"))
            except Exception as error:
                print(f"{type(error).__name__}: {error}".replace("\n", "\\n"))

        """;

    public static TheoryData<string> Tables =>
        [.. Directory.GetFiles(Folder, "*.txt").Select(file => Path.GetFileNameWithoutExtension(file)).Order()];

    private static string Folder => Path.Combine(AppContext.BaseDirectory, "Library", "Expressions");

    [Theory]
    [MemberData(nameof(Tables))]
    public void An_expression_has_the_same_result_as_in_CPython(string table)
    {
        string[] lines = File.ReadAllLines(Path.Combine(Folder, $"{table}.txt"));
        string[] expressions = [.. lines.Where(line => line.Length > 0 && line[0] is not (' ' or '#'))];
        string[] results = [.. lines.Where(line => line.StartsWith("    ")).Select(line => line[4..])];
        var program = new StringBuilder(Show);
        if (lines[0].StartsWith("# import ", StringComparison.Ordinal))
            program.Append(lines[0][2..]).Append('\n');
        foreach (string expression in expressions)
            program.Append($"show(lambda: ({expression}))\n");
        string[] actual = ScriptRunner.Run(program.ToString()).Split('\n');

        var wrong = new StringBuilder();
        for (int index = 0; index < expressions.Length; index++)
        {
            string result = index < actual.Length ? actual[index] : "(nothing)";
            if (result != results[index])
                wrong.Append($"{expressions[index]}\n  CPython: {results[index]}\n  here:    {result}\n");
        }
        Assert.True(wrong.Length == 0, wrong.ToString());
    }
}
