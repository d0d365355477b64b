using System.Globalization;

namespace Iridium.Actors;

/// <summary>A point in a durable program's retained history; see <c>IProgramAdmin.RestoreAsync</c>.</summary>
public sealed record RestorePoint
{
    private const string BeforeUpgradeText = "before-upgrade";

    private RestorePoint(long? number, DateTimeOffset? time)
    {
        EntryNumber = number;
        Time = time;
    }

    /// <summary>The point just before the program's latest upgrade.</summary>
    public static RestorePoint BeforeUpgrade { get; } = new(null, null);

    /// <summary>The number of the last journal entry to keep, if the point is given by one.</summary>
    public long? EntryNumber { get; }

    /// <summary>The time of the point, if it is given by one.</summary>
    public DateTimeOffset? Time { get; }

    /// <summary>Returns the point after a journal entry, which has the inputs that were committed together.</summary>
    /// <param name="number">The entry's number in the program's history, from 1.</param>
    public static RestorePoint AtEntry(long number)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(number);
        return new RestorePoint(number, null);
    }

    /// <summary>Returns the point after the last journal entry that was committed at or before a time.</summary>
    /// <param name="time">The time.</param>
    public static RestorePoint AtTime(DateTimeOffset time) => new(null, time);

    /// <summary>
    /// Reads an entry number, an ISO 8601 time (UTC unless it has an offset), or <c>before-upgrade</c>.
    /// </summary>
    /// <param name="text">The text.</param>
    /// <exception cref="ArgumentException">It is none of these.</exception>
    public static RestorePoint Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (text == BeforeUpgradeText)
            return BeforeUpgrade;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number > 0)
            return AtEntry(number);
        return
            text is [_, _, _, _, '-', ..]
            && DateTimeOffset.TryParse(
                text,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out DateTimeOffset time
            )
            ? AtTime(time)
            : throw new ArgumentException(
                $"The point must be an entry number, a time such as 2027-01-31T09:30:00Z, or {BeforeUpgradeText}.",
                nameof(text)
            );
    }

    /// <summary>Returns the point as <see cref="Parse"/> reads it.</summary>
    public override string ToString() =>
        EntryNumber?.ToString(CultureInfo.InvariantCulture)
        ?? Time?.UtcDateTime.ToString("O", CultureInfo.InvariantCulture)
        ?? BeforeUpgradeText;
}
