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

/// <summary>What the text of a compound object consists of, in order.</summary>
internal sealed class Parts
{
    private readonly List<(string? Text, Value Value)> _parts = [];

    public int Count => _parts.Count;

    public (string? Text, Value Value) this[int index] => _parts[index];

    public Parts Add(string text)
    {
        _parts.Add((text, default));
        return this;
    }

    public Parts Add(Value value)
    {
        _parts.Add((null, value));
        return this;
    }
}
