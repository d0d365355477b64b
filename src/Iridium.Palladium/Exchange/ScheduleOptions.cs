namespace Iridium.Palladium.Exchange;

/// <summary>The options of <c>iridium.schedule</c>.</summary>
/// <param name="Cron">Null if the schedule has an interval.</param>
/// <param name="Zone">An IANA name.</param>
internal sealed record ScheduleOptions(string? Cron, TimeSpan Every, string Zone, string? Name, Overlap Overlap);

/// <summary>What becomes of a schedule's occurrence while the previous one has not ended.</summary>
/// <remarks>The numbers are stored.</remarks>
internal enum Overlap
{
    Skip = 0,
    Queue = 1,
    Allow = 2,
}
