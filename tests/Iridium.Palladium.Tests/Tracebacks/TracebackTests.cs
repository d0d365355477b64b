using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Tracebacks;

/// <summary>The tracebacks of failed programs.</summary>
[Trait("Category", "Core")]
public sealed class TracebackTests
{
    [Fact]
    public void The_line_the_values_in_it_and_the_callers_are_shown() =>
        AssertTraceback(
            """
            def problems(order):
                return order["country"] in COUNTRIES

            COUNTRIES = {"DE"}
            problems({"customer": "Ada", "lines": list(range(200))})
            """,
            """
            shop.py:2  KeyError: 'country'
            2 |     return order["country"] in COUNTRIES
              |            ^^^^^^^^^^^^^^^^ order = {'customer': 'Ada', 'lines': [...]}
                called by shop.py:5  problems({"customer": "Ada", "lines": list(range(200))})

            """
        );

    [Fact]
    public void Chained_exceptions_are_shown() =>
        AssertTraceback(
            """
            def read(text):
                try:
                    return int(text)
                except ValueError as wrong:
                    raise KeyError(text) from wrong

            try:
                read("1o")
            except KeyError:
                nothing.at_all
            """,
            """
            shop.py:10  NameError: name 'nothing' is not defined
            10 |     nothing.at_all
               |     ^^^^^^^
            while handling shop.py:5  KeyError: '1o'
            5 |         raise KeyError(text) from wrong
              |         ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
                called by shop.py:8  read("1o")
            because of shop.py:3  ValueError: invalid literal for int() with base 10: '1o'
            3 |         return int(text)
              |                ^^^^^^^^^

            """
        );

    [Fact]
    public void A_recursion_is_counted() =>
        AssertTraceback(
            "def down(n):\n    return down(n + 1)\n\ndown(0)\n",
            """
            shop.py:2  RecursionError: maximum recursion depth exceeded
            2 |     return down(n + 1)
              |            ^^^^^^^^^^^ n = 997
                called by shop.py:2  down(n + 1)  (997 times)
                called by shop.py:4  down(0)

            """
        );

    [Theory]
    [InlineData("math.pi", "NameError: name 'math' is not defined. Did you forget to import 'math'?")]
    [InlineData("pritn(1)", "NameError: name 'pritn' is not defined. Did you mean: 'print'?")]
    [InlineData("'a'.uper()", "AttributeError: 'str' object has no attribute 'uper'. Did you mean: 'upper'?")]
    [InlineData("raise ValueError", "ValueError")]
    [InlineData("raise ValueError('x y')", "ValueError: x y")]
    [InlineData("raise ValueError(1, 'x')", "ValueError: (1, 'x')")]
    [InlineData("raise ValueError('\\x1b[31m\\nred')", "ValueError: \\x1b[31m\nred")]
    [InlineData(
        "import json; json.loads('{')",
        "json.decoder.JSONDecodeError: Expecting property name enclosed in double quotes: line 1 column 2 (char 1)"
    )]
    [InlineData(
        "class Odd(Exception):\n    def __str__(self): return self.no\nraise Odd()",
        "shop.Odd: <exception str() failed>"
    )]
    [InlineData("e = ValueError('x'); e.add_note('seen twice'); raise e", "ValueError: x\nseen twice")]
    [InlineData(
        "class A:\n    size = 1\n    def f(self): size\nA().f()",
        "NameError: name 'size' is not defined. Did you mean: 'self.size'?"
    )]
    public void The_text_is_that_of_CPython(string source, string message) =>
        Assert.Equal(message, Fail(source).Message);

    [Fact]
    public void Values_are_shortened_without_running_the_programs_code()
    {
        string traceback = Fail(
            """
            class Cart:
                def __init__(self): self.lines = ["x" * 1000]; self.owner = None
                def __repr__(self): raise SystemExit(3)
                def total(self): return self.lines + self.owner
            Cart().total()
            """
        ).Traceback;
        Assert.Contains("^^^^^^^^^^^^^^^^^^^^^^^ self.lines = ['xxxxxxxxxx", traceback);
        Assert.Contains("...'], self.owner = None\n", traceback);
    }

    [Fact]
    public void A_global_is_not_shown_for_a_local_of_its_name() =>
        Assert.DoesNotContain("n = 0", Fail("n = 0\ndef f(): n += 1\nf()").Traceback);

    [Fact]
    public void A_program_that_waits_shows_its_line_and_its_variables_and_stays_as_it_is()
    {
        byte[] image = PythonScript
            .Compile("total = 5\nmark = object()\ndef ask(who):\n    input()\nask('Ada')", "shop.py")
            .Image!;
        var machine = new PythonMachine(Verifier.Verify(image, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!);
        Interpreter.Instance.Run(machine, 10_000, []);
        byte[] before = Snapshot.Take(machine);

        Assert.StartsWith(
            "shop.py:4  input()\n  who = 'Ada'\n  total = 5\n  mark = ",
            PythonTraceback.StateOf(machine)
        );
        Assert.Equal(before, Snapshot.Take(machine));
    }

    private static void AssertTraceback(string source, string expected) =>
        Assert.Equal(expected.ReplaceLineEndings("\n"), Fail(source).Traceback);

    private static UncaughtException Fail(string source) =>
        Assert.Throws<UncaughtException>(() => PythonScript.Compile(source, "shop.py").Start());
}
