using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Workers;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// The node's side of one activation of one program. It keeps the phase, and passes each input to the parts that decide
/// on it. Neither it nor they have I/O, a clock or threads: the <see cref="IActivationHost"/> performs their effects.
/// No part changes the phase or calls the machine. The program itself is in a worker.
/// </summary>
/// <remarks>
/// <code>
///    .---- Parked --------. (it leaves its worker during a host function)
///    v                    |
/// Starting --loaded--> Running --passivate--> Passivating --committed--> Deactivated
///                         |  \--an unnamed script has ended--> Retired        ^
///                         \--the store, the worker or a bug fails--> Releasing
/// </code>
/// <list type="bullet">
/// <item>
/// <b>A call is not lost.</b> Its sender repeats it until it has a reply, and the <see cref="CommitGate"/> holds that
/// reply, like every effect, until the commits before it have succeeded.
/// </item>
/// <item>
/// <b>A call does not run twice.</b> The commit that accepts it also records its sender and number, or its idempotency
/// key, so every later activation recognizes a copy. Each commit requires this activation's epoch and its predecessor
/// in the journal, so of two activations only one can commit. A successor of the program recognizes no copy, so it
/// accepts no request that is older than the deletion; see <see cref="DeletionLog"/>.
/// </item>
/// <item>
/// <b>After any failure the activation simply ends.</b> Nothing has left it that was not committed, and it tells its
/// <see cref="ReplyRouter"/> to ask again. Whether its last commit has succeeded does not matter, because the next
/// activation starts from the store.
/// </item>
/// </list>
/// <para>
/// At most one step and one commit are in flight. Steps continue during a commit, and the next commit takes them all.
/// </para>
/// </remarks>
internal sealed class ActivationMachine
{
    /// <summary>The pause after a failure, before the program can be activated again.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    private readonly Activation _activation;
    private readonly ActivationSettings _node;
    private readonly IActivationHost _host;
    private readonly CatalogRow _row;
    private readonly RequestQueue _requests;
    private readonly ReplyRouter _callers;
    private readonly StepInputs _inputs;
    private readonly OwnershipCheck _ownership;
    private readonly InboxCheck _inbox;
    private readonly CommitGate _gate = new();
    private readonly StepChannel _steps;
    private readonly PendingWork _work;
    private readonly OutputFeed _output;
    private readonly MemoryUse _memory;
    private readonly ProgramLoader _loader;
    private readonly Probation _probation;
    private readonly RequestIntake _intake;
    private readonly RequestBatcher _batcher;
    private readonly StepPlanner _planner;
    private readonly StepRecorder _recorder;
    private readonly CommitPipeline _commits;
    private readonly Passivator _passivator;
    private readonly RowRelease _release;
    private Phase _phase = Phase.Starting;
    private bool _isDiscarded;
    private bool _leavesWhenLive;

    /// <param name="record">The program's row under a new epoch.</param>
    public ActivationMachine(Activation activation, ProgramRecord record, ActivationSettings node, IActivationHost host)
    {
        _activation = activation;
        _node = node;
        _host = host;
        _row = new CatalogRow(activation, record, node.NodeId, node.Options.Store, node.Logger);
        _requests = new RequestQueue(activation.IsNew);
        _callers = new ReplyRouter(activation, host);
        _inputs = new StepInputs(activation);
        _ownership = new OwnershipCheck(activation, _row, _gate, host);
        var timers = new ActivationTimers(host);
        _inbox = new InboxCheck(_row, _inputs, timers, host);
        _steps = new StepChannel(activation, _row, _inputs, _gate, host);
        _work = new PendingWork(activation, _steps, _inputs, _requests, _callers, _gate, host);
        _output = new OutputFeed(activation, _steps, _work, _callers, host);
        _memory = new MemoryUse(activation, _row, _steps, _work, _requests, _callers, _output, host);
        _loader = new ProgramLoader(activation, _row, node, host);
        _probation = new Probation(activation, _row, _steps, host);
        _intake = new RequestIntake(activation, _row, _requests, _callers, _ownership, node, host);
        _batcher = new(activation, _row, _steps, _inputs, _requests, _callers, _ownership, _output, node, host);
        _planner = new StepPlanner(activation, _row, _steps, _inputs, _batcher, _gate, _output, timers, host);
        _recorder = new StepRecorder(activation, _row, _steps, _inputs, host);
        _commits = new CommitPipeline(activation, _row, _steps, _gate, _callers, _output, _memory, timers, host);
        _passivator = new Passivator(activation, _row, _steps, _work, _output, node.Options, host);
        _release = new RowRelease(activation, node, host);
    }

