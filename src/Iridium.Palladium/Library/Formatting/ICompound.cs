using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// A library object whose <c>repr</c> contains those of other values, as in <c>deque([1, 2], maxlen=3)</c>.
/// </summary>
internal interface ICompound
{
    /// <summary>Adds the literal text and the contained values, in order.</summary>
    void AddParts(Parts parts);

    /// <summary>The placeholder used when the object contains itself.</summary>
    string RecursiveRepr => "...";
}

/// <summary>The parts of a compound object's repr, in order.</summary>
internal sealed class Parts(Meter meter)
{
    /// <summary>Literal text has 1 in its bits, whereas a string value has 0.</summary>
    private readonly MeteredList<Value> _parts = new(meter);

    public int Count => _parts.Count;

    public (string? Text, Value Value) this[int index] =>
        _parts[index] is { Ref: string text, Bits: 1 } ? (text, default) : (null, _parts[index]);

    /// <summary>Charges for a loop that adds parts for that many items.</summary>
    public void ChargeForItems(int count) => meter.Loop(count);

    public Parts Add(string text)
    {
        _parts.Add(new Value(text, 1));
        return this;
    }

    /// <summary>Adds values with commas between them.</summary>
    public Parts AddList(ReadOnlySpan<Value> values)
    {
        for (int index = 0; index < values.Length; index++)
        {
            if (index > 0)
                Add(", ");
            Add(values[index]);
        }
        return this;
    }

    public Parts Add(Value value)
    {
        _parts.Add(value);
        return this;
    }
}
