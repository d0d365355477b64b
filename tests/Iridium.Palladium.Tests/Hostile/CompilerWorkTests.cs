using Iridium.Palladium.Library;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Tests.Hostile;

/// <summary>
/// Sources that once overflowed the compiler's stack, or made it do work that its budget did not count.
/// </summary>
public sealed class CompilerWorkTests
{
    private const int StackBytes = 512 << 10;
    private const string Steps = "800000 steps",
        TooDeep = "too deeply nested",
        TooComplex = "this expression is too large";

    /// <summary>Each source, and a part of one of its errors, or null if it compiles.</summary>
    private static readonly Dictionary<string, (Func<string> Source, string? Error)> Cases = new()
    {
        ["signs at the end of a line"] = (
            () => Repeat("-", 300) + "\n" + Repeat("2**", 20_000) + "2",
            "invalid syntax"
        ),
        ["a clause after an error"] = (
            () => "if a: 1 1\nelif " + Repeat("lambda:", 20_000) + "1: pass",
            "invalid syntax"
        ),
        ["signs around brackets"] = (() => Repeat(Repeat("-", 100) + "(", 120) + "a" + Repeat(")", 120), TooDeep),
        ["negations around brackets"] = (
            () => Repeat(Repeat("not ", 100) + "(", 120) + "a" + Repeat(")", 120),
            TooDeep
        ),
        ["dropped dedents"] = (() => Repeat("a\n @d\n", 20_000), "unexpected indent"),
        ["items of a with"] = (() => "with " + Repeat("a,", 20_000) + "a: pass", TooComplex),
        ["clauses of comprehensions"] = (
            () => Repeat("[", 100) + "a" + Repeat(Repeat(" for a in b", 99) + "]", 100),
            "too "
        ),
        ["operators of each precedence"] = (() => Repeat("a|a^a&a<<a+a*(", 199) + "a" + Repeat(")", 199), "too "),
        ["brackets in blocks"] = (
            () => Blocks("if a:", 98) + Repeat("a or a and not a<a|a^a&a<<a+a*f(", 199) + Repeat(")", 199),
            TooDeep
        ),
        ["nested constant tuples"] = (() => "x = " + Repeat("(", 150) + "1" + Repeat(",)", 150), null),
        ["unclosed character names"] = (() => Repeat("f'\\N{\n", 5000) + "}", "malformed"),
        ["nested = in f-strings"] = (
            () => Repeat("f'{", 100) + $"'{Repeat("a", 100_000)}'" + Repeat("=}'", 100),
            Steps
        ),
        ["private names"] = (() => $"class {Repeat("C", 255)}:\n def f(): [{Names("__a", 45_000)}]", Steps),
        ["names of nested alternatives"] = (
            () => $"match a:\n case {Repeat("(", 190)}[{Names("a", 8000)}]{Repeat("|0)", 190)}: pass",
            Steps
        ),
        ["captures through many frames"] = (
            () => $"def f():\n {Names("a", 4000)} = b\n {Repeat("lambda:", 200)}[{Names("a", 4000)}]",
            Steps
        ),
        [":= through many comprehensions"] = (
            () => $"{Repeat("[", 190)}{Names("a", 5000, ":=1")}]{Repeat(" for _ in b]", 189)}",
            Steps
        ),
        ["returns through many blocks"] = (
            () => $"def f():\n with {Repeat("a,", 99)}a:{Repeat("return;", 1100)}",
            Steps
        ),
        ["a long body in many loops"] = (() => Blocks("for a in b:", 98) + Repeat("a or ", 90_000) + "a", Steps),
        ["members of a repeated import"] = (() => Repeat("import os\n", 4000) + Names("os.a", 4000), Steps),
        ["bases times statements"] = (() => $"class A({Repeat("map,", 8000)}):{Repeat("pass;", 8000)}", Steps),
        ["repeated star imports"] = (() => Repeat("from wide import *\n", 1000), Steps),
        ["suggestions for unreported imports"] = (
            () => "def f(): from wide import " + Names(Repeat("b", 30), 1000),
            Steps
        ),
        ["a cycle of star imports"] = (() => "from ping import *\nf()", null),
        ["a chain of imports"] = (() => "import chain1", null),
    };

    public static TheoryData<string> CaseNames => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(CaseNames))]
    [Trait("Category", "Long")]
    public void A_source_compiles_or_meets_a_limit(string name)
    {
        (Func<string> source, string? error) = Cases[name];
        PythonScript script = null!;
        var thread = new Thread(() => script = PythonScript.Compile(source(), find: Find), StackBytes);
        thread.Start();
        thread.Join();
        if (error is not null)
            Assert.Contains(error, string.Join('\n', script.Errors.Select(one => one.Message)));
        else
        {
            Assert.Empty(script.Errors);
            Assert.Null(Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Error);
        }
    }

    [Fact]
    public void Errors_on_one_line_share_its_text()
    {
        PythonScript script = PythonScript.Compile(Repeat("break;", 100));
        Assert.Same(script.Errors[0].LineText, script.Errors[^1].LineText);
    }

    [Fact]
    public void The_errors_of_all_modules_are_limited() =>
        Assert.Equal(
            1000,
            PythonScript
                .Compile($"import {Names("m", 11)}", find: name => new(Repeat("break;", 100), name + ".py"))
                .Errors.Length
        );

    private static PythonModule? Find(string name) =>
        name switch
        {
            "wide" => new($"{Names(Repeat("a", 10), 1000, separator: "=")} = 1", "wide.py"),
            "ping" => new("from pong import *", "ping.py"),
            "pong" => new("from ping import *", "pong.py"),
            "chain990" => new("", name + ".py"),
            ['c', 'h', 'a', 'i', 'n', .. var number] => new($"import chain{int.Parse(number) + 1}", name + ".py"),
            _ => null,
        };

    private static string Repeat(string part, int count) => string.Concat(Enumerable.Repeat(part, count));

    private static string Names(string prefix, int count, string suffix = "", string separator = ",") =>
        string.Join(separator, Enumerable.Range(0, count).Select(number => prefix + number + suffix));

    /// <summary>Returns nested headers, and the indentation of the innermost block.</summary>
    private static string Blocks(string header, int count) =>
        string.Concat(Enumerable.Range(1, count).Select(depth => $"{header}\n{Repeat(" ", depth)}"));
}
