namespace Iridium.Palladium.Tests.Host;

/// <summary>Scripts that were written for other platforms.</summary>
public sealed class ProgramShapeTests
{
    private static readonly ProgramShape Shape = new()
    {
        Entry = "rule(event, limit=100)",
        Prelude = """
            from host import block
            handlers = {}
            def on(name):
                return lambda function: handlers.setdefault(name, function)
            def handle(name, event):
                return handlers[name](event)
            class Plugin:
                def title(self): return type(self).__name__.lower()
            """,
    };

    private readonly List<string> _blocked = [];

    [Theory]
    [InlineData("if event.total > limit:\n    block(event.customer)\n    return 'too much'\nreturn None", "too much")]
    [InlineData("def rule(event):\n    block(event['customer'])\n    return 'seen'", "seen")]
    [InlineData(
        "@on('order')\ndef check(event):\n    block(event.customer)\n    return 'handled'\n"
            + "def rule(event): return handle('order', event)",
        "handled"
    )]
    [InlineData(
        "class Mine(Plugin):\n    pass\ndef rule(event):\n    block(event.customer)\n    return Mine().title()",
        "mine"
    )]
    public void Scripts_run_as_they_were_written(string source, string expected)
    {
        HostFunctions host = new HostFunctions().Add("block", (string customer) => _blocked.Add(customer));
        PythonScript script = PythonScript.Compile(source, "rule.py", host: host, shape: Shape);
        Assert.Empty(script.Errors);
        Assert.Equal(expected, script.Start().Call<string>("rule", new { Customer = "ada", Total = 500 }));
        Assert.Equal(["ada"], _blocked);
    }

    [Fact]
    public void Errors_have_the_lines_of_the_script()
    {
        PythonScript script = PythonScript.Compile(
            "total = event.total\nreturn total / 0",
            "rule.py",
            shape: new ProgramShape { Entry = "rule(event)" }
        );
        var failed = Assert.Throws<UncaughtException>(() => script.Start().Call("rule", new { Total = 5 }));
        Assert.Contains("rule.py:2", failed.Traceback);
        Assert.Single(PythonScript.Compile("return 1", "rule.py").Errors);
        Assert.Throws<ArgumentException>(() =>
            PythonScript.Compile("return 1", "rule.py", shape: new ProgramShape { Entry = "rule(" })
        );
    }
}
