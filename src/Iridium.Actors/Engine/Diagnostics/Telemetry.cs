using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Iridium.Palladium.Errors;

namespace Iridium.Actors.Engine.Diagnostics;

/// <summary>
/// The runtime's metrics and spans, under the name <c>Iridium</c>. A replay records none. Keys of programs are never
/// attributes of metrics.
/// </summary>
internal static class Telemetry
{
    public const string Name = "Iridium";

    public static readonly Meter Meter = new(Name);

    private static readonly ActivitySource Source = new(Name);

    private static readonly Histogram<double> CallDuration = CreateDuration(
        "iridium.call.duration",
        "How long a client waited for a call or a send."
    );

    private static readonly Histogram<double> HostCallDuration = CreateDuration(
        "iridium.host_call.duration",
        "How long a program waited for a host function."
    );

    private static readonly Counter<long> Fuel = Meter.CreateCounter<long>(
        "iridium.program.fuel",
        "{fuel}",
        "The fuel that programs have used."
    );

    private static readonly Counter<long> Upgrades = Meter.CreateCounter<long>(
        "iridium.program.upgrades",
        "{upgrade}",
        "Programs that were upgraded to a new version, or rejected it."
    );

    private static readonly Histogram<double> UpgradeDuration = CreateDuration(
        "iridium.program.upgrade.duration",
        "How long a program computed its upgrade."
    );

    private static readonly Counter<double> RequestCpuTime = Meter.CreateCounter<double>(
        "iridium.request.cpu.time",
        "s",
        "The node's own CPU time for a tenant's requests that have ended."
    );

    private static readonly Counter<double> RequestStoreTime = Meter.CreateCounter<double>(
        "iridium.request.store.time",
        "s",
        "The duration of the reads of the store for a tenant's requests."
    );

    private static readonly UpDownCounter<long> RequestMemory = Meter.CreateUpDownCounter<long>(
        "iridium.request.memory",
        "By",
        "The memory of a tenant's large bodies, and of its responses that wait for their clients."
    );

    private static readonly Counter<long> Rejections = Meter.CreateCounter<long>(
        "iridium.request.rejections",
        "{request}",
        "A tenant's requests that were over a limit, by the limit's name."
    );

    private static readonly Counter<long> LimitedCalls = Meter.CreateCounter<long>(
        "iridium.rate_limit.calls",
        "{call}",
        "Calls that were granted a permit of a rate limit, were queued in the store, or have paused the limit."
    );

    private static readonly UpDownCounter<long> WaitingCalls = Meter.CreateUpDownCounter<long>(
        "iridium.rate_limit.waiting",
        "{call}",
        "The calls that wait for a rate limit in the store. The node that keeps the limits counts them."
    );

    private static readonly BoundedTag Tenants = new("iridium.tenant", 100);

    private static readonly BoundedTag Deployments = new("iridium.deployment", 200);

    private static readonly BoundedTag Functions = new("iridium.function", 500);

    private static readonly BoundedTag HostErrors = new("error.type", 50);

    public static Histogram<double> QueueTime { get; } =
        CreateDuration("iridium.call.queue.duration", "How long a call waited in its program's queue.");

    public static Histogram<double> TimerLateness { get; } =
        CreateDuration("iridium.timer.lateness", "How long after its time a timer fired.");

    public static Counter<long> Activations { get; } =
        Meter.CreateCounter<long>(
            "iridium.program.activations",
            "{activation}",
            "Programs that were created or brought into memory."
        );

    public static Counter<long> WorkerFailures { get; } =
        Meter.CreateCounter<long>(
            "iridium.worker.failures",
            "{worker}",
            "Workers that died, or were ended for a fault."
        );

    public static UpDownCounter<long> ActiveWorkers { get; } =
        Meter.CreateUpDownCounter<long>(
            "iridium.worker.active",
            "{worker}",
            "The worker processes that are ready, by their confinement."
        );

    public static UpDownCounter<long> WaitingWorkers { get; } =
        Meter.CreateUpDownCounter<long>(
            "iridium.worker.waiting",
            "{worker}",
            "The workers that wait for their turn to start."
        );

    public static UpDownCounter<long> WorkerMemory { get; } =
        Meter.CreateUpDownCounter<long>(
            "iridium.worker.memory",
            "By",
            "The memory that worker processes share with no other."
        );

