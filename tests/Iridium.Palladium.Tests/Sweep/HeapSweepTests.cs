using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Library;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>
/// Every heap type reports what it keeps alive. The real size comes from a walk through the fields of the objects, which gives the
/// collector's number without being disturbed by other tests in the process.
/// </summary>
public sealed class HeapSweepTests
{
    private const int Copies = 8;
    private const int Size = 20_000;

    private readonly Dictionary<Type, (long Bytes, FieldInfo[] References)> _layouts = [];
    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);

    [Fact]
    public void Every_heap_type_is_covered_and_reports_its_size()
    {
        var machine = new SweepMachine(fuel: 50_000_000);
        List<string> problems = [];
        foreach ((string name, Value factory) in machine.Table("SMALL")) Check(name, () => machine.Make(name, factory));
        foreach ((string name, Value factory) in machine.Table("LARGE")) Check($"<{name}>", () => machine.Make(name, factory, Size));
        problems.AddRange(
            from assembly in new[] { typeof(HeapObject).Assembly, typeof(StandardLibrary).Assembly }
            from type in assembly.GetTypes()
            where type.IsSubclassOf(typeof(HeapObject)) && !type.IsAbstract && !_layouts.ContainsKey(type)
            select $"{type.Name} is not covered. Add a sample to samples.py.");
        Assert.True(problems.Count == 0, string.Join('\n', problems));

        void Check(string name, Func<Value> make)
        {
            // What the first two copies share, such as classes and cached tables, is not kept alive by the later ones.
            Value[] first = [make(), make()];
            foreach (Value value in first) RealSize(value.Ref);
            Value[] later = [.. Enumerable.Range(0, Copies).Select(_ => make())];
            long real = later.Sum(value => RealSize(value.Ref));
            long counted = machine.Count([.. first, .. later]) - machine.Count(first);
            if (real > 1.65 * counted + 32 * Copies) problems.Add($"{name} keeps {real / Copies} bytes alive, but counts as {counted / Copies}");
            long stored = Stored(machine, [.. first, .. later]) - Stored(machine, first);
            if (stored > 1.6 * counted + 32 * Copies) problems.Add($"{name} takes {stored / Copies} bytes of a snapshot, but counts as {counted / Copies}");
        }
    }

    /// <summary>A replay does not repeat an operator's look at the variables, so any trace of it would make the replay diverge.</summary>
    [Fact]
    public void Inspecting_an_object_of_any_type_does_not_change_the_program()
    {
        var machine = new SweepMachine(fuel: 50_000_000);
        IEnumerable<(string Name, Value Value)> samples = machine.Table("SMALL").Select(entry => (entry.Name, machine.Make(entry.Name, entry.Value)))
            .Concat(machine.Table("LARGE").Select(entry => ($"<{entry.Name}>", machine.Make(entry.Name, entry.Value, 1024))));
        List<string> changed = [];
        foreach ((string name, Value sample) in samples)
        {
            machine.Values.SetVariable("inspected", new TupleObject(sample, new TupleObject(sample)));
            var before = State();
            var tree = new VariableTree(machine.Values, depth: 0);
            foreach (VariableNode child in tree.List("inspected", 0, 10)!.Value.Nodes) tree.List(child.Path, 0, 10);
            tree.Fingerprint(["inspected"], out _);
            if (State() != before) changed.Add(name);
        }
        Assert.Empty(changed);

        (long, long, NativeOutcome, string) State()
        {
            var to = new ByteWriter();
            machine.WithoutHelpers(() => SnapshotWriter.Write(machine.Values, to));
            return (machine.Values.Meter.Debt, machine.Values.Meter.Used, machine.Values.Outcome, Convert.ToHexString(SHA1.HashData(to.Written)));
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

    /// <summary>The bytes of all objects that are reachable from this one and were not seen before.</summary>
    private long RealSize(object? root)
    {
        long bytes = 0;
        for (var waiting = new Stack<object?>([root]); waiting.TryPop(out object? item);)
        {
            if (item is null or Type or Delegate or Pointer or Meter or FunctionBody || !item.GetType().IsValueType && !_seen.Add(item)) continue;
            if (item is string text) bytes += 22 + 2L * text.Length;
            else if (item is Array array)
            {
                Type element = array.GetType().GetElementType()!;
                bytes += 24 + (long)array.Length * RuntimeHelpers.SizeOf(element.TypeHandle);
                if (array is Value[] values) Array.ForEach(values, value => waiting.Push(value.Ref));
                else if (!element.IsPrimitive) foreach (object? one in array) waiting.Push(one);
            }
            else
            {
                (long own, FieldInfo[] references) = LayoutOf(item.GetType());
                bytes += own;
                foreach (FieldInfo field in references) waiting.Push(field.GetValue(item));
            }
        }
        return bytes;
    }

    private (long Bytes, FieldInfo[] References) LayoutOf(Type type)
    {
        if (_layouts.TryGetValue(type, out var known)) return known;
        List<FieldInfo> fields = [];
        for (Type? one = type; one is not null; one = one.BaseType)
            fields.AddRange(one.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly));
        long bytes = type.IsValueType ? 0 : (16 + fields.Sum(field => RuntimeHelpers.SizeOf(field.FieldType.TypeHandle)) + 7) / 8 * 8;
        return _layouts[type] = (bytes, [.. fields.Where(field => !field.FieldType.IsPrimitive && !field.FieldType.IsEnum)]);
    }
}
