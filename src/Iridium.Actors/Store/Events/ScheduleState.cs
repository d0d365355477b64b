using System.Text.Json;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Store;

/// <summary>How far one schedule of a deployment has come. It is pure.</summary>
/// <param name="Next">Null if it never occurs again.</param>
/// <param name="Unfinished">
/// The <see cref="EventIdentity.IdHash"/> of each occurrence whose run is not known to have ended.
/// </param>
internal sealed record ScheduleState(string Function, Timetable Times, DateTimeOffset? Next, long[] Unfinished)
{
    /// <summary>More than the text of <see cref="Handler.Max"/> schedules can take.</summary>
    public const int MaxLength = 512 << 10;

    private static readonly JsonSerializerOptions Json = new()
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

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
            long[] unfinished = (own.FirstOrDefault() ?? same)?.Unfinished ?? [];
            after.Add(new ScheduleState(function, times, same?.Next ?? missed ?? times.After(now, now), unfinished));
        }
        return [.. after];
    }

    /// <summary>Passes over all occurrences that are due, so those that have been missed run once.</summary>
    public ScheduleState Advance(DateTimeOffset now) =>
        Next is { } due && due <= now ? this with { Next = Times.After(due, now) } : this;
}
