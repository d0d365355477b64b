using System.Collections;

namespace Iridium.Vm.Values;

/// <summary>Finds the string objects that belong to an image.</summary>
/// <remarks>
/// Hashing a string by identity is slow the first time, so a Bloom filter on a few characters first rules out most
/// others.
/// </remarks>
internal sealed class ImageStrings
{
    private const int FilterBits = 16;

    private readonly Dictionary<string, int> _numbers;
    private readonly BitArray _filter = new(1 << FilterBits);

    /// <param name="numbers">The number of each string, by identity.</param>
    public ImageStrings(Dictionary<string, int> numbers)
    {
        _numbers = numbers;
        foreach (string text in numbers.Keys)
            _filter[Sample(text)] = true;
    }

    /// <summary>Returns the number of that very object, or -1.</summary>
    public int NumberOf(string text) => _filter[Sample(text)] ? _numbers.GetValueOrDefault(text, -1) : -1;

    private static int Sample(string text) =>
        text.Length == 0
            ? 0
            : (int)(
                (uint)(text.Length << 24 ^ text[0] << 16 ^ text[text.Length / 2] << 8 ^ text[^1]) * 0x9E37_79B1
                >> (32 - FilterBits)
            );
}