    private enum Phase
    {
        /// <summary>The program is in no worker. The activation keeps its row, and its calls continue.</summary>
        Parked,
        Starting,
        Running,
        Passivating,
        Releasing,
        Retired,
        Deactivated,
    }

    public bool NeedsWorker => _work.NeedsWorker;

    public bool IsCommitting => _work.IsCommitting;

    public DateTimeOffset? NextWakeUp => _work.NextWakeUp;

    /// <summary>Whether the activation has given up its program, and only turns requests away.</summary>
    public bool IsClosed => _phase >= Phase.Releasing;

    /// <param name="isAdmitted">
    /// Whether the node has room for the program. Otherwise it starts with <see cref="OnSettingsChanged"/>.
    /// </param>
    public void Start(bool isAdmitted)
    {
        _passivator.Start();
        if (isAdmitted)
            Load();
        else
            _loader.WaitForMemory();
    }

    /// <summary>The program's memory, worker, limits or version may have changed.</summary>
    /// <param name="isAdmitted">Whether the node has room for it.</param>
    /// <param name="isInWrongWorker">Whether its tenant now uses another worker.</param>
    public void OnSettingsChanged(bool isAdmitted, bool isInWrongWorker)
    {
        if (isAdmitted)
            Load();
        // A named program follows its tenant to another worker. An unnamed one cannot.
        if (isInWrongWorker && _activation.IsNamed)
            OnPassivate(Passivation.Ordinary);
        Continue();
    }

    /// <summary>It is the program's turn to be on probation.</summary>
    /// <param name="group">How many suspects share the turn.</param>
    public void OnTurn(int group)
    {
        if (_phase == Phase.Starting)
            _loader.LoadOnProbation(group);
    }

    /// <param name="stored">Null if another activation has claimed the program.</param>
    public void OnLoaded(StoredProgram? stored)
    {
        if (_phase != Phase.Starting)
            return;
        if (stored is null)
        {
            Coverage.Reach(RareBranch.ClaimLostBeforeReplay);
            Deactivate(isInDoubt: true);
            return;
        }
        Open(stored);
    }

    public void OnRequest(Requester requester)
    {
        Request request = requester.Request;
        if (_phase > Phase.Running)
        {
            _callers.TurnAway(requester, _phase == Phase.Retired ? _output.AnswerRetired(requester) : new Resend());
            return;
        }
        if (_intake.FindMissingHost(request) is { } missing)
        {
            _callers.TurnAway(requester, missing);
            // The event's next attempt places the program anew, and so finds a node that has joined meanwhile.
            if (_steps.IsLive)
                OnPassivate(Passivation.Pressure);
            return;
        }
        _passivator.NoteRequest(request);
        _planner.NoteRequest(request);
        if (request.Body is Invoke { Event: { } mark })
            _inbox.NoteEvent(mark.PublishedAt);
        if (_phase == Phase.Starting)
            _loader.NoteRequest(request);
        if (!_intake.TryAdd(requester, isStarting: _phase == Phase.Starting))
        {
            // The pause may have ended, and then the request must not wait for this activation's turn to leave.
            if (_activation.IsPaused)
                Continue();
            return;
        }
        Continue();
    }

    /// <param name="isTaken">False also if the store could not be read. The node's lease covers that case.</param>
    public void OnRowChecked(bool isTaken)
    {
        _ownership.Complete();
        if (isTaken && !IsClosed)
        {
            Coverage.Reach(RareBranch.RowFoundTaken);
            Deactivate();
        }
        Continue();
    }

    /// <param name="results">What the store held for the first lookups of the batch.</param>
    public void OnLookedUp(RequestQueue.Lookup[] batch, CallResult?[] results)
    {
        _requests.CompleteLookups(batch, results);
        Continue();
    }

