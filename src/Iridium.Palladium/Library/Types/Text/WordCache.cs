using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Interns short words while a string is split or parsed. A repeated word shares one object, which saves memory and
/// makes it a faster key. The cache lasts for one call, so that a run does not depend on earlier calls.
/// </summary>
internal readonly struct WordCache(int length)
{
    /// <summary>A longer word is less likely to recur, and costs more to compare.</summary>
    private const int MaxLength = 16;

    /// <summary>Short strings repeat too little to need a cache.</summary>
    private readonly string?[]? _words = length < 512 ? null : new string?[256];

    public Value Get(Meter meter, ReadOnlySpan<char> word)
    {
        if (word.Length <= 1)
            return meter.CopyString(word);
        if (_words is null || word.Length > MaxLength)
            return Make(meter, word);
        ref string? known = ref _words[(word[0] * 31 + word[^1] * 7 + word[word.Length / 2] + word.Length) & 255];
        return known is not null && word.SequenceEqual(known) ? known : known = Make(meter, word);
    }

    /// <summary>Copies a word without looking for it.</summary>
    public static string Make(Meter meter, ReadOnlySpan<char> word)
    {
        meter.Take(32 + 2L * word.Length);
        return word.ToString();
    }
}
