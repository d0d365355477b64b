namespace Iridium.Vm.Values;

/// <summary>
/// Sums the sizes of string objects, each once. Constants and names belong to the image, and are not counted.
/// </summary>
internal sealed class StringCounter(ProgramCode program, int expected = 0)
{
    private readonly StringIdentitySet _seen = new(expected);

    /// <summary>The number of strings.</summary>
    public long Count { get; private set; }

    /// <summary>Their size.</summary>
    public long Bytes { get; private set; }

    public void Add(string text)
    {
        if (!_seen.Add(text) || program.NumberOf(text) != -1)
            return;
        Count++;
        Bytes += ValueMachine.StringBytes(text.Length);
    }
}
