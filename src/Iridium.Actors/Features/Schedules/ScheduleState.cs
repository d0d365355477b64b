using System.Text.Json;
using System.Text.Json.Serialization;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Schedules;

/// <summary>How far one schedule of a deployment has come. It is pure.</summary>
/// <param name="Next">Null if it never occurs again.</param>
/// <param name="Unfinished">
/// The <see cref="EventIdentity.IdHash"/> of each occurrence whose run is not known to have ended.
/// </param>
internal sealed record ScheduleState(string Function, Timetable Times, DateTimeOffset? Next, long[] Unfinished)
{
    /// <summary>More than the text of <see cref="Handler.Max"/> schedules can take.</summary>
    public const int MaxLength = 512 << 10;

    private const int StallingSkips = 3;

    private const int MaxFormerNames = 8;

    private static readonly JsonSerializerOptions Json = new()
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>The hashes of its function's latest former names, which its logged occurrences still have.</summary>
    public long[] FormerNames { get; init; } = [];

    /// <summary>How many of its latest occurrences in a row have been skipped.</summary>
    public int Skips { get; init; }

    [JsonIgnore]
    public bool IsStalled => Skips >= StallingSkips;

    /// <summary>Returns the present name of a scheduled function; null if it is gone, or that is ambiguous.</summary>
    public static string? FindName(ScheduleState[] schedules, string function)
    {
        if (schedules.Any(one => one.Function == function))
            return function;
        long hash = EventIdentity.HashOf(function);
        IEnumerable<string> renamed = from one in schedules where one.FormerNames.Contains(hash) select one.Function;
        return renamed.Distinct().ToArray() is [var only] ? only : null;
    }

    /// <summary>Returns an event as it is routed now: an occurrence follows a renamed function.</summary>
    public static StoredEvent Readdress(ScheduleState[] schedules, string deployment, StoredEvent logged)
    {
        string prefix = StoredEvent.SourceOfSchedule(deployment, function: "");
        if (!logged.Source.StartsWith(prefix, StringComparison.Ordinal))
            return logged;
        long id = EventIdentity.HashOf(logged.Id);
        string? function = Array.Find(schedules, one => one.Unfinished.Contains(id))?.Function
            ?? FindName(schedules, logged.Source[prefix.Length..]);
        return function is null ? logged : new StoredEvent(logged) { Source = prefix + function };
    }

    /// <returns>Null if there are none.</returns>
    public static string? Format(ScheduleState[] schedules) =>
        schedules.Length == 0 ? null : JsonSerializer.Serialize(schedules, Json);

    /// <exception cref="JsonException">The text is not from <see cref="Format"/>.</exception>
    public static ScheduleState[] Parse(string? text) =>
        text is null
            ? []
            : [.. JsonSerializer.Deserialize<ScheduleState?[]>(text, Json)?.OfType<ScheduleState>() ?? []];

    /// <summary>Returns the schedules of a version, given those before it.</summary>
    /// <remarks>
    /// One whose times are unchanged keeps its next occurrence, also under a new name. Otherwise deploys would postpone
    /// an interval. A function keeps an occurrence that is due, as during a pause, even if its times change.
    /// </remarks>
    public static ScheduleState[] Align(ScheduleState[] before, Handler[] handlers, DateTimeOffset now)
    {
        List<ScheduleState> renamed = [.. before.Where(old => !handlers.Any(one => one.Function == old.Function))];
        List<ScheduleState> after = [];
        foreach ((string function, Timetable times) in handlers.Select(one => (one.Function, one.Times!)).Distinct())
        {
            // The compiler has checked this, but a worker or an archive can claim anything.
            if (times.Validate(now) is not null)
                continue;
            ScheduleState[] own = Array.FindAll(before, one => one.Function == function);
            ScheduleState? same = own.Concat(renamed).FirstOrDefault(one => one.Times == times);
            renamed.Remove(same!);
            DateTimeOffset? missed = own.Where(one => one.Next <= now).Min(one => one.Next);
            ScheduleState? previous = own.FirstOrDefault() ?? same;
            // Only a clock that was ahead has stored a later time. One that is a little behind must repeat nothing.
            DateTimeOffset soon = now + ClockCorrection.Tolerance;
            DateTimeOffset? kept = same?.Next > times.After(soon, soon) ? null : same?.Next;
            DateTimeOffset? next = kept ?? missed ?? times.After(now, now);
            long[] formerNames = previous?.NamesApartFrom(handlers) ?? [];
            after.Add(
                new(function, times, next, previous?.Unfinished ?? [])
                {
                    FormerNames = formerNames,
                    Skips = previous?.Skips ?? 0,
                }
            );
        }
        return [.. after];
    }

    /// <summary>Passes over all occurrences that are due, so those that have been missed run once.</summary>
    public ScheduleState Advance(DateTimeOffset now) =>
        Next is { } due && due <= now ? this with { Next = Times.After(due, now) } : this;

    /// <remarks>A name that is used again is forgotten, or this would inherit that function's occurrences.</remarks>
    private long[] NamesApartFrom(Handler[] handlers)
    {
        if (FormerNames.Length == 0 && handlers.Any(one => one.Function == Function))
            return [];
        IEnumerable<long> used = handlers.Select(one => EventIdentity.HashOf(one.Function));
        return [.. FormerNames.Append(EventIdentity.HashOf(Function)).Except(used).TakeLast(MaxFormerNames)];
    }
}
