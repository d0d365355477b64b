using Iridium.Runtime.Execution;
using Iridium.Runtime.Protocol;
using Iridium.Runtime.Workers;
using Iridium.Vm.Execution;

namespace Iridium.Runtime.Hooks;

/// <summary>Answers one <see cref="AskHook"/> in short turns, so that an endless loop holds up no other ask.</summary>
/// <param name="clock">A monotonic clock, which only ends turns and asks.</param>
/// <param name="hold">Changes the memory of its tenant's paused copies, and returns their total.</param>
internal sealed class AskRunner(
    AskHook request,
    ImageCache images,
    IEngine engine,
    Func<TimeSpan> clock,
    Func<long, long> hold,
    CancellationToken cancellationToken
) : IDisposable
{
    /// <summary>The answer must fit into a frame. The node asks again for the remaining items.</summary>
    private const long MaxBytes = 4 << 20;

    /// <summary>After this many turns, it only computes, and yields to the requests of other workers.</summary>
    private const int PromptTurns = 5;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(1);

    private readonly TimeSpan _arrived = clock();
    private readonly List<AskOutcome> _outcomes = [];
    private AskCopy? _copy;
    private long _bytes;
    private long _heldBytes;
    private int _turns;

    public bool IsComputation => _turns >= PromptTurns;

    private bool IsOver => cancellationToken.IsCancellationRequested || clock() - _arrived >= request.Budget;

    /// <returns>Null if it needs another turn.</returns>
    public HookAsked? RunTurn()
    {
        // Loading comes first, because a request without items prepares the worker.
        ProgramVersion version = images.Load(request.Code);
        TimeSpan began = clock();
        while (_copy is not null || (_outcomes.Count < request.Items.Length && _bytes < MaxBytes && !IsOver))
        {
            if (clock() - began >= Turn)
            {
                Pause();
                return null;
            }
            _copy ??= new AskCopy(request, version, request.Items[_outcomes.Count], clock);
            if ((IsOver || _copy.IsOverdue ? _copy.Stop(result: null) : _copy.RunSlice(engine)) is { } outcome)
                Add(outcome);
        }
        return new HookAsked([.. _outcomes]);
    }

    public void Dispose() => Hold(0);

    private void Add(AskOutcome outcome)
    {
        _copy = null;
        _outcomes.Add(outcome);
        _bytes += outcome.Bytes;
    }

    /// <summary>Any number of copies can be paused, so together they get only the memory of one program.</summary>
    private void Pause()
    {
        _turns++;
        long bytes = _copy?.EstimateBytes() ?? 0;
        bool hasGrown = bytes > _heldBytes;
        if (Hold(bytes) <= Math.Max(bytes, request.Limits.HeapBytes) || !hasGrown)
            return;
        const string Reason = "The asks that run at the same time use too much memory together. Use less in each.";
        Add(_copy!.Stop(CallResult.Failed(FailureKind.Limit, Reason, "MemoryError")));
        Hold(0);
    }

    private long Hold(long bytes)
    {
        long change = bytes - _heldBytes;
        _heldBytes = bytes;
        return change == 0 ? 0 : hold(change);
    }
}
