using System.Text;
using Iridium.Vm.Execution;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>Python at an interactive prompt.</summary>
public sealed class InteractiveTests
{
    private readonly InteractivePython _session = new();

    [Fact]
    public void Expressions_show_their_value_and_names_persist()
    {
        Assert.Equal("3\n", Type("1 + 2"));
        Assert.Equal("6\n", Type("_ * 2"));
        Assert.Equal("", Type("None"));
        Assert.Equal("", Type("total = 5"));
        Assert.Equal("'5 pens'\n", Type("f'{total} pens'"));
        Assert.Equal("", Type("def double(n):\n    return 2 * n\n"));
        Assert.Equal("10\n", Type("double(total)"));
        Assert.Equal("0\n1\n", Type("for i in range(2):\n    i\n"));
    }

    [Fact]
    public void Modules_classes_and_closures_persist()
    {
        Type("import math, collections");
        Assert.Equal("2.0\n", Type("math.sqrt(4)"));
        Type("from dataclasses import dataclass\n@dataclass\nclass Point:\n    x: int\n");
        Type(
            "points = [Point(1)]\ncount = collections.Counter('aab')\ndef counter():\n    n = 0\n"
                + "    def step():\n        nonlocal n\n        n += 1\n        return n\n    return step\n"
                + "step = counter()\nstep()"
        );
        Assert.Equal("(2, [Point(x=1)], 2)\n", Type("step(), points, count['a']"));
        Assert.Equal("deque([1])\n", Type("collections.deque([1])"));
        Type("numbers = (n * n for n in range(10))\nnext(numbers)");
        Assert.Equal("[1, 4, 9, 16, 25, 36, 49, 64, 81]\n", Type("list(numbers)"));
    }

    [Fact]
    public void The_session_continues_after_an_error()
    {
        Type("x = 1");
        Assert.Equal("<prompt>:2:5: SyntaxError: invalid syntax", Type("x = = 2").Split('\n')[0]);
        Assert.Equal("<prompt>:2  ZeroDivisionError: division by zero", Type("x / 0").Split('\n')[0]);
        Assert.Equal(
            "<prompt>:3:8: ModuleNotFoundError: No module named 'aiohttp'",
            Type("import aiohttp").Split('\n')[0]
        );
        Assert.Contains("heap limit", Type("kept = []\nwhile True: kept.append([len(kept)])"));
        Assert.Contains("MemoryError", Type("kept = []\nwhile True: kept.append('x' * 100_000)"));
        Assert.Equal("1\n", Type("x"));
        Assert.Contains("NameError: name 'kept' is not defined", Type("kept"));
    }

    [Theory]
    [InlineData("1 + 2", true)]
    [InlineData("x = [", false)]
    [InlineData("x = [\n1]", true)]
    [InlineData("def f():", false)]
    [InlineData("def f():\n    return 1", false)]
    [InlineData("def f():\n    return 1\n", true)]
    [InlineData("if x: print(1)", false)]
    [InlineData("if x: print(1)\n", true)]
    [InlineData("if x:\n    1\nelse:", false)]
    [InlineData("def f():\n    return 1\nf()", true)]
    [InlineData("'''text", false)]
    [InlineData("'text", true)]
    [InlineData("try:\n    1", false)]
    [InlineData("@property", false)]
    [InlineData("match x:", false)]
    [InlineData("x = 1 +\\", false)]
    [InlineData("def f(:", true)]
    [InlineData("if x", true)]
    [InlineData("", true)]
    [InlineData("# a note", true)]
    public void A_prompt_detects_complete_input(string text, bool isWhole) =>
        Assert.Equal(isWhole, InteractivePython.IsCompleteInput(text));

    [Fact]
    public void Names_and_attributes_are_completed()
    {
        Type(
            "import json\norder = {'a': 1}\nclass Cart:\n"
                + "    def __init__(self): self.lines = []; self.owner = 'Ada'\ncart = Cart()"
        );
        Assert.Equal("ord order", string.Join(' ', _session.Complete("ord")));
        Assert.Equal("json.dump json.dumps", string.Join(' ', _session.Complete("json.dum")));
        Assert.Equal("cart.lines cart.owner", string.Join(' ', _session.Complete("cart.")));
        Assert.Equal("cart.lines.append", string.Join(' ', _session.Complete("cart.lines.ap")));
        Assert.Empty(_session.Complete("nothing.at"));
        Assert.Contains(("order", "{'a': 1}"), _session.Variables());
    }

    private string Type(string text)
    {
        var errors = _session.Append(text);
        if (!errors.IsEmpty)
            return string.Join('\n', errors);
        var output = new StringBuilder();
        List<VmEffect> effects = [];
        while (!Interpreter.Instance.Run(_session.Machine, 100_000, effects).Ended) { }
        foreach (VmEffect.Print print in effects.OfType<VmEffect.Print>())
            output.Append(print.Text);
        return output.Append(PythonTraceback.Of(_session.Machine)).ToString();
    }
}
