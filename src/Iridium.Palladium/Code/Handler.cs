using System.Globalization;
using Iridium.Actors;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Palladium.Code;

/// <summary>Which instance runs a handler, and when. The names are stored.</summary>
internal enum HandlerKind
{
    /// <summary>Each event gets an instance of its own.</summary>
    Own,

    /// <summary>The events of a subject share an instance, and start in order.</summary>
    Subject,

    /// <summary>Like <see cref="Subject"/>, and each starts when the previous one has succeeded.</summary>
    Serial,
}

/// <summary>One <c>@on</c> or <c>@hook</c> of a function.</summary>
internal sealed record Handler(string Pattern, string Function, HandlerKind Kind)
{
    /// <summary>The most that a version can have. The node compares each of them with each event.</summary>
    public const int Max = 100;

    /// <summary>Its schedule; null if it subscribes to events. The pattern is then the type of occurrences.</summary>
    public Timetable? Times { get; init; }

    public Overlap Overlap { get; init; }

    public bool IsHook => EventNames.IsAsk(Pattern);

    /// <summary>An occurrence is skipped while this many earlier ones of the function have not ended.</summary>
    public int MaxUnfinished => Overlap == Overlap.Skip ? 1 : 101;

    private string StoredSchedule =>
        Times is null ? "" : $" {Overlap} {Times.Interval} {Times.Zone} {Times.Expression}";

    /// <summary>Returns the stored form of a version's handlers: a line for each.</summary>
    public static string Format(IEnumerable<Handler> handlers) =>
        string.Join('\n', handlers.Select(one => $"{one.Pattern} {one.Function} {one.Kind}{one.StoredSchedule}"));

    /// <summary>Reads the stored form. It comes from a worker or an archive, so invalid lines are left out.</summary>
    public static IEnumerable<Handler> Parse(string text)
    {
        foreach (string line in text.Split('\n', Max + 1).Take(Max))
        {
            if (
                line.Split(' ', 7) is [var pattern, var function, var name, .. var schedule]
                && EventNames.IsPattern(pattern)
                && IsFunction(function)
                && Enum.TryParse(name, out HandlerKind kind)
                && new Handler(pattern, function, kind).With(schedule) is { } handler
            )
                yield return handler;
        }
    }

    /// <summary>Returns whether a function of this name can be called from outside its program.</summary>
    public static bool IsFunction(string name) =>
        name is [not '_', ..]
        && System.Text.Encoding.UTF8.GetByteCount(name) <= Actors.Names.MaxBytes
        && !name.Any(char.IsControl);

    private Handler? With(string[] schedule) =>
        schedule switch
        {
            [] => this,
            [var name, var digits, { Length: <= Timetable.MaxLength } zone, { Length: <= Timetable.MaxLength } cron]
                when Enum.TryParse(name, out Overlap overlap)
                    && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long interval)
                    && interval <= Timetable.MaxInterval
                    && !(zone + cron).Any(char.IsControl) => this with
            {
                Times = new Timetable(cron, zone, interval),
                Overlap = overlap,
            },
            _ => null,
        };
}
