using System.Globalization;

namespace Iridium.Runtime.Protocol;

/// <summary>
/// Identifies a call within its program: by its idempotency key if it has one, otherwise by its sender and number.
/// </summary>
internal readonly record struct CallKey(long Sender, long Number, string? IdempotencyKey)
{
    public static CallKey Of(long sender, long number, string? idempotencyKey) =>
        string.IsNullOrEmpty(idempotencyKey) ? new CallKey(sender, number, null) : new CallKey(0, 0, idempotencyKey);

    /// <summary>Reads what <see cref="ToString"/> wrote. Any other string gives a key that no call has.</summary>
    public static CallKey Parse(string text)
    {
        if (text.StartsWith('k'))
            return Of(0, 0, text[1..]);
        return
            text.Split('-') is [['n', .. var sender], var number]
            && long.TryParse(sender, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long from)
            && long.TryParse(number, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long count)
            ? new CallKey(from, count, null)
            : default;
    }

    public override string ToString() => IdempotencyKey is null ? $"n{Sender:x}-{Number:x}" : $"k{IdempotencyKey}";
}
