using System.Runtime.InteropServices;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Regex;

/// <summary>A compiled pattern. It is immutable and shared between programs.</summary>
internal sealed class RegexProgram(
    ParsedPattern pattern,
    int[] code,
    CharacterSet[] sets,
    int registers,
    RegexStart start
)
{
    private readonly char[] _prefixCharacters = Array.ConvertAll(start.Prefix, unit => (char)unit);
    private readonly byte[] _prefixBytes = Array.ConvertAll(start.Prefix, unit => (byte)unit);

    public int Groups { get; } = pattern.Groups;

    public IReadOnlyDictionary<string, int> Names { get; } = pattern.Names;

    public RegexFlags Flags { get; } = pattern.Flags;

    /// <summary>The <see cref="RegexOperation"/> instructions, each followed by its operands.</summary>
    public int[] Code { get; } = code;

    public CharacterSet[] Sets { get; } = sets;

    /// <summary>
    /// The number of registers: the start and end of each group, including the whole match, then the last closed group,
    /// then the state of repetitions.
    /// </summary>
    public int Registers { get; } = registers;

    public int LastGroupRegister => 2 * Groups + 2;

    public RegexStart Start { get; } = start;

    /// <summary>Returns the literal prefix of every match, in the element type of the input.</summary>
    public ReadOnlySpan<T> Prefix<T>()
        where T : unmanaged =>
        typeof(T) == typeof(char) ? MemoryMarshal.Cast<char, T>(_prefixCharacters)
        : typeof(T) == typeof(byte) ? MemoryMarshal.Cast<byte, T>(_prefixBytes)
        : MemoryMarshal.Cast<int, T>(Start.Prefix);
}

/// <summary>What is known about the start of every match, so that a search can skip positions.</summary>
/// <param name="Prefix">The literal prefix.</param>
/// <param name="First">The possible first characters, or null if unknown.</param>
/// <param name="IsAnchored">Whether a match can start only at the beginning of the input.</param>
internal sealed record RegexStart(
    [property: Bounded("It has at most RegexStartFinder.MaxPrefixLength characters.")] int[] Prefix,
    CharacterSet? First,
    bool IsAnchored
);