    /// <param name="hashes">Null if the keys could not be read, so that each is looked up.</param>
    public void OnKeysRead(IReadOnlyList<ulong>? hashes)
    {
        if (hashes is not null)
            _requests.Keys.Load(hashes);
        Continue();
    }

    /// <param name="body">Null if it could not be fetched.</param>
    public void OnTransferred(IRequest? body)
    {
        if (_phase > Phase.Running)
            return;
        _batcher.CompleteTransfer(body);
        Continue();
    }

    public void OnInput(StepInput input)
    {
        if (_phase > Phase.Running)
            return;
        _inputs.Add(input with { At = _host.Now });
        _passivator.NoteOutcome();
        Continue();
    }

    /// <summary>Another program has accepted a call of this one, and has no result for it yet.</summary>
    public void OnAccepted(StepInput.MessageAccepted accepted)
    {
        if (_phase <= Phase.Running)
            _planner.NoteAccepted(accepted);
    }

    public void OnTimer(ActivationTimer timer)
    {
        if (timer == ActivationTimer.Release && _phase == Phase.Releasing)
            _release.Write();
        if (IsClosed)
            return;
        _planner.NoteFired(timer);
        switch (timer)
        {
            case ActivationTimer.CheckIdle when _phase is Phase.Starting or Phase.Running:
                _recorder.Flush();
                _loader.StopWaitingForRequest();
                if (_passivator.CheckIdle() && !_passivator.TryBeginParking())
                    BeginPassivation(Passivation.Ordinary);
                break;
            case ActivationTimer.Claim:
                _loader.StopWaitingForRequest();
                break;
            case ActivationTimer.Continue:
                _probation.Check(_planner.IsHeldBack);
                break;
            case ActivationTimer.Evict when _phase <= Phase.Running:
                if (_passivator.CheckEviction() && !_passivator.TryBeginParking())
                    OnPassivate(Passivation.Ordinary);
                break;
            // Other programs may be waiting for its memory, and the store has all that it has committed.
            case ActivationTimer.Leave:
                if (_passivator.CheckDeadline())
                    Fail(new ActivationFailure("its worker did not hand it over in time"), TimeSpan.Zero);
                break;
        }
        Continue();
    }

    /// <summary>The answer to the step in flight has arrived.</summary>
    public void OnAnswer(WorkerResponse answer)
    {
        if (IsClosed)
            return;
        Invariant.Require(_steps.IsInFlight, "A worker answers only the step that is in flight.");
        _recorder.Bill(answer.Fuel);
        switch (answer)
        {
            case WorkerLost lost:
                OnLost(lost);
                break;
            case RequestFailed failed:
                Fail(WorkerRequests.ToException(failed));
                break;
            case StepResult result when _steps.Accept(result) is { } violation:
                Distrust(violation);
                break;
            case StepResult result:
                OnStepped(result);
                break;
            case CreationRefused refused when _activation.IsNew && _steps.Program is null && _callers.HasDelivered:
                OnCreationRefused(refused);
                break;
            default:
                Distrust($"it answered a step with {answer.GetType().Name}");
                break;
        }
    }

    /// <summary>The program's worker has ended. A step in flight has its own answer, which says more.</summary>
    public void OnWorkerLost(WorkerLost lost)
    {
        if (_phase < Phase.Running)
            Load();
        else if (!IsClosed && !_steps.IsInFlight)
            OnLost(lost);
    }

    /// <inheritdoc cref="Workers.IWorkerUser.Evict"/>
    public void OnEvict()
    {
        if (_phase is Phase.Starting or Phase.Running && _passivator.TryEvict())
            Continue();
    }

    /// <inheritdoc cref="InboxCheck.Complete"/>
    public void OnNextEvent(NextEvent? next)
    {
        _inbox.Complete(next);
        Continue();
    }

    public void OnCommitted(CommitOutcome outcome)
    {
        if (IsClosed)
            return;
        if (outcome != CommitOutcome.Committed)
        {
            Coverage.Reach(RareBranch.CommitFenced);
            _callers.TurnAwayEvents();
            Deactivate(isInDoubt: true);
            return;
        }
        // The worker drops these results from its memory in its next step, so the lookups must know them from now on.
        _requests.ResultsStored(_gate.Results, _node.Options.Store.ResultRetention, _host.Now);
        ProgramCommit commit = _commits.Complete();
        _ownership.Confirm();
        _planner.NoteCommitted();
        _probation.NoteCommitted(commit);
        ReleaseEffects();
        _commits.Announce(commit);
        if (commit.State is { Owner: null })
            Deactivate();
        else
            Continue();
    }

