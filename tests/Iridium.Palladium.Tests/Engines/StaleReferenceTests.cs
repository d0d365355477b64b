using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>
/// An object that a recount does not find must not stay alive, or a program could exceed its memory limit.
/// </summary>
public sealed class StaleReferenceTests
{
    [Theory]
    [InlineData("(lambda *rest: 0)(0, 0, 0, 0, 0, 0, unexpected=item)")]
    [InlineData("print(0, 0, 0, 0, 0, 0, unexpected=item)")]
    [InlineData("(lambda **names: 0).__call__(named=item)")]
    [InlineData("{}.pop(item)")]
    [InlineData("(down := lambda n, kept: down(n - 1, kept) + 0 if n else ord('a'))(20, item)")]
    public void A_call_that_has_ended_keeps_no_argument_alive(string call)
    {
        PythonScript script = PythonScript.Compile(
            $"""
            item = b"x" * 1000
            for _ in range(200): pass
            try: {call}
            except Exception: pass
            del item
            while True: garbage = [0] * 1000
            """
        );
        var limits = Vm.Isa.Limits.Default with { HeapBytes = 200_000 };
        var machine = new PythonMachine(
            Verifier.Verify(script.Image!, limits, StandardLibrary.Instance).Image!,
            limits
        );
        Interpreter.Instance.Run(machine, 100, []);
        WeakReference item = Watch(machine);
        Assert.True(item.IsAlive);
        Assert.Equal(Stop.OutOfFuel, Interpreter.Instance.Run(machine, 100_000, []).Stop);
        GC.Collect();
        Assert.False(item.IsAlive);
        GC.KeepAlive(machine);
    }

    [Fact]
    public void A_large_call_keeps_no_temporary_alive()
    {
        PythonProgram program = PythonScript
            .Compile(
                """
                import json
                texts = [json.dumps([[number] for number in range(50_000)])]
                def peek(): return texts[0]
                def load():
                    global records
                    records = json.loads(texts.pop())
                """
            )
            .Start();
        WeakReference text = Peek(program);
        GC.Collect();
        Assert.True(text.IsAlive);

        program.Call("load");

        GC.Collect();
        Assert.False(text.IsAlive);
        GC.KeepAlive(program);

        [MethodImpl(MethodImplOptions.NoInlining)]
        static WeakReference Peek(PythonProgram program) => new(program.Call<string>("peek"));
    }

    [Fact]
    public void A_class_cache_keeps_nothing_alive_after_a_recount()
    {
        PythonScript script = PythonScript.Compile(
            """
            import dataclasses
            @dataclasses.dataclass
            class Point: x: int
            Point(1) in [Point(2)]
            print(Point.__eq__.__closure__)
            while True: garbage = [0] * 1000
            """
        );
        var limits = Vm.Isa.Limits.Default with { HeapBytes = 2_000_000 };
        var machine = new PythonMachine(
            Verifier.Verify(script.Image!, limits, StandardLibrary.Instance).Image!,
            limits
        );
        List<VmEffect> effects = [];
        Assert.Equal(Stop.OutOfFuel, Interpreter.Instance.Run(machine, 500_000, effects).Stop);
        Assert.Equal("None\n", Assert.IsType<VmEffect.Print>(Assert.Single(effects)).Text);
        Assert.True(machine.Values.FindVariable("Point").Ref is ClassObject { Shortcut: null, LibraryCache: null });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Watch(PythonMachine machine) => new(machine.Values.FindVariable("item").Ref);
}
