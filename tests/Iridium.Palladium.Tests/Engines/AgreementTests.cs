using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Engines;

/// <summary>
/// Rare states in which compiled code, the interpreter and a restored machine must still pay and stop alike.
/// </summary>
public sealed class AgreementTests
{
    [Theory]
    [InlineData("Box().named")]
    [InlineData("Box().collected")]
    [InlineData("Box")]
    public void A_direct_call_has_the_interpreters_price_for_any_number_of_arguments(string callee)
    {
        IEnumerable<string> calls = Enumerable
            .Range(0, 10)
            .Select(count => $"callee({string.Join(", ", Enumerable.Range(0, count))})");
        string source = $"""
            class Box:
                def named(self, a=0, b=0, c=0, d=0, e=0, f=0, g=0, h=0, i=0): pass
                def collected(self, *rest, **names): pass
                __init__ = named
            callee = {callee}
            {string.Join('\n', calls)}
            """;
        Assert.Equal(Run(Verify(source), 100_000), Run(Verify(source, _ => true), 100_000));
    }

    /// <summary>
    /// A restored frame has its registers on the machine's stack instead, and must count and call alike.
    /// </summary>
    [Fact]
    public void A_generator_runs_on_its_own_registers()
    {
        var limits = Vm.Isa.Limits.Default with { HeapBytes = 200_000 };
        VerifiedImage image = Verify(
            """
            def twice(text, count=2): return text * count
            def texts(start):
                for number in range(start, start + 12):
                    yield twice(str.upper.__call__("a" * 9_000), count=max(1, 2, key=abs)) + twice(f"{number}")
            def outer(): yield from texts(5)
            for text in outer(): print(text[-4:])
            """
        );
        var machine = new PythonMachine(image, limits);
        int inPlace = 0;
        while (!machine.State.Ended)
        {
            PythonMachine restored = (PythonMachine)Snapshot.Restore(Snapshot.Take(machine), image, limits).Machine!;
            Assert.Equal(Interpreter.Step(restored, 1, []), Interpreter.Step(machine, 1, []));
            Assert.Equal(Snapshot.Take(restored), Snapshot.Take(machine));
            Frame frame = machine.Values.Stack.Current;
            if (frame.Generator is null)
                continue;
            Assert.NotNull(frame.InPlace);
            inPlace++;
        }
        Assert.Equal(Stop.Halted, machine.State.Stop);
        Assert.NotEqual(0, inPlace);
    }

    /// <summary>
    /// What a dead register holds depends on the engine, so the analysis must not give up on any code that compiles.
    /// </summary>
    [Theory]
    [InlineData("with open_block():", 18)]
    [InlineData("for _ in ():", 60)]
    public void Deeply_nested_code_has_dead_registers(string block, int levels)
    {
        IEnumerable<string> blocks = Enumerable.Range(1, levels).Select(level => new string(' ', level) + block);
        string body = new string(' ', levels + 1) + string.Concat(Enumerable.Repeat("print([1], [2]); ", 200));
        FunctionBody nested = Verify($"open_block = print\ndef nested():\n{string.Join('\n', blocks)}\n{body}")
            .Values!.Functions.Single(one => one.Code.Name == "nested");
        nested.Prepare();
        Assert.False(nested.IsLive(0, nested.Registers - 1));
    }

    /// <summary>
    /// When the thread's stack is too deep, the interpreter continues a compiled function and cannot enter its code
    /// again.
    /// </summary>
    [Fact]
    public void A_full_native_stack_does_not_move_the_end_of_a_slice()
    {
        string source = $"""
            class Operand:
                def __neg__(self): pass
            def interpreted(operand): compiled(operand)
            def compiled(operand):
                if not operand: {string.Concat(Enumerable.Range(0, 200).Select(number => $"v{number} = "))}0
                -operand
                len(""); len(""); len("")
                interpreted(operand)
            compiled(Operand())
            """;
        (VerifiedImage plain, VerifiedImage hot) = (Verify(source), Verify(source, name => name == "compiled"));
        for (int fuel = 400; fuel < 1200; fuel++)
            Assert.Equal(Run(plain, fuel), Run(hot, fuel));
    }

    /// <summary>
    /// A recount adds what the current instruction has charged, because native code may be holding it.
    /// </summary>
    [Fact]
    public void A_machine_that_is_restored_within_an_instruction_counts_the_same_memory()
    {
        var limits = Vm.Isa.Limits.Default with { HeapBytes = 200_000 };
        VerifiedImage image = Verify("for _ in range(30): str.upper.__call__('a' * 9_000)");
        var machine = new PythonMachine(image, limits);
        int pending = 0;
        while (!machine.State.Ended)
        {
            PythonMachine? restored = machine.Values.Continuation.HasPending
                ? (PythonMachine?)Snapshot.Restore(Snapshot.Take(machine), image, limits).Machine
                : null;
            RunResult expected = Interpreter.Step(machine, 1, []);
            if (restored is null)
                continue;
            pending++;
            Assert.Equal(
                (expected, machine.Values.Meter.Used),
                (Interpreter.Step(restored, 1, []), restored.Values.Meter.Used)
            );
        }
        Assert.InRange(pending, 30, int.MaxValue);
    }

    [Theory]
    [InlineData("len(1)")]
    [InlineData("import sys; sys.exit(ValueError([1]))")]
    public void A_program_that_fails_in_a_call_ends_alike_from_any_snapshot(string source)
    {
        VerifiedImage image = Verify(source);
        (PythonMachine direct, PythonMachine restored) = (new PythonMachine(image), new PythonMachine(image));
        Interpreter.Instance.Run(direct, 100_000, []);
        while (!Interpreter.Instance.Run(restored, 1, []).Ended)
            restored = (PythonMachine)Snapshot.Restore(Snapshot.Take(restored), image).Machine!;
        Assert.Equal(Snapshot.Take(direct), Snapshot.Take(restored));
    }

    private static (RunResult, long Memory) Run(VerifiedImage image, int fuel)
    {
        var machine = new PythonMachine(image);
        return (Interpreter.Instance.Run(machine, fuel, []), machine.Values.Meter.Used);
    }

    private static VerifiedImage Verify(string source, Predicate<string>? isCompiled = null)
    {
        PythonScript script = PythonScript.Compile(source);
        Assert.Empty(script.Errors);
        VerifiedImage image = Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
        foreach (
            FunctionBody body in image.Values!.Functions.Where(body =>
                body.Code.Module == 0 && isCompiled?.Invoke(body.Code.Name) == true
            )
        )
            body.Compile();
        return image;
    }
}