    public void OnCommitFailed(Exception cause)
    {
        Coverage.Reach(RareBranch.CommitFailed);
        Fail(cause);
    }

    public void OnPassivate(Passivation reason)
    {
        if (_phase > Phase.Running)
            return;
        if ((_phase == Phase.Running || _row.IsClaimed) && _passivator.TryDecline(reason))
            return;
        // A parked program records its outcomes first, or their functions would run again after the shutdown.
        if (
            reason == Passivation.Shutdown
            && _phase != Phase.Parked
            && _activation.Parking is not null
            && !_steps.IsLive
        )
        {
            _leavesWhenLive = true;
            _passivator.StartDeadline();
            return;
        }
        if (_phase == Phase.Parked || !_steps.IsLive)
        {
            Release(failure: null, TimeSpan.Zero);
            return;
        }
        BeginPassivation(reason);
        Continue();
    }

    /// <summary>The program was deleted, or is unnamed and cannot continue. It ends without a commit.</summary>
    public void OnDiscard(ProgramStatus status)
    {
        if (_phase == Phase.Releasing)
            Deactivate();
        if (IsClosed)
            return;
        Coverage.Reach(RareBranch.ActivationDiscarded);
        _isDiscarded = true;
        Failed failure =
            status == ProgramStatus.Lost ? Failed.Ended(_activation.Id, status) : Failed.Deleted(_activation.Id);
        _callers.FailDelivered(failure);
        _output.Abort(status);
        _activation.Description = _activation.Description with { Status = status, Detail = null, EndedAt = _host.Now };
        if (_output.IsOpen && status == ProgramStatus.Lost)
            Retire();
        else
            Deactivate();
    }

    /// <summary>The node has lost its lease. The activation ends without a commit.</summary>
    public void OnDrop()
    {
        if (_phase >= Phase.Retired)
            return;
        Coverage.Reach(RareBranch.ActivationDropped);
        // The callers get no response, because a commit in flight may have succeeded. They repeat their calls, and the
        // next activation recognizes those that it has.
        Deactivate();
    }

    /// <param name="state">What was written; null if the row is no longer this activation's.</param>
    public void OnReleased(CatalogState? state)
    {
        if (_phase != Phase.Releasing)
            return;
        _release.NoteWritten(state);
        // Without a row to fence, a creation that is still on its way to the store can succeed later.
        Deactivate(isInDoubt: state is null);
    }

    public void OnReleaseFailed()
    {
        if (_phase == Phase.Releasing)
            _release.RetryLater();
    }

    /// <summary>Ends the activation after a failure of the node, the store or the runtime.</summary>
    public void Fail(Exception cause)
    {
        if (!IsClosed)
            Fail(_release.Report(cause, _steps.Program?.LiveBytes ?? 0), Backoff);
    }

    /// <summary>Says what the program is doing; null if only an input or a later time can make it continue.</summary>
    public string? FindWork()
    {
        if (_phase == Phase.Retired || (_phase == Phase.Running && _work.IsWaiting))
            return null;
        return _activation.Published is { Status: ProgramStatus.Stalled or ProgramStatus.Throttled } held
            ? $"is held back: {held.Detail ?? "it prints too much"}"
            : "is still running";
    }

    /// <summary>The actor has stopped.</summary>
    public void Stop() => Close(Phase.Deactivated);

