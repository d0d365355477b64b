using System.Runtime.CompilerServices;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Retries;

/// <summary>Follows a replay, and knows when the running code has last waited.</summary>
/// <remarks>
/// A task has waited if a timer or another call wakes it. It also takes over the last wait of a task that creates or
/// wakes it, as in <c>await gather(sleep(1))</c>. The sleep of a task that only runs beside it does not count.
/// </remarks>
internal sealed class TaskWaits
{
    /// <summary>For the tasks and the ready callbacks. A replay can create millions, so it keeps none alive.</summary>
    private readonly ConditionalWeakTable<InstanceObject, Origin> _origins = [];
    private ProgramLoop _loop = null!;
    private Origin _running = new(0);
    private int _steps;
    private int _latestWait;

    /// <param name="Call">The async call whose task has led to the code; null if an input has.</param>
    private sealed record Origin(int LastWait, long? Call = null);

    /// <summary>The ordinal of the first step after the last wait of the running code.</summary>
    public int LastWait => _running.LastWait;

    /// <summary>Returns the ordinal of a new step.</summary>
    public int CountStep() => _steps++;

    /// <summary>Continues in the next segment, whose tasks are other objects with the same names.</summary>
    /// <param name="followsRetry">
    /// New code can have other tasks. The retry has settled which reads are old, so all start from the latest wait.
    /// </param>
    public void Follow(ProgramLoop loop, bool followsRetry)
    {
        ILookup<string?, int> earlier = (_loop?.UnfinishedTasks ?? []).ToLookup(ProgramLoop.NameOf, LastWaitOf);
        _loop = loop;
        if (followsRetry)
            _running = new Origin(_latestWait);
        foreach (InstanceObject task in loop.UnfinishedTasks)
        {
            int lastWait = followsRetry ? _latestWait : earlier[ProgramLoop.NameOf(task)].DefaultIfEmpty().Min();
            _origins.AddOrUpdate(task, new Origin(lastWait));
        }
    }

    /// <summary>Notes that a call or, unless it is <see cref="LoopStep.None"/>, a step of the loop begins.</summary>
    public void Begin(LoopStep step)
    {
        // A turn adds callbacks only at the ends of the queue, so this does not visit all of them each time.
        ClaimNew(_loop.ListReady(isBackward: false));
        ClaimNew(_loop.ListReady(isBackward: true));
        _running = step switch
        {
            LoopStep.None or LoopStep.Fire or LoopStep.Cancel => new Origin(EndWait()),
            LoopStep.Deliver => new Origin(0),
            LoopStep.Run => Resume(),
            // These continue the previous turn. A condition of until() holds because of what that has changed.
            _ => _running,
        };
    }

    /// <summary>Notes that a blocking wait of the running code has ended.</summary>
    public void Wake() => SetLastWait(EndWait());

    /// <summary>Notes that the running code has not waited since it requested a step.</summary>
    public void ContinueFrom(RecordedStep step) => SetLastWait(step.LastWait);

    private void SetLastWait(int lastWait)
    {
        _running = _running with { LastWait = lastWait };
        if (_loop.CurrentTask is { } task)
            _origins.AddOrUpdate(task, _running);
    }

    private int EndWait()
    {
        _latestWait = _steps;
        return _steps;
    }

    private int LastWaitOf(InstanceObject task) => _origins.TryGetValue(task, out Origin? own) ? own.LastWait : 0;

    private void ClaimNew(IEnumerable<InstanceObject?> handles)
    {
        foreach (InstanceObject? handle in handles)
        {
            if (handle is null || !_origins.TryAdd(handle, _running))
                return;
        }
    }

    private Origin Resume()
    {
        InstanceObject? handle = _loop.ListReady(isBackward: false).FirstOrDefault();
        if (handle is null || !_origins.TryGetValue(handle, out Origin? waker))
            return _running;
        if (ProgramLoop.TaskOf(handle) is not { } task)
            return waker;
        long call = Math.Max(0, ProgramLoop.CallOf(task));
        int woken = (waker.Call ?? call) == call ? waker.LastWait : EndWait();
        var resumed = new Origin(Math.Max(woken, LastWaitOf(task)), call);
        _origins.AddOrUpdate(task, resumed);
        return resumed;
    }
}
