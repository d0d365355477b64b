using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Record = Iridium.Actors.Records.Record;

namespace Iridium.Actors.Tests;

/// <summary>The past of a program is what it was, from wherever it is looked at.</summary>
public sealed class ProgramHistoryTests
{
    /// <summary>Two million instructions, and a line from outside after half of them.</summary>
    private const string Long = """
        .data
        .code
            load $1 #500000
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

    [Theory]
    [InlineData(DurableSamples.Sum)]
    [InlineData(DurableSamples.PythonSum)]
    public void Every_instruction_is_found_again_backwards(string source)
    {
        (ProgramHistory history, SortedDictionary<long, byte[]> states) = Lived(source, new Debugger(), 1);
        Assert.Equal((0, states.Keys.Last()), (history.Start, history.End));
        Assert.Equal(history.End, history.Position);
        foreach ((long position, byte[] state) in states.Reverse().Skip(1))
        {
            Assert.True(history.Back(1, byLine: false));
            Assert.Equal(position, history.Position);
            Assert.Equal(state, Snapshot.Take(history.Run.Machine));
        }
        Assert.False(history.Back(1, byLine: false));
        foreach ((long position, byte[] state) in states.Skip(1))
        {
            Assert.True(history.Forward(1, byLine: false));
            Assert.Equal(position, history.Position);
            Assert.Equal(state, Snapshot.Take(history.Run.Machine));
        }
        Assert.False(history.Forward(1, byLine: false));
    }

    [Fact]
    public void Long_ways_lead_to_the_same_place()
    {
        (ProgramHistory history, SortedDictionary<long, byte[]> states) = Lived(Long, Interpreter.Instance, 150_000);
        Assert.InRange(history.End, 2_000_000, 4_000_000);
        foreach (long position in states.Keys.Reverse())
        {
            history.GoTo(position);
            Assert.Equal(position, history.Position);
            Assert.Equal(states[position], Snapshot.Take(history.Run.Machine));
            if (position == 0) break;
            Assert.True(history.Back(1000, byLine: false));
            Assert.Equal(position - 1000, history.Position);
        }
    }

    [Theory]
    [InlineData(DurableSamples.PythonSum, new[] { 1, 2, 3, 4, 2, 3, 4, 2, 3, 4, 2 })]
    [InlineData("total = 0\nfor n in range(3):\n    if n == 1:\n        print(n)\nprint(total)", new[] { 1, 2, 3, 2, 3, 4, 2, 3, 2, 5 })]
    public void Lines_of_Python_are_steps_both_ways(string source, int[] expected)
    {
        (ProgramHistory history, _) = Lived(source, new Debugger(), 1);
        history.GoTo(0);
        List<long> positions = [0];
        List<int> lines = [Palladium.Tracebacks.PythonLocation.Of(history.Run.Machine)!.Line];
        while (history.Forward(1, byLine: true))
        {
            positions.Add(history.Position);
            lines.Add(Palladium.Tracebacks.PythonLocation.Of(history.Run.Machine)!.Line);
        }
        Assert.Equal(expected, lines);
        history.GoTo(positions[^1]);
        foreach (long line in positions.AsEnumerable().Reverse().Skip(1))
        {
            Assert.True(history.Back(1, byLine: true));
            Assert.Equal(line, history.Position);
        }
        history.GoTo(positions[^1]);
        Assert.True(history.Back(8, byLine: true));
        Assert.Equal(positions[^9], history.Position);
    }

    /// <summary>A program that has run to its end and was saved now and then, and how it stood after each
    /// slice.</summary>
    private static (ProgramHistory History, SortedDictionary<long, byte[]> States) Lived(
        string source, IEngine engine, long fuel)
    {
        VerifiedImage image = CrashingWorld.ImageOf(source);
        var run = new DurableRun(CrashingWorld.Definition, image, null);
        List<StoredEvent> events = [];
        var states = new SortedDictionary<long, byte[]> { [0] = Snapshot.Take(run.Machine) };
        var lines = new Queue<string>(["3", "4", "5", ""]);
        while (!run.IsOver)
        {
            if (run.IsWaiting)
            {
                var input = new Records.Input { Sender = "me", Number = 5 - lines.Count, Lines = { lines.Dequeue() } };
                events.Add(new StoredEvent(events.Count + 1, run.Receive(input)!));
            }
            run.Run(engine, fuel, DateTimeOffset.UnixEpoch);
            if (!states.TryAdd(run.Instructions, Snapshot.Take(run.Machine)) || states.Count % 20 != 0) continue;
            // As in a store, a record stands before each.
            events.Add(new StoredEvent(events.Count + 1, new Record { Mark = new Mark() }));
            events.Add(new StoredEvent(events.Count, Saved.Parser.ParseFrom(run.Save().ToByteArray())));
        }
        return (new ProgramHistory(saved =>
            new DurableRun(CrashingWorld.Definition, image, saved), [.. events], 0, new JitEngine(hotFuel: 1)), states);
    }
}