    /// <summary>Does everything that can be done now. It is harmless to call it at any time.</summary>
    private void Continue()
    {
        if (IsClosed)
            return;
        if (_phase == Phase.Running && _leavesWhenLive && _steps.IsLive)
            BeginPassivation(Passivation.Shutdown);
        if (_phase == Phase.Running && _passivator.IsParking && !TryPark())
            return;
        if (_phase == Phase.Parked && (!_work.WaitsForHost || _row.IsChanged))
            Unpark();
        // A pause lets a parked program record its outcomes first, or their functions would run again after it.
        bool isReturning = _activation.Parking is not null && !_steps.IsLive && !_activation.Gate!.IsDisabled;
        if (_phase <= Phase.Running && _activation.IsPaused && !isReturning)
        {
            if (_activation.Gate!.IsDrained)
                OnPassivate(Passivation.Ordinary);
            return;
        }
        if (_phase == Phase.Parked)
        {
            _planner.SetTimers();
            return;
        }
        if (!_memory.TryHold())
        {
            Fail(new ActivationFailure("the node holds too much for its tenant (MaxMemoryBytes)"), Backoff);
            return;
        }
        if (_planner.CheckOverrun() is { } overrun)
        {
            _activation.Stall(_node.Alias, overrun);
            return;
        }
        if (_phase == Phase.Running && !_steps.IsInFlight && _gate.IsOpen)
            FetchResults();
        if (_phase == Phase.Running && !_steps.IsInFlight && !_gate.IsFull)
            SendStepIfDue();
        if (_phase == Phase.Running && _passivator.IsReadyForEviction)
        {
            if (_passivator.TryBeginParking())
                TryPark();
            else
                BeginPassivation(Passivation.Ordinary);
        }
        if (_phase == Phase.Passivating && !_steps.IsInFlight && _gate.IsOpen)
            _passivator.SendLastStep();
        if (_phase != Phase.Running)
            return;
        _batcher.Fetch();
        if (_steps.Program is null)
            return;
        Describe();
        _memory.Reserve();
        _planner.SetTimers();
        if (_steps is { IsInFlight: false, Program.AwaitsEvents: true })
            _inbox.Request();
        _output.NotifySubscribers();
        if (_output.HasExited && _work.IsSettled && _steps.Program is { IsIdle: true, NextWakeUp: null })
            OnExited();
    }

    /// <returns>False until the store has all that the worker holds.</returns>
    private bool TryPark()
    {
        if (_steps.IsInFlight || !_gate.IsOpen || !_passivator.ContinueParking())
            return false;
        Coverage.Reach(RareBranch.ProgramParked);
        _phase = Phase.Parked;
        _host.LeaveSeat();
        return true;
    }

    private void Unpark()
    {
        _phase = Phase.Starting;
        _steps.Unpark();
        _callers.Forget();
        _passivator.Start();
        _loader.Unload();
        Load();
    }

    private void Load()
    {
        if (_phase == Phase.Starting && _loader.Load())
            Open(stored: null);
    }

    private void Open(StoredProgram? stored)
    {
        _phase = Phase.Running;
        _steps.Open(_loader.Open(stored));
        _output.Open(stored?.OutputEnd ?? 0, _node);
        Continue();
    }

    /// <summary>
    /// Fetches the large results that wait in the worker, once the node has room for them. The step neither runs nor
    /// commits, so they are passed on as soon as they arrive. Only a failure needs a further commit.
    /// </summary>
    private void FetchResults()
    {
        if (_memory.ClaimRoom() is > 0 and var room)
            _steps.Send(_steps.Next() with { Room = room });
    }

    private void SendStepIfDue()
    {
        bool mayGoLive = _loader.MayGoLive(hasRequests: !_requests.IsEmpty);
        // The remaining requests are repeated, as requests for a missing program.
        if (_batcher.LacksCreation)
            Deactivate();
        else if (_batcher.Take() is { } requests)
            _planner.SendIfDue(requests, mayGoLive);
        else
            BeginPassivation(Passivation.Ordinary);
    }

    /// <summary>Nothing has been committed. Any further request is repeated, and has a placement of its own.</summary>
    private void OnCreationRefused(CreationRefused refused)
    {
        _callers.TurnAway(_callers.EndStep(handled: 0)![0], refused.Failure);
        Deactivate();
    }

