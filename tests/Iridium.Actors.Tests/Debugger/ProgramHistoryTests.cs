using Iridium.Actors.Tests.Runtime;
using Iridium.Palladium.Tracebacks;
using Iridium.Runtime.Debugger;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Iridium.Vm.Values;

namespace Iridium.Actors.Tests.Debugger;

/// <summary>Each position of a program's history shows the machine as it was live.</summary>
public sealed class ProgramHistoryTests
{
    /// <summary>Reads numbers of one digit and prints their sum so far, until an empty line.</summary>
    private const string AssemblyTill = """
        .data
        .code
            load $10 #10
            load $11 #'0'
        line:
            load $1 #0
            load $2 #16
            readln $1 $2
            gt $2 $12
            gotone @end
            ldb $1 $4 #0
            sub $4 $11 $4
            add $3 $4 $3
            prti $3
            prtc $10
            goto @line
        end:
            exit $3
        """;

    /// <summary>Two runs of 600,000 instructions, with a line between them.</summary>
    private const string Long = """
        .data
        .code
            load $1 #200000
        again:
            inc $0
            lt $0 $1
            gotoe @again
            load $2 #16
            readln $3 $2
            load $0 #0
        more:
            inc $0
            lt $0 $1
            gotoe @more
            hlt
        """;

    private const string Service = """
        import host, time
        from iridium import send
        total = 0

        def add(number):
            global total
            total += number + time.time()

        def charge(item):
            send(add, host.charge(item), after=1)
            time.sleep(2)

        def spin():
            global total
            while True: total = total * 1 + 2 - 1
        """;

    private readonly RuntimeDriver _driver = new() { Engine = new Vm.Execution.Debugger(), SliceFuel = 1 };

    /// <summary>A position has several states if the machine was given a reply or a call there.</summary>
    private readonly SortedDictionary<long, HashSet<string>> _states = [];

    /// <summary>
    /// The history shows these positions after the reply, which a long slice hides from the observer.
    /// </summary>
    private readonly HashSet<long> _waits = [];

    [Theory]
    [InlineData(AssemblyTill)]
    [InlineData(Sources.Till)]
    public void Every_instruction_of_a_script_is_found_in_both_directions(string source) =>
        WalkBothWays(RunScript(source));

    [Fact]
    public void Every_instruction_of_a_service_is_found_in_both_directions()
    {
        DrivenProgram program = Observe(Service, ProgramKind.Service);
        _driver.Call("program", "add", 1);
        _driver.Call("program", "charge", "a");
        _driver.Call("program", "missing");
        // A slice that fails a call also starts the next, and so would hide the state between the two from the
        // observer.
        _driver.Run();
        _driver.Call("program", "add", "text");

        WalkBothWays(Finish(program));
    }

    [Fact]
    public void Stepping_forward_passes_what_only_a_snapshot_records()
    {
        (_driver.Engine, _driver.SliceFuel) = (Interpreter.Instance, 5000);
        DrivenProgram program = _driver.Add("program", Service);
        foreach (int fuel in new[] { 2001, 3002 })
        {
            program.LimitCallFuel(fuel);
            _driver.Run();
            _driver.Call("program", "spin");
            _driver.Call("program", "charge", "a");
            _driver.Run(until: () => program.Runtime is { IsCallingHost: true, NeedsCommit: false });
            program.Restart(skipsCall: fuel == 2001);
            _driver.Call("program", "add", 1);
            _driver.Run();
        }
        _driver.Submit("program", new Terminate());
        ProgramHistory history = Finish(program);

        history.GoTo(0);
        while (history.Step(StepKind.Instruction))
            continue;

        Assert.Equal(program.Runtime.Execution.Fuel, history.Position);
        Assert.Equal(StateOf(program.Runtime.Execution.Current!.Machine), StateOf(history.Machine));
    }

