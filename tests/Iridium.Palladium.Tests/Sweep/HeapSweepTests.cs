using System.Security.Cryptography;
using Iridium.Palladium.Debugging;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>Every heap type reports what it keeps alive.</summary>
public sealed class HeapSweepTests
{
    private const int Copies = 8;
    private const int Size = 20_000;

    [Fact]
    [Trait("Category", "Long")]
    public void Every_heap_type_is_covered_and_reports_its_size()
    {
        var machine = new SweepMachine(fuel: 50_000_000);
        var heap = new RealHeap();
        List<string> problems = [];
        foreach ((string name, Value factory) in machine.Table("SMALL"))
            Check(name, () => machine.Make(name, factory));
        foreach ((string name, Value factory) in machine.Table("LARGE"))
            Check($"<{name}>", () => machine.Make(name, factory, Size));
        problems.AddRange(
            from assembly in new[] { typeof(HeapObject).Assembly, typeof(StandardLibrary).Assembly }
            from type in assembly.GetTypes()
            where type.IsSubclassOf(typeof(HeapObject)) && !type.IsAbstract && !heap.HasMet(type)
            select $"{type.Name} is not covered. Add a sample to samples.py."
        );
        Assert.True(problems.Count == 0, string.Join('\n', problems));

        void Check(string name, Func<Value> make)
        {
            // What the first two copies share, such as classes and cached tables, is not kept alive by the later ones.
            Value[] first = [make(), make()];
            foreach (Value value in first)
                heap.Add(value.Ref);
            Value[] later = [.. Enumerable.Range(0, Copies).Select(_ => make())];
            long real = later.Sum(value => heap.Add(value.Ref));
            long counted = machine.Count([.. first, .. later]) - machine.Count(first);
            if (real > RealHeap.MaxRatio * counted + 32 * Copies)
                problems.Add($"{name} keeps {real / Copies} bytes alive, but counts as {counted / Copies}");
            long stored = Stored(machine, [.. first, .. later]) - Stored(machine, first);
            if (stored > 1.6 * counted + 32 * Copies)
                problems.Add($"{name} takes {stored / Copies} bytes of a snapshot, but counts as {counted / Copies}");
        }
    }

    /// <summary>
    /// A replay does not repeat an operator's look at the variables, so any trace of it would make the replay diverge.
    /// </summary>
    [Trait("Category", "Long")]
    [Fact]
    public void Inspecting_an_object_of_any_type_does_not_change_the_program()
    {
        var machine = new SweepMachine(fuel: 50_000_000);
        IEnumerable<(string Name, Value Value)> samples = machine
            .Table("SMALL")
            .Select(entry => (entry.Name, machine.Make(entry.Name, entry.Value)))
            .Concat(
                machine.Table("LARGE").Select(entry => ($"<{entry.Name}>", machine.Make(entry.Name, entry.Value, 1024)))
            );
        List<string> changed = [];
        foreach ((string name, Value sample) in samples)
        {
            machine.Values.SetVariable("inspected", new TupleObject(sample, new TupleObject(sample)));
            var before = State();
            var tree = new VariableTree(machine.Values, depth: 0);
            foreach (VariableNode child in tree.List("inspected", 0, 10)!.Value.Nodes)
                tree.List(child.Path, 0, 10);
            tree.Fingerprint(["inspected"], out _);
            if (State() != before)
                changed.Add(name);
        }
        Assert.Empty(changed);

        (long, long, NativeOutcome, string) State()
        {
            var to = new ByteWriter();
            machine.WithoutHelpers(() => SnapshotWriter.Write(machine.Values, to));
            return (
                machine.Values.Meter.Debt,
                machine.Values.Meter.Used,
                machine.Values.Outcome,
                Convert.ToHexString(SHA1.HashData(to.Written))
            );
        }
    }

    private static long Stored(SweepMachine machine, Value[] values)
    {
        var to = new ByteWriter();
        machine.Values.SetVariable("kept", new TupleObject(values));
        machine.WithoutHelpers(() => SnapshotWriter.Write(machine.Values, to));
        machine.Values.SetVariable("kept", Value.None);
        return to.Length;
    }
}
