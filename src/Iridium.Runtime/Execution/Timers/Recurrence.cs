using System.Text;
using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

/// <summary>The rule of a timer that <c>schedule()</c> has set.</summary>
internal sealed partial class Recurrence
{
    public Timetable Times => new(Expression, Zone, Interval);

    /// <summary>Creates the rule of a timer that has its recipient and its call.</summary>
    public static Recurrence Of(ScheduledCall timer, ScheduleOptions options)
    {
        var rule = new Recurrence
        {
            Expression = options.Cron?.AsStored() ?? "",
            Zone = options.Zone.AsStored(),
            Interval = options.Cron is null ? Math.Max(1, options.Every.Ticks / TimeSpan.TicksPerMicrosecond) : 0,
        };
        byte[] identity = options.Name is null
            ?
            [
                .. Encoding.UTF8.GetBytes($"call\n{timer.Program}\n{timer.Call.Function}\n"),
                .. timer.Call.Arguments.Span,
            ]
            : Encoding.UTF8.GetBytes($"name\n{options.Name}");
        rule.Identity = Convert.ToBase64String(Hashes.Instance.Sha256(identity), 0, 15);
        if (options.Name is not null)
            rule.Name = options.Name.AsStored();
        return rule;
    }

    public bool HasSameTimes(Recurrence other) => Times == other.Times;

    /// <summary>Returns why the rule is invalid; otherwise null.</summary>
    public string? Validate(DateTimeOffset now) =>
        Name.Length > Timetable.MaxLength ? $"name= may have {Timetable.MaxLength} characters" : Times.Validate(now);
}