    public static Counter<double> WorkerCpuTime { get; } =
        Meter.CreateCounter<double>(
            "iridium.worker.cpu.time",
            "s",
            "The CPU time that workers have used after their start."
        );

    public static UpDownCounter<long> ActivePrograms { get; } =
        Meter.CreateUpDownCounter<long>("iridium.program.active", "{program}", "The programs in memory.");

    public static UpDownCounter<long> ReservedMemory { get; } =
        Meter.CreateUpDownCounter<long>(
            "iridium.program.memory.reserved",
            "By",
            "The memory that active programs have reserved."
        );

    public static bool IsTracing => Source.HasListeners();

    /// <summary>Starts the span of a client's call or send, as a child of the current one.</summary>
    public static Activity? StartCall(ProgramId program, string function, bool isSend)
    {
        (string name, ActivityKind kind) = isSend ? ("send", ActivityKind.Producer) : ("call", ActivityKind.Client);
        return IsTracing ? Describe(Source.StartActivity(name, kind), program, function) : null;
    }

    /// <summary>Starts the span in which a program runs a call. It does not become the current span.</summary>
    /// <param name="cause">The <c>traceparent</c> of what made the call; empty if that is not traced.</param>
    /// <param name="isLinked">
    /// Whether the span starts a trace that links to its cause. Timers and sends do, because each can cause the next
    /// without end.
    /// </param>
    /// <returns>Null if the span is not sampled.</returns>
    public static Activity? StartRun(ProgramId program, string node, string function, string cause, bool isLinked)
    {
        bool hasCause = ActivityContext.TryParse(cause, null, isRemote: true, out ActivityContext context);
        // The actors' threads serve many programs, so they must have no current span.
        Activity.Current = null;
        ActivityLink[]? links = isLinked && hasCause ? [new(context)] : null;
        Activity? span =
            isLinked ? Source.StartActivity("run", ActivityKind.Consumer, default(ActivityContext), links: links)
            : hasCause ? Source.StartActivity("run", ActivityKind.Server, context)
            : null;
        if (span is { Recorded: false })
            span.Dispose();
        Activity.Current = null;
        return span is { Recorded: true } ? Describe(span, program, function)!.SetTag("iridium.node", node) : null;
    }

    /// <summary>Names a run's event by OpenTelemetry's conventions for messaging and for CloudEvents.</summary>
    public static void DescribeEvent(Activity span, EventAttributes handled)
    {
        span.SetTag("messaging.system", "iridium").SetTag("messaging.operation.type", "process");
        span.SetTag("messaging.operation.name", span.OperationName);
        Set(handled.Id, "messaging.message.id", "cloudevents.event_id");
        Set(handled.Type, "messaging.destination.name", "cloudevents.event_type");
        Set(handled.Subject, "messaging.message.conversation_id", "cloudevents.event_subject");
        Set(handled.Source, "cloudevents.event_source");

        // An untrusted worker has sent the value.
        void Set(string value, params ReadOnlySpan<string> names)
        {
            foreach (string name in names)
                span.SetTag(name, value is "" ? null : Excerpt.Of(value, 2 * Names.MaxBytes));
        }
    }

    public static void Fail(Activity? span, string type) =>
        span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", type);

    /// <summary>Starts the span of a host function, as a child of the call that caused it.</summary>
    /// <param name="traceParent">Empty if that call is not traced.</param>
    public static Activity? StartHostCall(ProgramId program, string function, string traceParent)
    {
        // The actors' threads serve many programs, so whatever span is current belongs to another one.
        Activity.Current = null;
        return ActivityContext.TryParse(traceParent, null, isRemote: true, out ActivityContext parent)
            ? Describe(Source.StartActivity(function, ActivityKind.Internal, parent), program)
            : null;
    }

    /// <param name="began">A <see cref="Stopwatch"/> timestamp.</param>
    public static void EndCall(Activity? span, ProgramId program, string function, long began, Exception? error)
    {
        string? type = error?.GetType().Name;
        if (type is not null)
            Fail(span, type);
        if (!CallDuration.Enabled)
            return;
        // Anyone can call a name that does not exist, which must not use up the values of the real ones.
        bool exists = error is not (ProgramNotFoundException or Palladium.MissingFunctionException);
        var tags = new TagList
        {
            Tenants.Of(program.Tenant),
            Deployments.Of(program.Deployment, exists),
            Functions.Of(function, exists),
        };
        if (type is not null)
            tags.Add("error.type", type);
        CallDuration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
    }

