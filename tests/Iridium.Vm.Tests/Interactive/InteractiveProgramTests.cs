using Iridium.Vm.Assembly;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Interactive;
using Iridium.Vm.Isa;
using Iridium.Vm.Jit;

namespace Iridium.Vm.Tests.Interactive;

/// <summary>The incrementally built program of a prompt.</summary>
public sealed class InteractiveProgramTests
{
    private readonly InteractiveProgram _program = new();
    private readonly List<VmEffect> _effects = [];

    private RunResult Type(string line)
    {
        AppendResult result = _program.Append(line);
        Assert.True(result.Succeeded, string.Concat(result.Diagnostics));
        return result.IsReady
            ? Interpreter.Instance.Run(_program.Machine, 5_000_000, _effects)
            : _program.Machine.State;
    }

    [Fact]
    public void Each_line_runs_at_once_and_the_machine_keeps_its_state()
    {
        Assert.Equal(Stop.RanOff, Type("load $0 #20").Stop);
        Type("inc $0");
        Assert.Equal(21, _program.Machine.Registers[0]);
        Assert.Equal([0, 0, 0, 20, 18, 0, 0, 0], _program.Code.ToArray());
    }

    [Fact]
    public void Labels_are_known_in_later_lines()
    {
        Type("start: inc $0");
        Type("load $1 #3");
        Type("lt $0 $1");
        Type("djmpe @start");
        Assert.Equal(3, _program.Machine.Registers[0]);
        Assert.Equal(new Symbol("start", SymbolKind.Code, 0), Assert.Single(_program.Symbols.Symbols));
    }

    [Fact]
    public void A_label_alone_waits_for_the_next_line()
    {
        Type("there:");
        Type("inc $0");
        Assert.Equal(0, _program.Symbols.Symbols.Single(symbol => symbol.Name == "there").Value);
    }

    [Fact]
    public void Strings_can_be_declared_and_printed()
    {
        Type("hello: .asciiz 'Hello'");
        Type("prts @hello");
        Assert.Equal(new VmEffect.Print("Hello"), Assert.Single(_effects));
    }

    [Fact]
    public void A_crash_does_not_end_the_session()
    {
        Assert.Equal(Fault.DivideByZero, Type("div $0 $1 $2").Fault);
        Assert.Equal(Stop.RanOff, Type("inc $5").Stop);
        Assert.Equal(1, _program.Machine.Registers[5]);
    }

    [Fact]
    public void A_line_with_errors_adds_nothing()
    {
        AppendResult result = _program.Append("inc $0 inc $77");
        Assert.False(result.IsReady);
        Assert.Equal(DiagnosticKind.Operand, Assert.Single(result.Diagnostics).Kind);
        Assert.Equal(0, _program.Code.Length);
    }

    [Fact]
    public void A_whole_source_may_be_loaded_and_loaded_again()
    {
        const string Source = ".data\nt: .asciiz 'x'\n.code\nf: prts @t\nhlt";
        Assert.Equal(Stop.Halted, Type(Source).Stop);
        Assert.Equal(Stop.Halted, Type(Source).Stop);
        Assert.Equal("xx", string.Concat(_effects.Cast<VmEffect.Print>().Select(print => print.Text)));
    }

    [Fact]
    public void Clearing_empties_the_program_and_keeps_the_registers()
    {
        Type("a: load $0 #7");
        Type("push $0");
        _program.Clear();
        Assert.Equal(0, _program.Code.Length);
        Assert.Empty(_program.Symbols.Symbols);
        Assert.Equal(0, _program.Machine.Stack.Length);
        Assert.Equal(7, _program.Machine.Registers[0]);
        _program.ClearRegisters();
        Assert.Equal(0, _program.Machine.Registers[0]);
        Type("inc $0");
        Assert.Equal(1, _program.Machine.Registers[0]);
    }

    [Fact]
    public void The_listing_shows_addresses_and_labels()
    {
        Type("a: load $0 #7");
        Type("inc $0");
        Assert.Equal("a:\n        0  load $0 #7\n        4  inc $0\n", _program.Listing());
    }

    private const string Good = ".data\n.code\ncall @f\nhlt\nf: inc $0\nret";

    [Theory]
    [InlineData("f: call @f\nhlt", Fault.StackOverflow)]
    [InlineData("f: push $0\ngoto @f", Fault.StackOverflow)]
    [InlineData("load $1 #1000000\nf: aloc $1\ngoto @f", Fault.HeapLimit)]
    [InlineData("inc $0\ncall @f\nf: enter #1000\ndiv $0 $1 $2", Fault.DivideByZero)]
    public void A_program_inherits_nothing_from_one_that_crashed(string code, Fault fault)
    {
        Assert.Equal(fault, Type(".data\n.code\n" + code).Fault);
        Assert.Equal(Stop.Halted, Type(Good).Stop);
        Assert.Equal(
            (1, 0, Limits.InitialHeapBytes),
            (_program.Machine.Registers[0], _program.Machine.Stack.Length, _program.Machine.HeapBytes)
        );
    }

