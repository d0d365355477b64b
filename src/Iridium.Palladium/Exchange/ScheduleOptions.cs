using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Palladium.Exchange;

/// <summary>The options of <c>iridium.schedule</c>.</summary>
/// <param name="Cron">Null if the schedule has an interval.</param>
/// <param name="Zone">An IANA name.</param>
internal sealed record ScheduleOptions(string? Cron, TimeSpan Every, string Zone, string? Name, Overlap Overlap);
