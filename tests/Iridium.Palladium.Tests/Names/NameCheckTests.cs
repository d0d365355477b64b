namespace Iridium.Palladium.Tests.Names;

/// <summary>Undefined names are reported at compile time, even in code that may never run.</summary>
public sealed class NameCheckTests
{
    [Theory]
    [InlineData("def f(order): return orderr", "1:22 name 'orderr' is not defined, did you mean order?")]
    [InlineData("math.pi", "1:1 name 'math' is not defined, write `import math` at the top")]
    [InlineData("class A:\n    x = 1\n    def f(self): return x", "3:25 name 'x' is not defined, ")]
    [InlineData("[x for x in range(3) if y]", "1:25 name 'y' is not defined, ")]
    [InlineData("def f():\n    global later\n    later = 1\nprint(later, __name__, __file__)", "")]
    [InlineData("class A:\n    x = 1\n    y = [x, x + 1]", "")]
    [InlineData("from math import *\nprint(pi)", "")]
    [InlineData("try:\n    unicode\nexcept NameError:\n    unicode = str", "")]
    [InlineData("try:\n    import json\nexcept ImportError:\n    json = None\nprint(json)", "")]
    [InlineData("import sys\nif sys.version_info[0] == 2: text = unicode", "")]
    [InlineData("def outer():\n    def inner(): return value\n    value = 1\n    return inner", "")]
    [InlineData(
        "(n := 3)\nprint(n)\nfor i in []: pass\nprint(i)\nwith open as f: pass\nimport os.path as p\nprint(f, p)",
        ""
    )]
    public void Undefined_names_are_reported(string source, string expected)
    {
        PythonScript script = PythonScript.Compile(source);
        Assert.Empty(script.Errors);
        Assert.Equal(
            expected,
            string.Join('\n', script.Warnings.Select(one => $"{one.Line}:{one.Column} {one.Message}, {one.Hint}"))
        );
    }
}
