using System.Collections;
using System.Numerics;

namespace Iridium.Vm.Values;

/// <summary>Finds the string objects that belong to a part of an image.</summary>
/// <remarks>
/// Hashing a string by identity is slow the first time, so a Bloom filter on a few characters first rules out most
/// others.
/// </remarks>
internal sealed class ImageStrings
{
    /// <summary>A base-2 logarithm: even the smallest filter has 4,096 bits, to limit false matches.</summary>
    private const int MinFilterBits = 12;

    private readonly Dictionary<string, int> _numbers = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<string> _names = [];
    private readonly HashSet<string> _constants = [];
    private readonly BitArray _filter;
    private readonly int _shift;

    /// <param name="constants">The string constants with their indexes, in that order.</param>
    /// <param name="names">The other strings. Of equal ones, <see cref="FindName"/> returns the first.</param>
    public ImageStrings(IEnumerable<(string Text, int Number)> constants, IEnumerable<string> names)
    {
        foreach ((string text, int number) in constants)
        {
            _numbers.TryAdd(text, number);
            _constants.Add(text);
        }
        foreach (string name in names)
        {
            _numbers.TryAdd(name, ProgramCode.Unnumbered);
            _names.Add(name);
        }
        int bits = Math.Max(MinFilterBits, BitOperations.Log2((uint)_numbers.Count) + 5);
        _shift = 32 - bits;
        _filter = new BitArray(1 << bits);
        foreach (string text in _numbers.Keys)
            _filter[Sample(text)] = true;
    }

    public static IEnumerable<string> NamesIn(FunctionCode function)
    {
        yield return function.Name;
        yield return function.QualifiedName;
        foreach (string name in function.Parameters)
            yield return name;
        foreach ((string name, _) in function.Variables)
            yield return name;
    }

    /// <summary>Returns the index of that very object, <see cref="ProgramCode.Unnumbered"/>, or -1.</summary>
    public int NumberOf(string text) => _filter[Sample(text)] ? _numbers.GetValueOrDefault(text, -1) : -1;

    /// <summary>Returns the constant with this content, or null.</summary>
    public string? FindConstant(string text) => _constants.TryGetValue(text, out string? own) ? own : null;

    /// <summary>Returns the first name with this content, or null.</summary>
    public string? FindName(string text) => _names.TryGetValue(text, out string? own) ? own : null;

    private int Sample(string text) =>
        text.Length == 0
            ? 0
            : (int)(
                (uint)(text.Length << 24 ^ text[0] << 16 ^ text[text.Length / 2] << 8 ^ text[^1]) * 0x9E37_79B1
                >> _shift
            );
}
