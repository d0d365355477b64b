using System.Diagnostics;
using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// The spans of the calls that one activation is running, which its worker knows by aliases. A call that outlives an
/// activation gets a new span in the next.
/// </summary>
internal sealed class CallSpans(ProgramId program, string node) : IDisposable
{
    /// <summary>
    /// A span's id is kept after its end, for the effects and timers of its call. The oldest are dropped beyond this
    /// number.
    /// </summary>
    private const int MaxEnded = 256;

    /// <summary>Bounds the node's memory if a worker starts spans and never ends them.</summary>
    private const int MaxRunning = 20_000;

    /// <summary>The node keeps each alias in memory, and an untrusted worker chooses it.</summary>
    private const int MaxAliasLength = 100;

    private readonly Dictionary<string, Activity> _running = [];

    /// <summary>
    /// The trace parent that each alias stands for; empty if the sampler has rejected a trace of its own.
    /// </summary>
    private readonly Dictionary<string, string> _parents = [];
    private readonly Queue<string> _ended = [];

    public void Start(StepNotice.SpanStarted started)
    {
        if (_running.Count >= MaxRunning || started.Span.Length > MaxAliasLength || _parents.ContainsKey(started.Span))
            return;
        string cause = Resolve(started.Cause);
        Activity? span = Telemetry.StartRun(program, node, started.Function, cause, started.IsLinked);
        _parents.Add(started.Span, span?.Id ?? (started.IsLinked ? "" : cause));
        if (span is null)
        {
            Retire(started.Span);
            return;
        }
        span.SetStartTime(started.At.UtcDateTime);
        if (started.Timer != 0)
            span.SetTag("iridium.timer", started.Timer);
        if (started.Event is { } handled)
            Telemetry.DescribeEvent(span, handled);
        _running.Add(started.Span, span);
    }

    public void End(StepNotice.SpanEnded ended)
    {
        if (!_running.Remove(ended.Span, out Activity? span))
            return;
        if (ended.Error.Length > 0)
            Telemetry.Fail(span, ended.Error);
        span.SetEndTime(ended.At.UtcDateTime).Dispose();
        Retire(ended.Span);
    }

    /// <summary>Returns the real trace parent for one that a worker has used; empty if there is none.</summary>
    public string Resolve(string traceParent) =>
        _parents.GetValueOrDefault(traceParent) ?? SpanAlias.CauseOf(traceParent);

    public void Dispose()
    {
        foreach (Activity span in _running.Values)
            span.SetTag("iridium.call.unfinished", true).Dispose();
        _running.Clear();
    }

    private void Retire(string alias)
    {
        _ended.Enqueue(alias);
        if (_ended.Count > MaxEnded)
            _parents.Remove(_ended.Dequeue());
    }
}
