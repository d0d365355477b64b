using Google.Protobuf;

namespace Iridium.Runtime.Execution;

/// <summary>
/// The graceful end of a service. After <c>end(me())</c> it accepts no new call, and drains: what it has accepted runs
/// until nothing is ready or in flight. Then it cancels the tasks that still wait, and ends when they have. Another
/// program's <c>end()</c> starts with the cancellation.
/// </summary>
/// <remarks>
/// The two phases together take at most <c>call-timeout</c>, apart from the time for which they <see cref="Hold"/>.
/// Only a live program looks at the deadlines, or decides that a phase is over, and it writes a record when it does.
/// </remarks>
internal sealed class Ending(ProgramClock clock, ProgramSnapshot snapshot)
{
    /// <summary>
    /// How many requests of other programs are remembered. Each is repeated while it waits, and one that was forgotten
    /// would end the program's successor.
    /// </summary>
    private const int MaxCauses = 1000;

    /// <summary>
    /// After this many requests, nothing stops the time of a phase. Tasks that poll under a rate limit, or code that
    /// swallows its cancellation, would otherwise keep the program from ending.
    /// </summary>
    private const int MaxRequests = 1000;

    private readonly List<ByteString> _causes = [.. snapshot.EndedBy];
    private EndingState? _state = snapshot.Ending;
    private long? _heldSince;
    private long? _deadlineBeforeGrace;

    public bool HasBegun => _state is not null;

    /// <summary>Null unless it has begun.</summary>
    public EndingPhase? Phase => _state?.Phase;

    /// <summary>Whether the draining is over.</summary>
    public bool IsCancelling => _state is { Phase: not EndingPhase.Draining };

    /// <summary>Whether a limit can still undo the call of <c>end(me())</c>.</summary>
    public bool IsUndoable => _state is { IsUndoable: true };

    public bool FreesName => _state is { FreesName: true };

    public ProgramStatus Status => (ProgramStatus)_state!.Status;

    /// <summary>The number of the async call that waits for the code that has called <c>end(me())</c>, or 0.</summary>
    public long Caller => _state?.Caller ?? 0;

    /// <summary>When the current phase is cut short, on the monotonic clock.</summary>
    public long? Deadline => _heldSince is null ? _state?.Deadline : null;

    /// <summary>
    /// Whether the activation has found host calls without a result, and does not know yet whether they had stopped the
    /// time. No record says so. If they only wait for a decision, each activation would otherwise prolong the phase.
    /// </summary>
    public bool IsDeadlineInDoubt { get; set; }

    /// <summary>The function or the program that has called <c>end()</c>; empty if none has.</summary>
    public string By => _state?.By ?? "";

    /// <summary>Whether a timer can still fire. Only those do that were due at the call of <c>end(me())</c>.</summary>
    public bool Allows(ScheduledCall timer) =>
        _state is null
        || (_state.Phase == EndingPhase.Draining && timer.Due <= _state.Began && timer.Number < _state.HostCall);

    /// <summary>When the event was published whose handler has called <c>end(me())</c>; otherwise null.</summary>
    public long? EventAt => _state is { HasEventAt: true } ? _state.EventAt : null;

    /// <summary>Returns whether the ending event has come before a timer, which is then void.</summary>
    /// <remarks>After a pause, a reminder is already due when a timely payment ends its instance.</remarks>
    public bool Precedes(Call timed, long timer, long due) =>
        due > EventAt
        && timer <= _state!.HostCallsBefore
        && timed is { Sender: 0 } and ({ IsDelayed: true } or { Schedule: not 0 });

    public bool WasRequestedBy(Guid cause) => _causes.Contains(Causation.ToBytes(cause));

