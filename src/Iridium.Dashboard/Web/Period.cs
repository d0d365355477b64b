using System.Globalization;

namespace Iridium.Dashboard.Web;

/// <summary>The time range of a page, from its parameter <c>since</c> until now.</summary>
/// <param name="Text">The parameter: a duration such as <c>2h</c>, or a time.</param>
/// <param name="Name">The duration in words; null if the period was given by its start.</param>
internal sealed record Period(string Text, string? Name, DateTimeOffset Since, DateTimeOffset Now)
{
    /// <summary>Matches how long the store keeps failures (<c>FailureTable.Retention</c>).</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromDays(30);

    /// <summary>The length of a chart's bars. Beyond a day the store has only hours.</summary>
    public TimeSpan Interval =>
        TimeSpan.FromMinutes(
            (Now - Since).TotalHours switch
            {
                <= 1.5 => 1,
                <= 6 => 5,
                <= 24 => 30,
                <= 72 => 60,
                <= 168 => 180,
                _ => 720,
            }
        );

    /// <summary>Completes a sentence, as in "in the last 2 hours".</summary>
    public Html Phrase => Name is null ? (Html)$"since {Clock(Since)}" : $"in the last {Name}";

    public static Period Of(Visit visit, string fallback) => Parse(visit.Text("since") ?? fallback);

    /// <exception cref="BadHttpRequestException">The text is neither a duration nor a time.</exception>
    public static Period Parse(string text)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        (string? unit, int minutes) = text[^1] switch
        {
            'm' => ("minute", 1),
            'h' => ("hour", 60),
            'd' => ("day", 1440),
            _ => (null, 0),
        };
        ushort count = 0;
        bool isDuration = unit is not null && ushort.TryParse(text[..^1], CultureInfo.InvariantCulture, out count);
        if (isDuration && count > 0)
        {
            var length = TimeSpan.FromMinutes((long)count * minutes);
            return length > Longest
                ? Parse("30d")
                : new Period(text, count == 1 ? unit : $"{count} {unit}s", now - length, now);
        }
        const DateTimeStyles Style = DateTimeStyles.AssumeUniversal;
        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, Style, out DateTimeOffset since))
            throw new BadHttpRequestException(
                "'since' must be a duration such as 2h, or a time such as 2030-01-31T10:00Z."
            );
        return now - since > Longest ? Parse("30d") : new Period(text, null, since < now ? since : now, now);
    }

    /// <summary>The script rewrites the text in the browser's time zone.</summary>
    public static Html Clock(DateTimeOffset time) =>
        $"""<time data-clock datetime="{time.UtcDateTime:O}">{T($"{time.UtcDateTime:MMM d, HH:mm} UTC")}</time>""";

    /// <summary>Adds up counts in the period's intervals.</summary>
    public double[] Distribute(IEnumerable<FailureCount> counts)
    {
        long first = IndexOf(Since);
        double[] sums = new double[IndexOf(Now) - first + 1];
        foreach (FailureCount count in counts)
            sums[Math.Clamp(IndexOf(count.End.AddTicks(-1)) - first, 0, sums.Length - 1)] += count.Count;
        return sums;
    }

    /// <summary>Renders links to the usual periods, and a field for a time of day.</summary>
    public Html RenderPicker(Visit visit, string[] choices)
    {
        Html links = Each(choices, choice =>
        {
            string link = visit.LinkWith(("since", choice));
            return $"""<a class="button" href="{link}" aria-current="{choice == Text}">{choice}</a>""";
        });
        return $"""
            <div class="segments" role="group" aria-label="Period">{links}</div>
            <form class="joined" data-since="{visit.LinkWith(("since", null))}">
            <input type="time" required aria-label="Since this time of day"><button>Since</button></form>
            """;
    }

    private long IndexOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / Interval.Ticks;
}
