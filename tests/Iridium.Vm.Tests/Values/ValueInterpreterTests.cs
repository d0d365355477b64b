using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Vm.Tests.Values;

/// <summary>Hand-written programs of value instructions.</summary>
public sealed class ValueInterpreterTests
{
    [Fact]
    public void A_function_calls_itself()
    {
        var image = new ImageBuilder();
        FunctionBuilder main = image.NewFunction();
        FunctionBuilder fib = image.NewFunction();
        image.AddModule(new ModuleCode("__main__", "fib.py", main.Number, null));
        int name = image.Global(0, "fib");

        CodeLabel more = fib.NewLabel();
        fib.Emit(Opcode.Int, 2, d: 2);
        fib.Emit(Opcode.Ltv, 1, 0, 2);
        fib.Emit(Opcode.Jumpf, more, 1);
        fib.Emit(Opcode.Return, 0);
        fib.Mark(more);
        fib.Emit(Opcode.Getglobal, 1, d: name);
        fib.Emit(Opcode.Addiv, 2, 0, 1, -1);
        fib.Emit(Opcode.Callv, 1, 1, 0, -1);
        fib.Emit(Opcode.Getglobal, 2, d: name);
        fib.Emit(Opcode.Addiv, 3, 0, 1, -2);
        fib.Emit(Opcode.Callv, 2, 1, 0, -1);
        fib.Emit(Opcode.Addv, 1, 1, 2);
        fib.Emit(Opcode.Return, 1);
        fib.Finish(Function("fib", registers: 4, "n"));

        main.Emit(Opcode.Function, 0, 255, 255, fib.Number);
        main.Emit(Opcode.Setglobal, 0, d: name);
        main.Emit(Opcode.Int, 1, d: 20);
        main.Emit(Opcode.Callv, 0, 1, 0, -1);
        main.Emit(Opcode.Return, 0);
        main.Finish(Function("<module>", registers: 2));

        PythonMachine machine = Run(image, out _);
        Assert.Equal((Stop.Halted, 6765), (machine.State.Stop, machine.Values.Result.Bits));
    }

    [Fact]
    public void A_loop_prints_until_its_range_ends()
    {
        var image = new ImageBuilder();
        FunctionBuilder main = image.NewFunction();
        image.AddModule(new ModuleCode("__main__", "loop.py", main.Number, null));
        main.Emit(Opcode.Getglobal, 2, d: image.Global(0, "range"));
        main.Emit(Opcode.Int, 3, d: 3);
        main.Emit(Opcode.Callv, 2, 1, 0, -1);
        main.Emit(Opcode.Iter, 0, 2);
        CodeLabel end = main.NewLabel();
        CodeLabel again = main.MarkNew();
        main.Emit(Opcode.Next, end, 1, 0);
        main.Emit(Opcode.Getglobal, 2, d: image.Global(0, "print"));
        main.Emit(Opcode.Const, 3, d: image.Constant("number"));
        main.Emit(Opcode.Move, 4, 1);
        main.Emit(Opcode.Callv, 2, 2, 0, -1);
        main.Emit(Opcode.Jump, again);
        main.Mark(end);
        main.Emit(Opcode.Return, 0);
        main.Finish(Function("<module>", registers: 5));

        Run(image, out string output);
        Assert.Equal("'number' 0\n'number' 1\n'number' 2\n", output);
    }

    [Fact]
    public void An_exception_reaches_the_callers_handler()
    {
        var image = new ImageBuilder();
        FunctionBuilder main = image.NewFunction();
        FunctionBuilder fail = image.NewFunction();
        image.AddModule(new ModuleCode("__main__", "error.py", main.Number, null));
        fail.Emit(Opcode.Getglobal, 0, d: image.Global(0, "ValueError"));
        fail.Emit(Opcode.Const, 1, d: image.Constant("no"));
        fail.Emit(Opcode.Callv, 0, 1, 0, -1);
        fail.Emit(Opcode.Raise, 0, 255);
        fail.Finish(Function("fail", registers: 2));

        CodeLabel handler = main.NewLabel();
        CodeLabel first = main.MarkNew();
        main.Emit(Opcode.Function, 0, 255, 255, fail.Number);
        main.Emit(Opcode.Callv, 0, 0, 0, -1);
        CodeLabel last = main.MarkNew();
        main.Emit(Opcode.Return, 0);
        main.Mark(handler);
        main.Emit(Opcode.Getglobal, 2, d: image.Global(0, "ValueError"));
        main.Emit(Opcode.Matches, 0, 1, 2);
        main.Emit(Opcode.Return, 0);
        main.Guard(first, last, handler, 1);
        main.Finish(Function("<module>", registers: 3));

        PythonMachine machine = Run(image, out _);
        Assert.Equal("True", machine.Values.Result.ToString());
    }

    [Fact]
    public void An_uncaught_exception_ends_the_program()
    {
        var image = new ImageBuilder();
        FunctionBuilder main = image.NewFunction();
        image.AddModule(new ModuleCode("__main__", "error.py", main.Number, null));
        main.Emit(Opcode.Int, 0, d: 1);
        main.Emit(Opcode.Getattr, 0, 0, 0, image.Constant("missing"));
        main.Emit(Opcode.Return, 0);
        main.Finish(Function("<module>", registers: 1));

        PythonMachine machine = Run(image, out _);
        Assert.Equal((Stop.Raised, 1), (machine.State.Stop, machine.State.Code));
        Assert.Equal(
            "AttributeError: ''int' object has no attribute 'missing''",
            machine.Values.Exceptions.Uncaught!.ToString()
        );
        Assert.Equal([new TracebackEntry(0, 1)], machine.Values.Exceptions.Uncaught.Traceback);
    }

    [Theory]
    [InlineData(0, "Instruction 1 of function <module> runs past the end of the function.")]
    [InlineData(ValueForm.NoRegister, "")]
    public void A_function_cannot_end_with_a_reraise_that_may_continue(int register, string error)
    {
        var image = new ImageBuilder();
        FunctionBuilder main = image.NewFunction();
        image.AddModule(new ModuleCode("__main__", "end.py", main.Number, null));
        main.Emit(Opcode.Const, 0, d: image.Constant(Value.None));
        main.Emit(Opcode.Reraise, register);
        main.Finish(Function("<module>", registers: 1));

        Assert.Equal(error, Verifier.Verify(image.ToBytes(), null, TinyLibrary.Instance).ErrorText());
    }

    private static FunctionCode Function(string name, int registers, params string[] parameters) =>
        new()
        {
            Name = name,
            QualifiedName = name,
            Module = 0,
            Registers = registers,
            Parameters = [.. parameters],
            Positional = parameters.Length,
        };

    private static PythonMachine Run(ImageBuilder image, out string output)
    {
        VerificationResult verified = Verifier.Verify(image.ToBytes(), null, TinyLibrary.Instance);
        Assert.True(verified.Accepted, verified.Error?.Message);
        var machine = new PythonMachine(verified.Image);
        var effects = new List<VmEffect>();
        while (!Interpreter.Instance.Run(machine, 10, effects).Ended)
            Assert.InRange(machine.FuelUsed, 0, 1_000_000);
        output = string.Concat(effects.Cast<VmEffect.Print>().Select(print => print.Text));
        return machine;
    }
}