    /// <summary>Handles <c>end(me())</c>.</summary>
    /// <param name="publishedAt">The Unix millisecond of the event for which the code runs; 0 if there is none.</param>
    public void Begin(RuntimeMachine machine, bool freesName, long publishedAt, string by)
    {
        bool isFirst = _state is null;
        _state ??= new EndingState
        {
            Status = (int)ProgramStatus.Completed,
            Deadline = clock.After(TimeSpan.FromMilliseconds(machine.CallTimeout) - CleanupTime(machine.CallTimeout)),
            Caller = machine.Loop.FindWaiter().Call,
            Began = clock.Monotonic,
            HostCall = machine.HostCalls + 1,
            IsUndoable = true,
            By = by,
        };
        _state.FreesName |= freesName;
        if (isFirst && publishedAt > 0)
            (_state.EventAt, _state.HostCallsBefore) = (clock.EndOfMillisecond(publishedAt), machine.HostCallsBefore);
    }

    public void Apply(EndRequest request)
    {
        ProgramStatus status = request.IsCompletion ? ProgramStatus.Completed : ProgramStatus.Terminated;
        _state ??= new EndingState { Status = (int)status, By = request.By };
        _state.FreesName |= request.FreesName;
        _state.IsUndoable = false;
        if (_state.Phase == EndingPhase.Draining)
        {
            _state.Phase = EndingPhase.Cancelling;
            (_state.Deadline, _state.Requests, _heldSince, _deadlineBeforeGrace) = (request.Deadline, 0, null, null);
        }
        if (!request.Cause.IsEmpty)
            _causes.Add(request.Cause);
        if (_causes.Count > MaxCauses)
            _causes.RemoveAt(0);
    }

    public void NoteTasksCancelled() => _state!.Phase = EndingPhase.CleaningUp;

    public void NoteRequest()
    {
        _state?.Requests += 1;
        _deadlineBeforeGrace = null;
    }

    /// <summary>Notes an attempt's outcome other than the wait for a decision.</summary>
    /// <param name="callTimeout">Milliseconds.</param>
    public void NoteOutcome(long callTimeout)
    {
        if (IsDeadlineInDoubt && _state is { Requests: <= MaxRequests })
        {
            Hold(false);
            Extend(callTimeout);
        }
        IsDeadlineInDoubt = false;
    }

    /// <summary>Stops the phase's time while it waits for the host, or lets it run again.</summary>
    public void Hold(bool isHeld)
    {
        _state?.Deadline += clock.Monotonic - (_heldSince ?? clock.Monotonic);
        _heldSince = isHeld && _state is { Requests: <= MaxRequests } ? clock.Monotonic : null;
    }

    /// <summary>
    /// Gives the phase time after an outage, which would otherwise prevent the <c>finally</c> blocks.
    /// </summary>
    /// <param name="callTimeout">Milliseconds.</param>
    public void Extend(long callTimeout)
    {
        _state?.Deadline = Math.Max(_state.Deadline, clock.After(CleanupTime(callTimeout)));
        _deadlineBeforeGrace = null;
    }

    /// <summary>Lets a task take a result that has arrived before a pause, although the deadline has passed.</summary>
    /// <param name="callTimeout">Milliseconds.</param>
    public void BeginGrace(long callTimeout)
    {
        if (Deadline is not { } deadline || deadline > clock.Monotonic)
            return;
        Extend(callTimeout);
        _deadlineBeforeGrace = deadline;
    }

    /// <summary>
    /// Takes that time back if the program waits without a new request, or each activation would prolong the phase.
    /// </summary>
    public void EndGrace()
    {
        if (_deadlineBeforeGrace is { } deadline)
            _state?.Deadline = deadline;
        _deadlineBeforeGrace = null;
    }

    public void Undo()
    {
        if (IsUndoable)
            _state = null;
    }

    public void Confirm() => _state?.IsUndoable = false;

    /// <summary>The program starts again.</summary>
    public void Clear() => (_state, _deadlineBeforeGrace) = (null, null);

    public void Save(ProgramSnapshot snapshot)
    {
        snapshot.Ending = _state;
        snapshot.EndedBy.AddRange(_causes);
    }

    /// <summary>Returns the part of <c>call-timeout</c>, given in milliseconds, that cancelled tasks get.</summary>
    public static TimeSpan CleanupTime(long callTimeout) => TimeSpan.FromMilliseconds(callTimeout / 3);
}