    [Fact]
    public void Long_distances_lead_to_the_same_states()
    {
        (_driver.Engine, _driver.SliceFuel) = (Interpreter.Instance, 150_000);
        ProgramHistory history = RunScript(Long);
        Assert.InRange(history.End, 1_200_000, 1_300_000);
        foreach (
            long position in _states.Keys.Reverse().Where(position => position > 1000 && !_waits.Contains(position))
        )
        {
            history.GoTo(position);
            AssertAt(position, history);
            Assert.True(history.Step(StepKind.Instruction, -1000));
            Assert.Equal(position - 1000, history.Position);
        }
    }

    [Fact]
    public void Lines_of_Python_are_steps_in_both_directions()
    {
        ProgramHistory history = RunScript(
            "total = 0\nfor n in range(3):\n    if n == 1:\n        print(n)\nprint(total)"
        );
        history.GoTo(0);
        List<(long Position, int Line)> stops = [];
        do stops.Add((history.Position, PythonLocation.Of((PythonMachine)history.Machine)!.Position.Line));
        while (history.Step(StepKind.Into));

        Assert.Equal([1, 2, 3, 2, 3, 4, 2, 3, 2, 5], stops.Select(stop => stop.Line));
        Assert.Equal("1\n0\n", history.Output);
        history.GoTo(stops[^1].Position);
        foreach ((long position, _) in stops.AsEnumerable().Reverse().Skip(1))
        {
            Assert.True(history.Step(StepKind.Into, -1));
            Assert.Equal(position, history.Position);
        }
    }

    internal static ProgramHistory Open(DrivenProgram program, IEngine? engine = null, TimelineCache? cache = null) =>
        new(
            HistorySegment.Split(program.Context, new([.. program.Journal.Snapshots], [.. program.Journal.Entries])),
            engine ?? new JitEngine(hotFuel: 1),
            reached: 0,
            cache ?? new TimelineCache(),
            instance: 1
        );

    /// <summary>
    /// Compares strings by value: a restored machine holds copies of the library's strings, such as "TypeError".
    /// </summary>
    private static string StateOf(Machine machine)
    {
        if (machine is not PythonMachine python)
            return Convert.ToHexString(Snapshot.Take(machine));
        var to = new ByteWriter();
        SnapshotWriter.Write(python.Values, to);
        return $"{machine.FuelUsed} {Convert.ToHexString(to.Written)}";
    }

    private DrivenProgram Observe(string source, ProgramKind kind)
    {
        DrivenProgram program = _driver.Add("program", source, kind);
        program.WantsSnapshot = () => _driver.Steps % 7 == 0 && program.Runtime.CanRun;
        program.Observer = runtime =>
        {
            if (runtime.Execution.Current!.Machine.PendingRequest is not null)
                _waits.Add(runtime.Execution.Fuel);
            _states.TryAdd(runtime.Execution.Fuel, []);
            _states[runtime.Execution.Fuel].Add(StateOf(runtime.Execution.Current!.Machine));
        };
        return program;
    }

    private ProgramHistory RunScript(string source)
    {
        DrivenProgram program = Observe(source, ProgramKind.OneShot);
        foreach (string line in new[] { "3", "4", "5", "" })
            _driver.Submit("program", new WriteLine(line));
        return Finish(program);
    }

    private ProgramHistory Finish(DrivenProgram program)
    {
        _driver.Run();
        return Open(program);
    }

    private void WalkBothWays(ProgramHistory history)
    {
        Assert.Equal((0, _states.Keys.Last(), history.End), (history.Start, history.End, history.Position));
        List<long> positions = [history.End];
        while (history.Step(StepKind.Instruction, -1))
        {
            AssertAt(history.Position, history);
            positions.Insert(0, history.Position);
        }
        // Delivering a call or a reply can cost fuel, and the position before that is not one of an instruction.
        Assert.InRange(_states.Count - positions.Count, 0, 10);
        foreach (long position in positions.Skip(1))
        {
            history.Step(StepKind.Instruction);
            AssertAt(position, history);
        }
        Assert.False(history.Step(StepKind.Instruction));
    }

    private void AssertAt(long position, ProgramHistory history)
    {
        Assert.Equal(position, history.Position);
        Assert.True(
            _states[position].Contains(StateOf(history.Machine)),
            $"The machine at {position} ({history.Machine.State}) differs from the live one."
        );
    }
}
