using System.Collections.Immutable;
using Iridium.Palladium.Debugging;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Runs;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Workers;

/// <summary>Collects the notices of one program's step.</summary>
internal sealed class StepObserver(ProgramRuntime runtime) : IRuntimeObserver
{
    private readonly List<StepNotice> _notices = [];

    /// <summary>
    /// The aliases of the running calls' spans. An async call continues as a copy of its message, so a reference cannot
    /// identify it.
    /// </summary>
    private Dictionary<(long Sender, long Number, long Timer, long Due), string>? _spans;

    /// <inheritdoc cref="Step.IsTracing"/>
    public bool IsTracing { get; set; }

    public RunLog Runs { get; } = new(runtime);

    public void Note(StepNotice notice) => _notices.Add(notice);

    public ImmutableArray<StepNotice> TakeNotices()
    {
        ImmutableArray<StepNotice> notices = [.. _notices];
        _notices.Clear();
        return notices;
    }

    public void CallDequeued(TimeSpan waited) => Note(new StepNotice.CallDequeued(waited));

    public void TimerFired(TimeSpan lateness) => Note(new StepNotice.TimerFired(lateness));

    public void TimerChanged(ScheduledCall timer, RunStatus status, string reason) => Runs.Note(timer, status, reason);

    public void MessagePosted(ScheduledCall message) => Runs.Send(message);

    public void MessageEnded(ScheduledCall message, IResponse response) => Runs.Deliver(message, response);

    public void CallAccepted(Call call) => Runs.Accept(call);

    public void CallWithdrawn(Call call, CallResult result) => Runs.Drop(call, result);

    public void CallStarted(Call call)
    {
        SpanOf(call);
        Runs.Start(call);
    }

    public void RunEnded(RunExit exit) => Runs.Clear();

    /// <remarks>
    /// A replay rebuilds timers, whose spans are gone. The cause of such a span is the nearest that is known.
    /// </remarks>
    public string? TraceParentOf(Call call)
    {
        if (SpanOf(call) is { } span)
            return span;
        bool inheritsCause = call.CallMode == CallMode.Call || !runtime.IsLive;
        return inheritsCause && call.TraceParent.Length > 0 ? call.TraceParent : null;
    }

    public void CallFinished(Call? call, CallResult result)
    {
        if (call is null)
            return;
        Runs.Finish(call, result);
        if (_spans is not null && _spans.Remove(KeyOf(call), out string? span))
            Note(new StepNotice.SpanEnded(span, ErrorOf(result), DateTimeOffset.UtcNow));
        // The runtime reports all other failures itself.
        if (call.CallMode == CallMode.Call && result.FailureKind == FailureKind.Raised)
            Note(new StepNotice.Raised(result.ToFailure(runtime.Now, call.Function), runtime.IsLive));
    }

    private static string ErrorOf(CallResult result) =>
        result.Failure == 0 ? ""
        : result.Type.Length > 0 ? result.Type
        : $"{result.FailureKind}";

    /// <remarks>A task that continues in a later activation no longer has its arguments.</remarks>
    private static EventAttributes? EventOf(Call call)
    {
        if (call.Event is null || call.Arguments.IsEmpty)
            return null;
        Value given = CallPreview.PositionalOf(CallPreview.Read(call.Arguments.Memory).Ref).FirstOrDefault();
        return new(TextOf("id"), TextOf("type"), TextOf("subject"), TextOf("source"));

        string TextOf(string name) => CallPreview.FieldOf(given, name).String ?? "";
    }

    private static (long, long, long, long) KeyOf(Call call) => (call.Sender, call.Number, call.Timer, call.Due);

    /// <summary>
    /// Returns the alias of a running call's span, and starts the span if necessary. A caller that waits decides
    /// whether there is one. A timer or a send starts a trace of its own.
    /// </summary>
    private string? SpanOf(Call call)
    {
        bool isLinked = call.CallMode != CallMode.Call;
        bool lacksParent = !isLinked && call.TraceParent.Length == 0;
        if (!IsTracing || !runtime.IsLive || lacksParent)
            return null;
        _spans ??= [];
        if (_spans.TryGetValue(KeyOf(call), out string? known))
            return known;
        string span = SpanAlias.Create($"{Random.Shared.NextInt64():x}", call.TraceParent);
        _spans.Add(KeyOf(call), span);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        Note(
            new StepNotice.SpanStarted(span, call.Function, call.TraceParent, isLinked, call.Timer, now)
            {
                Event = EventOf(call),
            }
        );
        return span;
    }
}
