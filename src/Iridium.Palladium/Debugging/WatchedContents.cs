using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>The contents of a value in which a debugger notices a change.</summary>
/// <remarks>
/// Definitions and generators count by their name or type alone: they reach most of the program, so every line would
/// change them.
/// </remarks>
internal sealed class WatchedContents(ValueMachine machine) : ValueContents(machine)
{
    /// <summary>About how many values were visited.</summary>
    public long Cost { get; private set; }

    protected override void Charge(long work) => Cost += work;

    protected override long FingerprintOf(FunctionBody function) => function.Number;

    protected override string? StandInFor(HeapObject item) =>
        item switch
        {
            ListObject or TupleObject or HashTable or InstanceObject or (LibraryObject and not CodeObject) => null,
            BigIntegerObject or BytesObject or ByteArrayObject or ComplexObject or RangeObject => null,
            FunctionObject function => function.QualifiedName,
            _ => (item as ClassObject ?? item.Class).Name,
        };

    protected override IEnumerable<(string Name, Value Value)> AttributesThatCount(HeapObject item) =>
        item is InstanceObject instance ? VariableTree.AttributesOf(instance) : [];
}
