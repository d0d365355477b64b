using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Iridium.Actors.Diagnostics;

/// <summary>The runtime's metrics and spans, under the name <c>Iridium</c>. A replay records none. Keys of programs are never attributes of metrics.</summary>
internal static class Telemetry
{
    public const string Name = "Iridium";

    public static readonly Meter Meter = new(Name);

    private static readonly ActivitySource Source = new(Name);

    private static readonly InstrumentAdvice<double> Seconds = new() { HistogramBucketBoundaries = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30] };

    private static readonly Histogram<double> CallDuration = Meter.CreateHistogram(
        "iridium.call.duration", "s", "How long a client waited for a call or a send.", null, Seconds);

    private static readonly Histogram<double> HostCallDuration = Meter.CreateHistogram(
        "iridium.host_call.duration", "s", "How long a program waited for a host function.", null, Seconds);

    private static readonly Counter<long> Fuel = Meter.CreateCounter<long>("iridium.program.fuel", "{fuel}", "The fuel that programs have used.");

    private static readonly Counter<long> Upgrades = Meter.CreateCounter<long>(
        "iridium.program.upgrades", "{upgrade}", "Programs that were upgraded to a new version, or rejected it.");

    private static readonly Histogram<double> UpgradeDuration = Meter.CreateHistogram(
        "iridium.program.upgrade.duration", "s", "How long a program computed its upgrade.", null, Seconds);

    private static readonly BoundedTag Tenants = new("iridium.tenant", 100);

    private static readonly BoundedTag Deployments = new("iridium.deployment", 200);

    private static readonly BoundedTag Functions = new("iridium.function", 500);

    private static readonly BoundedTag HostErrors = new("error.type", 50);

    public static Histogram<double> QueueTime { get; } = Meter.CreateHistogram(
        "iridium.call.queue.duration", "s", "How long a call waited in its program's queue.", null, Seconds);

    public static Histogram<double> TimerLateness { get; } = Meter.CreateHistogram(
        "iridium.timer.lateness", "s", "How long after its time a timer fired.", null, Seconds);

    public static Counter<long> Activations { get; } = Meter.CreateCounter<long>(
        "iridium.program.activations", "{activation}", "Programs that were created or brought into memory.");

    public static UpDownCounter<long> ActivePrograms { get; } = Meter.CreateUpDownCounter<long>("iridium.program.active", "{program}", "The programs in memory.");

    public static UpDownCounter<long> ReservedMemory { get; } = Meter.CreateUpDownCounter<long>(
        "iridium.program.memory.reserved", "By", "The memory that active programs have reserved.");

    /// <summary>The W3C <c>traceparent</c> of the current span if it is sampled; otherwise null.</summary>
    public static string? TraceParent => Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C } current ? current.Id : null;

    /// <summary>Starts the span of a client's call, as a child of the current one.</summary>
    public static Activity? StartCall(ProgramId program, string function) =>
        Source.HasListeners() ? Describe(Source.StartActivity($"{program.Deployment}.{function}", ActivityKind.Client), program) : null;

    /// <summary>Starts the span of a host function, as a child of the call that caused it.</summary>
    /// <param name="traceParent">Empty if that call is not traced.</param>
    public static Activity? StartHostCall(ProgramId program, string function, string traceParent)
    {
        // The VM's threads serve many programs, so whatever span is current belongs to another one.
        Activity.Current = null;
        return ActivityContext.TryParse(traceParent, null, isRemote: true, out ActivityContext parent)
            ? Describe(Source.StartActivity(function, ActivityKind.Internal, parent), program) : null;
    }

    /// <param name="began">A <see cref="Stopwatch"/> timestamp.</param>
    public static void EndCall(Activity? span, ProgramId program, string function, long began, Exception? error)
    {
        string? type = error?.GetType().Name;
        if (type is not null) span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", type);
        if (!CallDuration.Enabled) return;
        // Anyone can call a name that does not exist, which must not use up the values of the real ones.
        bool exists = error is not (ProgramNotFoundException or Palladium.MissingFunctionException);
        var tags = new TagList { Tenants.Of(program.Tenant), Deployments.Of(program.Deployment, exists), Functions.Of(function, exists) };
        if (type is not null) tags.Add("error.type", type);
        CallDuration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
    }

    /// <param name="error">The class of the Python exception that the call raises; empty if it returned.</param>
    public static void EndHostCall(Activity? span, string tenant, string function, long began, string error)
    {
        if (error.Length > 0) span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", error);
        if (!HostCallDuration.Enabled) return;
        var tags = new TagList { Tenants.Of(tenant), Functions.Of(function) };
        if (error.Length > 0) tags.Add(HostErrors.Of(error));
        HostCallDuration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
    }

    /// <param name="began">A <see cref="Stopwatch"/> timestamp.</param>
    public static void RecordUpgrade(string tenant, string deployment, bool isUpgraded, long began)
    {
        var tags = new TagList { Tenants.Of(tenant), Deployments.Of(deployment), { "iridium.upgrade.outcome", isUpgraded ? "upgraded" : "rejected" } };
        Upgrades.Add(1, tags);
        UpgradeDuration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
    }

    public static void RecordFuel(string tenant, long fuel)
    {
        if (Fuel.Enabled && fuel > 0) Fuel.Add(fuel, Tenants.Of(tenant));
    }

    private static Activity? Describe(Activity? span, ProgramId program) => span?.SetTag("iridium.tenant", program.Tenant).SetTag("iridium.program", program.Name);

    /// <summary>An attribute that takes the first values that it sees, and reports all later ones as <c>_OTHER</c>.</summary>
    private sealed class BoundedTag(string name, int maxValues)
    {
        private readonly ConcurrentDictionary<string, bool> _values = [];
        private int _count;

        public KeyValuePair<string, object?> Of(string value, bool mayAdd = true)
        {
            if (mayAdd && _count < maxValues && _values.TryAdd(value, true)) Interlocked.Increment(ref _count);
            return new(name, _values.ContainsKey(value) ? value : "_OTHER");
        }
    }
}
