using System.Diagnostics;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// The spans of the calls that one activation is running. A call that outlives an activation gets a new span in the
/// next.
/// </summary>
internal sealed class CallSpans(ProgramId program, string node) : IDisposable
{
    /// <summary>Null for a call that the sampler has rejected, so that it is not asked again.</summary>
    private readonly Dictionary<(long Sender, long Number, long Timer, long Due), Activity?> _running = [];

    /// <summary>
    /// Whether a call can have a span. A caller that waits decides that; a timer or a send starts a trace of its own.
    /// </summary>
    public static bool MayTrace(Call call) =>
        Telemetry.IsTracing && (call.CallMode != CallMode.Call || call.TraceParent.Length > 0);

    /// <summary>
    /// Returns the span of a running call, and starts it if necessary; null if the call is not sampled.
    /// </summary>
    public Activity? Of(Call call)
    {
        if (_running.TryGetValue(KeyOf(call), out Activity? span))
            return span;
        span = Telemetry.StartRun(
            program,
            node,
            call.Function,
            call.TraceParent,
            isLinked: call.CallMode != CallMode.Call
        );
        if (call.Timer != 0)
            span?.SetTag("iridium.timer", call.Timer);
        return _running[KeyOf(call)] = span;
    }

    public void End(Call call, CallResult result)
    {
        if (!_running.Remove(KeyOf(call), out Activity? span) || span is null)
            return;
        if (result.Failure != 0)
            Telemetry.Fail(span, result.Type.Length > 0 ? result.Type : $"{result.FailureKind}");
        span.Dispose();
    }

    public void Dispose()
    {
        foreach (Activity? span in _running.Values)
            span?.SetTag("iridium.call.unfinished", true).Dispose();
        _running.Clear();
    }

    // An async call continues as a copy of its message, so references cannot identify it.
    private static (long, long, long, long) KeyOf(Call call) => (call.Sender, call.Number, call.Timer, call.Due);
}