    /// <param name="error">The class of the Python exception that the call raises; empty if it returned.</param>
    public static void EndHostCall(Activity? span, string tenant, string function, long began, string error)
    {
        if (error.Length > 0)
            Fail(span, error);
        if (!HostCallDuration.Enabled)
            return;
        var tags = new TagList { Tenants.Of(tenant), Functions.Of(function) };
        if (error.Length > 0)
            tags.Add(HostErrors.Of(error));
        HostCallDuration.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
    }

    public static void RecordUpgrade(string tenant, string deployment, bool isUpgraded, TimeSpan duration)
    {
        var tags = new TagList
        {
            Tenants.Of(tenant),
            Deployments.Of(deployment),
            { "iridium.upgrade.outcome", isUpgraded ? "upgraded" : "rejected" },
        };
        Upgrades.Add(1, tags);
        UpgradeDuration.Record(duration.TotalSeconds, tags);
    }

    public static void RecordFuel(string tenant, long fuel)
    {
        if (Fuel.Enabled && fuel > 0)
            Fuel.Add(fuel, Tenants.Of(tenant));
    }

    public static void RecordRequest(string tenant, TimeSpan cpuTime)
    {
        if (RequestCpuTime.Enabled)
            RequestCpuTime.Add(cpuTime.TotalSeconds, Tenants.Of(tenant));
    }

    public static void RecordStoreRead(string tenant, TimeSpan duration) =>
        RequestStoreTime.Add(duration.TotalSeconds, Tenants.Of(tenant));

    public static void RecordBufferedBytes(string tenant, long change) => RequestMemory.Add(change, Tenants.Of(tenant));

    public static void RecordRejection(string tenant, string limit) =>
        Rejections.Add(1, Tenants.Of(tenant), new("iridium.limit", limit));

    public static void RecordRateLimit(string limit, string tenant, string outcome) =>
        LimitedCalls.Add(1, Tenants.Of(tenant), new("iridium.limit", limit), new("iridium.limit.outcome", outcome));

    public static void RecordWaitingCalls(string limit, string tenant, long change) =>
        WaitingCalls.Add(change, Tenants.Of(tenant), new("iridium.limit", limit));

    /// <remarks>The default buckets are meant for milliseconds, and would put nearly everything in the first.</remarks>
    private static Histogram<double> CreateDuration(string name, string description)
    {
        double[] seconds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
        var advice = new InstrumentAdvice<double> { HistogramBucketBoundaries = seconds };
        return Meter.CreateHistogram(name, "s", description, tags: null, advice);
    }

    /// <param name="function">The program's function, which the span is then named after.</param>
    private static Activity? Describe(Activity? span, ProgramId program, string? function = null)
    {
        if (span is not { IsAllDataRequested: true })
            return span;
        if (function is not null)
            span.DisplayName = $"{span.OperationName} {program.Deployment}.{function}";
        return span.SetTag("iridium.tenant", program.Tenant).SetTag("iridium.program", program.Name);
    }

    /// <summary>Makes room for new names in the attributes, for a test that shares its process with others.</summary>
    public static void ForgetNames()
    {
        Tenants.Clear();
        Deployments.Clear();
        Functions.Clear();
    }

    /// <summary>
    /// An attribute that takes the first values that it sees, and reports all later ones as <c>_OTHER</c>.
    /// </summary>
    private sealed class BoundedTag(string name, int maxValues)
    {
        private readonly ConcurrentDictionary<string, bool> _values = [];
        private int _count;

        public void Clear()
        {
            _values.Clear();
            Volatile.Write(ref _count, 0);
        }

        public KeyValuePair<string, object?> Of(string value, bool mayAdd = true)
        {
            if (_values.ContainsKey(value))
                return new(name, value);
            if (!mayAdd || _count >= maxValues)
                return new(name, "_OTHER");
            if (_values.TryAdd(value, true))
                Interlocked.Increment(ref _count);
            return new(name, value);
        }
    }
}