    private void OnStepped(StepResult result)
    {
        Step step = _steps.Complete(result.State);
        _batcher.EndStep(result.Handled, isRunning: _phase == Phase.Running);
        foreach (StepNotice notice in result.Notices)
        {
            if (_recorder.Record(notice, isRunning: _phase == Phase.Running) is { } violation)
                Distrust(violation);
        }
        if (IsClosed)
            return;
        _recorder.Meter(result.State);
        _probation.Check(_planner.IsHeldBack);
        bool isFinished = _phase == Phase.Running && result.Commit is not null && _passivator.IsFinished;
        // The commit of its end is also its last. Its sender is dismissed only after the reply that this commit holds
        // back, or it would repeat the event.
        if (isFinished)
        {
            _phase = Phase.Passivating;
            _activation.IsEnding = true;
        }
        _commits.Add(result, isLast: isFinished || ReferenceEquals(step, _passivator.LastStep));
        if (_gate.IsOpen)
            ReleaseEffects();
        _memory.NoteStep(hadRoom: step.Room > 0, _gate.NeedsCommit);
        Continue();
    }

    private void ReleaseEffects()
    {
        // A caller that gets its reply may describe the program at once.
        Describe();
        _commits.ReleaseEffects(_passivator.DefersCalls);
    }

    private void Describe() =>
        _activation.Publish(_node.Alias, _steps.Program!, _planner.FindPause(_steps.Program!), _row);

    private void OnExited()
    {
        if (!_activation.IsNamed)
            Retire();
        // The name of a service that never started is free for the next call.
        else if (_steps.Program!.End is { HasFailedToInitialize: true } || _passivator.IsFinished)
            OnPassivate(Passivation.Ordinary);
    }

    private void BeginPassivation(Passivation reason)
    {
        _phase = Phase.Passivating;
        _inputs.ReleaseAcceptances();
        _passivator.Begin(reason);
        _intake.Dismiss();
    }

    private void Distrust(string violation)
    {
        string reason = $"its answer for {_activation.Id} was impossible: {violation}";
        _host.Distrust(reason);
        OnLost(new WorkerLost(reason, HadStarted: true, WasRunning: true, WasAlone: _steps.IsCautious));
    }

    private void OnLost(WorkerLost lost)
    {
        // The passivation is on its way to the store, and needs nothing more from the worker.
        if (_gate.InFlight?.State is { Owner: null })
        {
            Coverage.Reach(RareBranch.WorkerLostWhilePassivating);
            return;
        }
        if (lost.IsBilled)
            _row.BillReplay();
        if (_activation.IsNamed && _work.IsAtRest && _row.IsClaimed && !_row.IsChanged)
        {
            Coverage.Reach(RareBranch.WorkerLostAtRest);
            // The store has everything, so this is a passivation like any other, and the program need not be woken.
            BeginPassivation(Passivation.Ordinary);
            _commits.CommitPassivation();
            return;
        }
        Coverage.Reach(RareBranch.WorkerLostInStep);
        Fail(ActivationFailure.Of(lost), lost.HadStarted ? TimeSpan.Zero : Backoff);
    }

    /// <param name="delay">How long the program is shown as stalled, before it can be activated again.</param>
    private void Fail(ActivationFailure failure, TimeSpan delay)
    {
        if (!_activation.IsNamed)
        {
            _activation.Description = _activation.Description with
            {
                LastFailure = new ProgramFailure(_host.Now, "", "Fault", failure.Reason, ""),
            };
            OnDiscard(ProgramStatus.Lost);
            return;
        }
        if (delay > TimeSpan.Zero)
            _activation.Stall(_node.Alias, failure.Reason);
        Release(failure, delay);
    }

    private void Release(ActivationFailure? failure, TimeSpan delay)
    {
        Close(Phase.Releasing);
        _intake.Dismiss();
        _release.Begin(failure, delay);
    }

    private void Retire()
    {
        Close(Phase.Retired);
        foreach (Requester waiting in _requests.TakeAll())
            OnRequest(waiting);
        _host.End(isRetired: true, isInDoubt: false);
    }

    private void Deactivate(bool isInDoubt = false)
    {
        Close(Phase.Deactivated);
        _host.End(isRetired: false, isInDoubt);
        _intake.Dismiss();
    }

    private void Close(Phase phase)
    {
        bool wasOpen = !IsClosed;
        _phase = phase;
        if (!wasOpen)
            return;
        _steps.Close();
        _callers.EndStep(handled: 0);
        _commits.Close();
        (DeploymentUsage own, DeploymentUsage extra) = _row.Close();
        _host.RecordUsage(own, onlyIfDeleted: !_isDiscarded);
        _host.RecordUsage(extra, onlyIfDeleted: false);
        _host.Close();
    }
}