    [Fact]
    public void A_full_heap_or_stack_does_not_outlive_the_crash_of_its_line()
    {
        Type("load $1 #16000000");
        Type("aloc $1");
        Assert.Equal(Fault.HeapLimit, Type("aloc $1").Fault);
        Assert.Equal(Stop.RanOff, Type("aloc $1").Stop);
        Type("f: inc $0");
        Assert.Equal(Fault.StackOverflow, Type("call @f").Fault);
        Assert.Equal(Stop.RanOff, Type("push $1").Stop);
        Assert.Equal([16_000_000], _program.Machine.Stack.ToArray());
    }

    [Fact]
    public void Lines_build_on_one_another_even_after_an_error()
    {
        Type("load $1 #8 push $1 setm $1 $1");
        Assert.Equal(Fault.DivideByZero, Type("div $0 $2 $3").Fault);
        Type("loadm $1 $4");
        Assert.Equal(8, _program.Machine.Registers[4]);
    }

    [Fact]
    public void A_reset_leaves_nothing()
    {
        Type("a: load $1 #100 aloc $1 push $1 eq $1 $1 cloop #5");
        _program.Reset();
        AssemblyMachine machine = _program.Machine;
        Assert.Equal(
            (0, 0, 64, false, 0u),
            (machine.Registers[1], machine.Stack.Length, machine.HeapBytes, machine.EqualFlag, machine.LoopCounter)
        );
        Assert.Empty(_program.Symbols.Symbols);
        Assert.Equal("", _program.Listing());
    }

    [Fact]
    public void The_output_limit_applies_to_each_run()
    {
        var program = new InteractiveProgram(Limits.Default with { OutputBytes = 3 });
        foreach (string line in new[] { "t: .asciiz 'abc'\nprts @t", "prts @t", "prts @t" })
        {
            program.Append(line);
            Assert.Equal(Stop.RanOff, Interpreter.Instance.Run(program.Machine, 100, _effects).Stop);
        }
    }

    [Fact]
    public void An_early_jump_reaches_what_is_typed_later()
    {
        Assert.Equal(Fault.JumpTarget, Type("goto #12").Fault);
        Type("inc $0");
        Type("inc $0");
        Type("inc $1");
        Type("f: eq $0 $0");
        Assert.Equal(Stop.OutOfFuel, Type("goto #0").Stop);
        Assert.Equal((2, true), (_program.Machine.Registers[0], _program.Machine.Registers[1] > 100));
    }

    [Fact]
    public void What_runs_is_the_program_as_it_is_now()
    {
        VerifiedImage before = _program.Machine.Image;
        Type("t: .asciiz 'x'\nload $0 #1");
        Assert.Equal(
            (0, 4, 2),
            (before.Code.Length, _program.Machine.Image.Code.Length, _program.Machine.Image.ReadOnlyData.Length)
        );
        var machine = new AssemblyMachine(_program.Machine.Image);
        Type("load $0 #2");
        Interpreter.Instance.Run(machine, 100, []);
        Assert.Equal(1, machine.Registers[0]);
    }

    /// <summary>Hot loops in a growing program: compiled code must never see a partly added line.</summary>
    [Fact]
    public void Lines_run_the_same_when_they_are_compiled()
    {
        var engine = new JitEngine(hotFuel: 1);
        Type("load $9 #50");
        Type("next: addi $0 $0 #3 ldrb $1 $2 #0 dec $9 gt $9 $1 djmpe @next");
        for (int line = 0; line < 300; line++)
        {
            _program.Append($"t{line}: .asciiz 'x'\nload $9 #50\ngoto @next");
            Assert.Equal(Stop.OutOfFuel, engine.Run(_program.Machine, 100, _effects).Stop);
            _program.Append("mov $0 $5");
            Assert.Equal(Stop.RanOff, engine.Run(_program.Machine, 100_000, _effects).Stop);
        }
        Assert.Equal(_program.Machine.Registers[0], _program.Machine.Registers[5]);
    }

    /// <summary>40,000 lines piped into a shell must not copy the program 40,000 times.</summary>
    [Fact]
    public void A_line_costs_the_same_in_a_long_program()
    {
        long CostOf(int lines)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int line = 0; line < lines; line++)
                Type($"l{_program.Code.Length}: .asciiz 'text'\ninc $1");
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
        CostOf(100);
        long early = CostOf(2000);
        CostOf(6000);
        Assert.InRange(CostOf(2000), 0, 2 * early);
    }

    [Fact]
    public void An_endless_line_can_be_abandoned_for_the_next_one()
    {
        _program.Append("again: eq $0 $0 djmpe @again");
        Assert.Equal(Stop.OutOfFuel, Interpreter.Instance.Run(_program.Machine, 1000, _effects).Stop);
        Assert.Equal(Stop.RanOff, Type("inc $0").Stop);
    }
}
