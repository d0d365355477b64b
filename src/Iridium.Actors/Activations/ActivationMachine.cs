using System.Collections.Immutable;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Jobs;
using Iridium.Actors.Protocol;
using Iridium.Actors.Routing;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Activations;

/// <summary>What an activation needs to know about its node.</summary>
/// <param name="BudgetBytes">The node's memory budget.</param>
internal sealed record ActivationSettings(
    long NodeId,
    string Alias,
    int ProcessId,
    IridiumOptions Options,
    RuntimeOptions RuntimeOptions,
    long BudgetBytes,
    ILogger Logger
);

/// <summary>
/// The node's side of one activation of one program. It makes every decision, and has no I/O, clock or threads: its
/// methods are its inputs, and its <see cref="IActivationHost"/> performs its effects. The program itself is in a
/// worker.
/// </summary>
/// <remarks>
/// <code>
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

    /// <summary>
    /// How long a recovered program waits for the request that activated it, which may have been withdrawn.
    /// </summary>
    private static readonly TimeSpan ClaimDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long after its acceptance a call's callee is journaled. Most calls end sooner, and cost no commit for that.
    /// Until then only the <see cref="DeletionLog"/> protects the call.
    /// </summary>
    private static readonly TimeSpan CalleeDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a program stays at least while <see cref="IsInExchange"/>.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(2);

    /// <summary>After this time, no copy of a caller's request is still on its way.</summary>
    private static readonly TimeSpan CallerSilence = TimeSpan.FromMinutes(10);

    /// <summary>Fewer callers than this take less space than is worth a query.</summary>
    public const int MinCheckedCallers = 32;

    /// <summary>
    /// What the tenant pays for the journal record of a timer that is due. An occurrence that is skipped runs no
    /// instruction.
    /// </summary>
    private const int TimerFuel = 1000;

    /// <summary>A worker handles a step's requests without a pause, and its other programs wait meanwhile.</summary>
    private const int MaxRequestsPerStep = 256;

    /// <summary>A step takes no further request once their arguments and stored results have this size.</summary>
    private const int MaxStepBytes = 1 << 20;

    /// <summary>No message says that a tenant is within its limits again, so the activation polls.</summary>
    private static readonly TimeSpan OverrunCheck = TimeSpan.FromSeconds(1);

    /// <summary>A step runs several slices, because a round trip to the worker takes about as long as one.</summary>
    private const int SlicesPerStep = 16;

    private readonly Activation _activation;
    private readonly ActivationSettings _node;
    private readonly IActivationHost _host;
    private readonly CatalogRow _row;
    private readonly RequestQueue _requests;
    private readonly ReplyRouter _callers;
    private readonly StepInputs _inputs;
    private readonly ActivationTimers _timers;
    private readonly ChangeTracker _changes;
    private readonly Pacer _pacer;
    private readonly OwnershipCheck _ownership;
    private readonly CommitGate _gate = new();
    private readonly Action<ProgramEffect> _perform;
    private readonly Func<ProgramEffect, bool> _needsOwnership;
    private Phase _phase;
    private StepCheck _check = null!;
    private Subscriptions? _subscriptions;
    private Probation? _probation;

    /// <summary>The program after its latest step; null before the first.</summary>
    private ProgramState? _program;
    private Step? _step;
    private CommitRule _lastCommit;

    /// <summary>What becomes of the program's row, once the activation is releasing it.</summary>
    private Func<CatalogState, CatalogState>? _release;
    private DateTimeOffset _callersDueAt;
    private long _usedAt;
    private Eviction _eviction;
    private long _overdueAt;
    private bool _isAdmitted;
    private bool _isLoading;
    private bool _isClaimDue;
    private bool _hasExited;

    /// <summary>Whether fetched failures wait for the next commit, and keep their room until then.</summary>
    private bool _keepsRoom;

    /// <param name="record">The program's row under a new epoch.</param>
    public ActivationMachine(Activation activation, ProgramRecord record, ActivationSettings node, IActivationHost host)
    {
        _activation = activation;
        _node = node;
        _host = host;
        _row = new CatalogRow(activation, record, node.NodeId, node.Options.Store, node.Logger);
        _usedAt = host.Milliseconds;
        _ownership = new OwnershipCheck(activation, _row, _gate, host);
        _pacer = new Pacer(activation, _gate, host);
        _requests = new RequestQueue(activation.IsNew);
        _callers = new ReplyRouter(activation, host);
        _inputs = new StepInputs(activation);
        _timers = new ActivationTimers(host);
        _changes = new ChangeTracker(record.Instance);
        _perform = Perform;
        _needsOwnership = _callers.NeedsOwnership;
    }

    private enum Phase
    {
        Starting,
        Running,
        Passivating,
        Releasing,
        Retired,
        Deactivated,
    }

    private enum Eviction
    {
        None,

        /// <summary>The program leaves when it has finished its work.</summary>
        Requested,

        /// <summary>It makes no further calls, and leaves when its host functions have returned.</summary>
        Overdue,
    }

    /// <summary>Whether the program would have to be activated again at once if it left its worker now.</summary>
    public bool NeedsWorker =>
        !IsLive
        || HasWork
        || _step is not null
        || IsCommitting
        || _host.HasCallsInFlight
        || (NextWakeUp is { } due && due <= _host.Now + SchedulerMachine.ReadAhead);

    public bool IsCommitting => !_gate.IsOpen;

    /// <summary>Whether the activation has given up its program, and only turns requests away.</summary>
    public bool IsClosed => _phase >= Phase.Releasing;

    /// <summary>When the program's next timer fires; null if none will.</summary>
    public DateTimeOffset? NextWakeUp => IsClosed || _activation.Tenant.IsSuspended ? null : _program?.NextWakeUp;

    private bool IsNamed => _activation.IsNamed;

    /// <summary>
    /// Whether the program's last owner did not passivate it. The record of crashes keeps that known if an earlier
    /// attempt to recover it has been given up.
    /// </summary>
    private bool WasInterrupted =>
        _activation.Record.State.Status == ProgramStatus.Running || _activation.Crashes is { Interruptions: > 0 };

    /// <summary>
    /// What the node holds for the program apart from its reservation, and can grow with one message.
    /// </summary>
    private long HeldBytes => _requests.ResultBytes + _callers.DeliveredResultBytes + (_check?.KeptTextBytes ?? 0);

    private bool IsLive => _program is { IsLive: true };

    private bool IsOnProbation => _row.State.Crashes is { IsOnProbation: true };

    /// <summary>The claim waits for the request that caused the activation, so that they share one commit.</summary>
    private bool MayGoLive => !_requests.IsEmpty || !IsNamed || _row.IsClaimed || _isClaimDue;

    /// <summary>Whether everything that the program has done is committed and has been released.</summary>
    private bool IsSettled => _program is { NeedsCommit: false } && _step is null && _gate.IsOpen && _inputs.IsEmpty;

    /// <summary>
    /// Whether the program has something to do. A queued request counts although it still waits for the store, because
    /// its sender may have been passivated since, and would repeat it only much later.
    /// </summary>
    private bool HasWork =>
        _program is not { IsIdle: true, HasQueries: false } || !_requests.IsEmpty || _callers.HasDelivered;

    /// <summary>
    /// Whether a response to the program, or a repeated request, is due soon. Passivation would make that exchange
    /// start again, so it would never end if the program left at once each time.
    /// </summary>
    private bool IsInExchange => _host.HasCallsInFlight || _callers.ExpectsRepetition;

    /// <param name="isAdmitted">
    /// Whether the node has room for the program. Otherwise it starts with <see cref="OnSettingsChanged"/>.
    /// </param>
    public void Start(bool isAdmitted)
    {
        _host.StartTimer(ActivationTimer.CheckIdle, _node.Options.Node.PassivateAfter);
        if (isAdmitted)
        {
            Load();
            return;
        }
        Coverage.Reach(RareBranch.WaitingForMemory);
        _activation.Stall(_node.Alias, "waiting for memory");
    }

    /// <summary>The program's memory, worker, limits or version may have changed.</summary>
    /// <param name="isAdmitted">Whether the node has room for it.</param>
    /// <param name="isInWrongWorker">Whether its tenant now uses another worker.</param>
    public void OnSettingsChanged(bool isAdmitted, bool isInWrongWorker)
    {
        if (isAdmitted)
            Load();
        // A named program follows its tenant to another worker. An unnamed one cannot.
        if (isInWrongWorker && IsNamed)
            OnPassivate(Passivation.Ordinary);
        Continue();
    }

    /// <summary>It is the program's turn to be on probation.</summary>
    /// <param name="group">How many suspects share the turn.</param>
    public void OnTurn(int group)
    {
        if (_phase != Phase.Starting)
            return;
        _row.JoinGroup(group);
        _host.Load(_row.Claim);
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
        if (_activation.Crashes is not null)
            _row.NoteClaimed();
        Open(stored);
    }

    public void OnRequest(Requester requester)
    {
        Request request = requester.Request;
        if (_phase > Phase.Running)
        {
            _callers.TurnAway(requester, _phase == Phase.Retired ? AnswerRetired(requester) : new Resend());
            return;
        }
        _callers.Add(requester.Address);
        if (request.Body is not (ReadUpdates or Query { Live: not null }))
            _usedAt = _host.Milliseconds;
        bool isFromDurableProgram = request.Generation is not null;
        if (_phase == Phase.Starting && isFromDurableProgram)
            _host.ExpediteAdmission();
        // A repeated call may be what crashed another node. It must not run before the catalog shows that this program
        // is active.
        bool mayBeRepeated = request is { Attempt: > 1, Body: Invoke } or { Body: BatchRequest };
        _pacer.MustCommitFirst |= mayBeRepeated && !_row.IsClaimed;
        // A retry may have taken the row and left work in it. Only a commit reveals that, and ends this activation.
        if (request.Body is Wake && IsNamed && _row.IsClaimed)
            _row.RequireWrite();
        _activation.HasPreferredNode |= request.Body is MoveTo;
        if (request.Body is FailuresClosed closed)
            _row.Note(closed);
        if (request.Body is CheckCall check)
            _host.AskAgain(check.Message);
        if (FindRejection(requester) is { } rejection)
        {
            _callers.TurnAway(requester, rejection);
            return;
        }
        if (request.Body is not Invoke)
            _ownership.Request();
        if (_phase == Phase.Starting && _isAdmitted && request.Body is Invoke { Mode: CallMode.Call })
            Load(isCallee: isFromDurableProgram || _activation.Id.Name == Names.KvProgram);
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
        if (_phase != Phase.Running)
            return;
        if (body is null)
            _callers.Respond(_requests.FailTransfer(), new Busy("its arguments could not be transferred"));
        else
            _requests.CompleteTransfer(body);
        Continue();
    }

    /// <param name="undelivered">The failure of a send that the input completes.</param>
    public void OnInput(StepInput input, ProgramFailure? undelivered = null)
    {
        if (_phase != Phase.Running)
            return;
        _inputs.Add(input);
        if (undelivered is not null)
            _row.SetLastFailure(undelivered);
        Continue();
    }

    /// <summary>Another program has accepted a call of this one, and has no result for it yet.</summary>
    public void OnAccepted(StepInput.MessageAccepted accepted)
    {
        if (_phase == Phase.Running && _inputs.Hold(accepted))
            _host.StartTimer(ActivationTimer.NoteCallees, CalleeDelay);
    }

    public void OnTimer(ActivationTimer timer)
    {
        if (timer == ActivationTimer.Release && _phase == Phase.Releasing)
            _host.Release(_release!);
        if (IsClosed)
            return;
        _timers.NoteFired(timer);
        switch (timer)
        {
            case ActivationTimer.Alarm:
                _inputs.IsAlarmDue = _program?.NextWakeUp <= _host.Now;
                break;
            case ActivationTimer.CheckIdle:
                CheckIdle();
                break;
            case ActivationTimer.Claim:
                _isClaimDue = true;
                break;
            case ActivationTimer.NoteCallees:
                _inputs.ReleaseAcceptances();
                break;
            case ActivationTimer.Continue:
                CheckProbation();
                break;
            case ActivationTimer.Evict when _phase <= Phase.Running:
                EnforceEviction();
                break;
            case ActivationTimer.Leave when IsCommitting:
                _host.StartTimer(ActivationTimer.Leave, _node.Options.Isolation.Deadline);
                break;
            // Other programs may be waiting for its memory, and the store has all that it has committed.
            case ActivationTimer.Leave:
                Coverage.Reach(RareBranch.PassivationTimedOut);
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
        Invariant.Require(_step is not null, "A worker answers only the step that is in flight.");
        switch (answer)
        {
            case WorkerLost lost:
                OnLost(lost);
                break;
            case RequestFailed failed:
                Fail(WorkerRequests.ToException(failed));
                break;
            case StepResult result when _check.Accept(_step, result) is { } violation:
                Distrust(violation);
                break;
            case StepResult result:
                OnStepped(result);
                break;
            case CreationRefused refused when _activation.IsNew && _program is null && _callers.HasDelivered:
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
        if (_phase == Phase.Starting)
            Load();
        else if (!IsClosed && _step is null)
            OnLost(lost);
    }

    /// <summary>The program's worker must make room for another.</summary>
    public void OnEvict()
    {
        if (_phase > Phase.Running || _eviction != Eviction.None)
            return;
        _eviction = Eviction.Requested;
        _host.StartTimer(ActivationTimer.Evict, DeliveryTime);
        Continue();
    }

    public void OnCommitted(CommitOutcome outcome)
    {
        if (IsClosed)
            return;
        if (outcome != CommitOutcome.Committed)
        {
            OnRejected(outcome);
            return;
        }
        ProgramCommit commit = _gate.InFlight!;
        // The worker drops these results from its memory in its next step, so the lookups must know them from now on.
        _requests.ResultsStored(_gate.Results, _node.Options.Store.ResultRetention, _host.Now);
        _gate.Complete();
        _activation.IsCommitting = false;
        _row.NoteClaimed();
        _ownership.Confirm();
        _pacer.MustCommitFirst = false;
        _inputs.HasConfirmation = true;
        // The next group starts only when the markers of this one are cleared.
        if (_probation is not null && commit.State?.Crashes is { IsOnProbation: false })
        {
            Coverage.Reach(RareBranch.ProbationPassed);
            _probation = null;
            _host.EndProbation();
        }
        // A caller that gets its reply may describe the program at once.
        Describe();
        ReleaseHeldEffects();
        if (_changes.OfCommit is { } change)
            _host.Announce(change);
        if (_keepsRoom)
            _host.ReleaseRoom();
        _keepsRoom = false;
        if (commit.CallWatches.Any(watch => watch.IsDue))
            _host.DeliverWatches();
        if (commit.WakesEvents)
            _host.DeliverEvents(hasEnded: commit.State is { Status.IsFinal: true });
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
        bool isPinned = _phase == Phase.Running && _program is not { IsLive: true, IsCallingHost: false };
        if (reason == Passivation.Pressure && isPinned)
        {
            Coverage.Reach(RareBranch.PassivationDeclined);
            _host.DeclinePassivation();
            return;
        }
        if (!IsLive)
        {
            Release(state => ActivationFailure.Interrupted(state, _host.Now));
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
        Failed failure =
            status == ProgramStatus.Lost ? Failed.Ended(_activation.Id, status) : Failed.Deleted(_activation.Id);
        _callers.FailDelivered(failure);
        var exit = new ProgramExit(status, 0, _program?.Fuel ?? 0, (_program?.Restarts ?? 0) + 1);
        _subscriptions?.Add(new ProgramEffect.Exited(exit, IsFinal: true), replaces: false);
        NotifySubscribers();
        _activation.Description = _activation.Description with { Status = status, Detail = null, EndedAt = _host.Now };
        if (_subscriptions is not null && status == ProgramStatus.Lost)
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
        ProgramId id = _activation.Id;
        if (state is { Status: ProgramStatus.Faulted })
            _node.Logger.ProgramFaulted(id.Tenant, id.Name, Log.Escape(state.LastFailure!.Message));
        // Without a row to fence, a creation that is still on its way to the store can succeed later.
        Deactivate(isInDoubt: state is null);
    }

    /// <summary>
    /// The row names this node as its owner, and no other node takes the program until it is released.
    /// </summary>
    public void OnReleaseFailed()
    {
        if (_phase == Phase.Releasing)
            _host.StartTimer(ActivationTimer.Release, StoreSession.RetryInterval);
    }

    /// <summary>Ends the activation after a failure of the node, the store or the runtime.</summary>
    public void Fail(Exception cause)
    {
        if (IsClosed)
            return;
        var failure = ActivationFailure.Of(cause, _program?.LiveBytes ?? 0, _node.BudgetBytes);
        if (failure.IsBug)
            _node.Logger.ActivationCrashed(cause, _activation.Id.Tenant, _activation.Id.Name);
        // A fault is logged once the row has it. If another activation has taken the row, the history only seemed bad.
        else if (!failure.IsPermanent)
            _node.Logger.ProgramStalled(_activation.Id.Tenant, _activation.Id.Name, Log.Escape(failure.Reason));
        Fail(failure, Backoff);
    }

    /// <summary>Says what the program is doing; null if only an input or a later time can make it continue.</summary>
    public string? FindWork()
    {
        bool isBlocked = _program is { IsLive: true, CanRun: false, WantedRoom: 0 };
        bool isWaiting = isBlocked && IsSettled && _requests.IsEmpty && !(NextWakeUp <= _host.Now);
        if (_phase == Phase.Retired || (_phase == Phase.Running && isWaiting))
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
        if (!IsClosed && !_host.TryHold(HeldBytes))
        {
            Fail(new ActivationFailure("the node holds too much for its tenant (MaxMemoryBytes)"), Backoff);
            return;
        }
        string? overrun = IsClosed ? null : _host.FindOverrun();
        if (overrun is not null)
        {
            _activation.Stall(_node.Alias, overrun);
            _timers.ContinueAfter(OverrunCheck);
            return;
        }
        if (_phase == Phase.Running && _step is null && _gate.IsOpen && !_keepsRoom)
            FetchResults();
        if (_phase == Phase.Running && _step is null && !_gate.IsFull)
            SendStepIfDue();
        if (_phase == Phase.Running && _eviction != Eviction.None && !NeedsWorker)
            BeginPassivation(Passivation.Ordinary);
        if (_phase == Phase.Passivating && _step is null && _gate.IsOpen)
            Send(NextStep() with { Commit = _lastCommit });
        if (_phase != Phase.Running)
            return;
        Fetch();
        if (_program is null)
            return;
        Describe();
        Reserve();
        SetTimers();
        NotifySubscribers();
        if (_hasExited && IsSettled && _program is { IsIdle: true, NextWakeUp: null })
            OnExited();
    }

    private IResponse? FindRejection(Requester requester)
    {
        Request request = requester.Request;
        if (request.Generation is { } generation && generation != _host.Generation)
        {
            Coverage.Reach(RareBranch.RequestFromLostHistory);
            return new Busy("the store has gone back in time");
        }
        // No commit fences these, and another node may have taken the program and changed it.
        if (request.Body is Query or Inspect or ReadVariables or ReadCells && IsNamed && !_host.HasLease)
        {
            Coverage.Reach(RareBranch.QueryWithoutLease);
            return new Busy($"its node {_node.Alias} has no lease");
        }
        ProgramRecord record = _activation.Record;
        if (request.Instance != 0 && request.Instance != record.Instance && request.Instance != record.Sender)
        {
            // Until its claim is committed, the other instance may be the one that has the name.
            if (!_row.IsClaimed)
                return new Busy("it is being activated");
            Coverage.Reach(RareBranch.RequestForDeletedInstance);
            return Failed.Deleted(_activation.Id);
        }
        // A follower asks only once for each change, so it must not get the state from before a restore or a move.
        if (request.Body is Query { Live: { } live } && _row.IsClaimed && live.Sequence > _check?.SequenceNr)
        {
            _ownership.Request();
            return new Busy("it has been activated elsewhere");
        }
        // Only a duplicate is turned away. Otherwise the program could be admitted, and passivated again, between any
        // two attempts.
        bool isWaiting =
            _phase == Phase.Starting
            && _activation.Published.Status == ProgramStatus.Stalled
            && _requests.Contains(requester);
        return isWaiting || !_requests.TryAdd(requester)
            ? new Busy(_activation.Description.Detail ?? "it has too many requests")
            : null;
    }

    private IResponse AnswerRetired(Requester requester) =>
        requester.Request.Body switch
        {
            ReadUpdates cursor => _subscriptions!.Poll(requester, cursor with { Subscriber = 0 }, _host.Milliseconds),
            Unsubscribe => new Done(),
            Terminate when requester.Request.Attempt > 1 => new Done(),
            _ => Failed.Ended(_activation.Id, _activation.Description.Status),
        };

    private void Load(bool isCallee = false)
    {
        if (_phase != Phase.Starting || _isLoading)
            return;
        _isAdmitted = true;
        // A step has the time at which it was made, so one that waited for its worker would shorten the program's
        // timeouts. A suspect would also use up its turn on probation.
        if (!_host.TakeSeat(isCallee))
        {
            _activation.Description = _activation.Description with { Detail = "waiting for a worker" };
            return;
        }
        _isLoading = true;
        // A suspect in the death of a worker process needs no turn, because each of its steps runs alone there.
        bool mayHaveCrashedNode =
            _activation.Record.State.Status == ProgramStatus.Running || !_activation.Tenant.ProgramsWorker.IsProcess;
        if (_activation.IsNew)
            Open(stored: null);
        else if (_activation.Crashes is { IsOnProbation: true } crashes && mayHaveCrashedNode)
            _host.TakeTurn(Quarantine.MaxGroupOf(crashes));
        else
            _host.Load(_activation.Crashes is null ? null : _row.Claim);
    }

    private void Open(StoredProgram? stored)
    {
        _phase = Phase.Running;
        var opening = new Opening(
            _activation.Id,
            new StoredVersion(_activation.Template, _activation.Image),
            _node.RuntimeOptions,
            _activation.Tenant.ProgramLimits,
            _node.Alias,
            IsFailover: WasInterrupted,
            stored,
            _activation.Secret
        );
        _inputs.Open(opening);
        long outputEnd = stored?.OutputEnd ?? 0;
        _check = new StepCheck(IsNamed, stored?.SequenceNr ?? 0, outputEnd, _activation.Record.State.Fuel);
        var owner = new Updates(0, [], null, 0, 0, _node.NodeId, new ProgramAttached(_node.Alias, _node.ProcessId))
        {
            StoredAs = IsNamed ? _activation.Record.Instance : 0,
            Restarts = _activation.Template.ProgramKind == ProgramKind.Script,
        };
        _subscriptions = new Subscriptions(outputEnd, owner);
        if (_activation.Crashes is { IsOnProbation: true })
            _probation = new Probation(_activation.Template.ProgramKind);
        if (stored is not null)
        {
            _check.NoteLoaded(stored);
            _host.StartTimer(ActivationTimer.Claim, ClaimDelay);
        }
        Continue();
    }

    /// <summary>
    /// Fetches the large results that wait in the worker, once the node has room for them. The step neither runs nor
    /// commits, so they are passed on as soon as they arrive. Only a failure needs a further commit.
    /// </summary>
    private void FetchResults()
    {
        if (_program is { WantedRoom: > 0 } && _host.ClaimRoom(_program.WantedRoom) is > 0 and var room)
            Send(NextStep() with { Room = room });
    }

    private void SendStepIfDue()
    {
        // The call for which it was placed is gone, and the others are repeated as requests for a missing program.
        if (_program is null && _activation.IsNew && IsNamed && _requests.First is { Creation: null })
        {
            Deactivate();
            return;
        }
        bool mayGoLive = MayGoLive;
        // An offer must reach the worker before the requests that arrived after it.
        _inputs.NoteOffer(_row.State.HeldVersion);
        ImmutableArray<DeliveredRequest> requests = _program is { IsRecovering: true } ? [] : TakeRequests();
        if (_phase != Phase.Running)
            return;
        // A new program's first commit waits for the requests that are being fetched, so that it includes them.
        bool awaitsRequests = !_row.IsClaimed && !_requests.IsEmpty && _callers.DeliveredResultBytes < MaxStepBytes;
        bool mayCommit = _gate.IsOpen && !awaitsRequests;
        bool wantsCommit = _row.IsChanged || (_timers.IsOutputDue && _program is { HasUnstoredOutput: true });
        bool hasInputs = IsLive
            ? _inputs.AreWorthStep(_program!) || (mayCommit && (wantsCommit || _program!.NeedsCommit))
            : IsReadyToStart(mayGoLive);
        bool hasNews = requests.Length > 0 || hasInputs;
        bool canRun = _program is { CanRun: true };
        _pacer.Pause = null;
        if (!hasNews && !canRun)
            return;
        Pace pace = _pacer.Choose(_program, _subscriptions!);
        if (!hasNews && pace < (IsLive ? Pace.Running : Pace.ReplayOnly))
            return;
        Send(
            NextStep() with
            {
                MayGoLive = mayGoLive,
                Requests = requests,
                Pace = pace,
                // A tenant's rate of fuel is checked between steps.
                Slices = _activation.Tenant.FuelRate is null ? SlicesPerStep : 1,
                FiresTimers = !_activation.Tenant.IsSuspended,
                HoldsSchedules = pace != Pace.Running && _host.FindLimit() is not null,
                Commit =
                    !mayCommit ? CommitRule.Never
                    : wantsCommit ? CommitRule.Always
                    : CommitRule.IfNeeded,
                IsContinuation = !hasNews,
            }
        );
    }

    /// <remarks>A new program waits for its first call's arguments, which decide whether it is created.</remarks>
    private bool IsReadyToStart(bool mayGoLive) =>
        _program is null
            ? !_activation.IsNew || (mayGoLive && _requests.First?.Body is not LargeBody)
            : mayGoLive && !_program.IsRecovering;

    /// <summary>
    /// Takes the requests that need nothing more fetched. It answers those that concern only the node.
    /// </summary>
    private ImmutableArray<DeliveredRequest> TakeRequests()
    {
        if (_requests.IsEmpty || _ownership.IsPending)
            return [];
        ImmutableArray<DeliveredRequest>.Builder batch = ImmutableArray.CreateBuilder<DeliveredRequest>();
        long bytes = 0;
        while (batch.Count < MaxRequestsPerStep && bytes < MaxStepBytes && _requests.First is { } first)
        {
            bool isForNode = first.Body is ReadUpdates or Unsubscribe || NeedsAnotherActivation(first);
            if (isForNode && (!IsLive || batch.Count > 0))
                break;
            if (_requests.TryTake() is not { } next)
                break;
            bytes += (next.Stored?.Size ?? 0) + ((first.Body as Invoke)?.Arguments.Length ?? 0);
            if (isForNode)
                HandleHere(next.Requester);
            else if (ForWorker(next.Requester.Request) is { } body)
                batch.Add(Deliver(next, body));
            else
                _callers.Respond(next.Requester, Failed.CannotHandle(_activation.Id, first.Body));
        }
        return batch.DrainToImmutable();
    }

    private bool NeedsAnotherActivation(Request request) =>
        (request.Body is MoveTo move && move.Node != _node.Alias && IsNamed)
        || (
            _program?.End is not null
            && request.ReplacesEnded(_activation.Template.ProgramKind)
            && !HasEndedSinceStart(request)
        );

    /// <summary>Returns whether a request repeats the <c>start()</c> of this program, which has ended.</summary>
    private bool HasEndedSinceStart(Request request) =>
        _program?.End is { HasFailedToInitialize: false } && _activation.Record.WasStartedBy(request.Creation);

    /// <returns>Null for a request that no program handles.</returns>
    private IRequest? ForWorker(Request request) =>
        request.Body is MoveTo || HasEndedSinceStart(request) ? new Wake()
        : request.Body.GetType().Assembly == typeof(Wake).Assembly ? request.Body
        : null;

    private DeliveredRequest Deliver(RequestQueue.Ready ready, IRequest body)
    {
        // An operator can have a program try again the version that it has rejected.
        if (body is Upgrade && _row.State.Rejection is not null)
            _inputs.RepeatOffer(_row.State.HeldVersion);
        return _callers.Deliver(ready, body is BatchRequest batch ? _row.CheckFailures(batch) : body);
    }

    private void HandleHere(Requester requester)
    {
        switch (requester.Request.Body)
        {
            case ReadUpdates cursor:
                _callers.Respond(requester, _subscriptions!.Poll(requester, cursor, _host.Milliseconds));
                break;
            case Unsubscribe unsubscribe:
                _subscriptions!.Remove(unsubscribe.Subscriber);
                _callers.Respond(requester, new Done());
                break;
            default:
                // The sender repeats its request when it learns that this activation has ended.
                BeginPassivation(Passivation.Ordinary);
                break;
        }
    }

    /// <summary>Returns a step with everything that the worker has not been told yet.</summary>
    private Step NextStep() =>
        _inputs.TakeStep(_host.Now, isLast: _phase != Phase.Running) with
        {
            SkipsCall = _row.State.Crashes is { SkipsCall: true },
            IsCautious = IsOnProbation,
            IsTracing = Telemetry.IsTracing,
            ListsAllRuns = _activation.Tenant.Runs.Delay == TimeSpan.Zero,
            LatestDeletion = _host.LatestDeletion,
            ClosedFailures = _row.ClosedFailures,
        };

    private void Send(Step step)
    {
        Invariant.Require(_step is null && !IsClosed, "An open activation has at most one step in flight.");
        Invariant.Require(_gate.IsOpen || step.Commit == CommitRule.Never, "No step commits during a commit.");
        _step = step;
        _host.Send(step);
    }

    /// <summary>Nothing has been committed. Any further request is repeated, and has a placement of its own.</summary>
    private void OnCreationRefused(CreationRefused refused)
    {
        _host.SpendFuel(Math.Clamp(refused.Fuel, 0, StepCheck.MaxIncrease));
        _callers.TurnAway(_callers.EndStep(handled: 0)![0], refused.Failure);
        Deactivate();
    }

    private void OnStepped(StepResult result)
    {
        bool isLast = _step!.Commit >= CommitRule.Passivation;
        bool hadRoom = _step.Room > 0;
        _step = null;
        _program = result.State;
        if (_callers.EndStep(result.Handled) is { } unhandled && _phase == Phase.Running)
        {
            Coverage.Reach(RareBranch.RequestsPutBack);
            _requests.PutBack(unhandled, mayBeStored: IsLive);
        }
        foreach (StepNotice notice in result.Notices)
            Apply(notice);
        if (IsClosed)
            return;
        long fuel = _row.Meter(_program, _host.Now);
        if (IsLive)
            _host.SpendFuel(fuel);
        CheckProbation();
        _row.NoteActivity(_program, _host.Now);
        bool mayBeReplaced = IsNamed && result.Commit is null;
        ImmutableArray<ProgramEffect> effects = mayBeReplaced
            ? _gate.HoldForNextCommit(result.Effects, _needsOwnership)
            : result.Effects;
        if (_gate.NeedsCommit)
            _row.RequireWrite();
        if (_changes.NoteStep(result, isLast) is { } change)
            _host.Announce(change);
        if (result.Commit is { } commit)
            Commit(commit, isLast);
        _gate.Hold(effects);
        if (_gate.IsOpen)
        {
            Describe();
            ReleaseHeldEffects();
        }
        _keepsRoom |= hadRoom && _gate.NeedsCommit;
        if (!_keepsRoom && (hadRoom || _program.WantedRoom == 0))
            _host.ReleaseRoom();
        Continue();
    }

    private void Apply(StepNotice notice)
    {
        _host.Record(notice);
        switch (notice)
        {
            case StepNotice.WentLive reached:
                _row.WentLive(reached);
                CheckCallers();
                break;
            case StepNotice.TimerFired:
                _row.Bill(TimerFuel);
                _host.SpendFuel(TimerFuel);
                break;
            case StepNotice.Failed failed:
                _row.Note(failed, _host.Now);
                break;
            case StepNotice.Raised raised:
                _row.Note(raised, _host.Now);
                break;
            case StepNotice.TasksChanged changed:
                _row.Tasks = changed.Tasks;
                break;
            case StepNotice.CallersFound { Callers.Count: >= MinCheckedCallers } found when _phase == Phase.Running:
                _host.CheckCallers(found.Callers);
                break;
            case StepNotice.Upgraded upgraded:
                OnUpgraded(upgraded);
                break;
        }
    }

    private void OnUpgraded(StepNotice.Upgraded upgraded)
    {
        if (_inputs.TakeSentOffer() is not { } offer)
        {
            Distrust("it was upgraded to a version that it had not been offered");
            return;
        }
        _row.Note(upgraded, offer);
        _activation.PublishUpgrade(offer.Version, upgraded.Rejection);
    }

    private void Commit(RuntimeCommit commit, bool isPassivated)
    {
        _timers.NoteCommit();
        // A worker cannot understate what the node itself must load. An activation reserves twice this size.
        _row.MemoryBytes = Math.Max(_program!.LiveBytes, _check.RecoveryBytes / 2);
        ProgramCommit prepared = _row.Prepare(commit, _program, isPassivated, _host.Now, _host.Milliseconds);
        Invariant.Require(
            _row.IsClaimed == (prepared.Kind == CommitKind.Append),
            "An activation's first commit takes the program's row, and every later one requires its epoch."
        );
        _gate.Begin(prepared, commit.Results);
        _activation.IsCommitting = true;
        _host.Write(prepared);
    }

    private void ReleaseHeldEffects()
    {
        _gate.Release(_perform);
        NotifySubscribers();
    }

    private void Perform(ProgramEffect effect)
    {
        bool actsOutside = effect is ProgramEffect.CallHost or ProgramEffect.Send;
        Invariant.Require(_row.IsClaimed || !actsOutside, "A program acts only after its activation owns its row.");
        switch (effect)
        {
            case ProgramEffect.Respond respond:
                _callers.Respond(respond);
                return;
            // The next activation makes these calls.
            case ProgramEffect.CallHost
            or ProgramEffect.Send when _phase == Phase.Passivating || _eviction == Eviction.Overdue:
                return;
            case ProgramEffect.Print print:
                _subscriptions!.Add(print.Chunk);
                break;
            case ProgramEffect.Started started:
                _subscriptions!.Started(started.Run);
                break;
            case ProgramEffect.Exited exited:
                _subscriptions!.Add(exited);
                _hasExited |= exited.IsFinal;
                if (exited.IsFinal && IsNamed)
                    _host.DeliverWatches();
                break;
        }
        _host.Perform(effect);
    }

    private void NotifySubscribers()
    {
        if (_subscriptions is null)
            return;
        // A request for input must follow all the output before it.
        _subscriptions.Update(IsSettled ? _program!.InputRequest : 0, _program?.Fuel ?? 0);
        foreach ((Requester to, Updates updates) in _subscriptions.TakeResponses())
            _callers.Respond(to, updates);
    }

    /// <summary>
    /// Starts to fetch what the queued requests need. It waits for neither the step nor the commit in flight.
    /// </summary>
    private void Fetch()
    {
        // The requests of the step in flight may come back, and would then be first.
        if (!_callers.HasDelivered && _requests.TakeTransfer() is { } large)
            _host.Transfer(large);
        while (_requests.TakeLookups() is { } batch)
            _host.LookUp(batch);
        // Until the claim is committed, the previous activation could still store a result.
        if (_row.IsClaimed && _requests.Keys.TakeLoadRequest())
            _host.ReadKeys();
    }

    private void Describe()
    {
        ProgramState program = _program!;
        Pause? pause =
            program.CanRun ? _pacer.Pause
            : program.NextWakeUp <= _host.Now ? _host.FindLimit()
            : null;
        _activation.Publish(_node.Alias, program, pause, _row);
    }

    private void Reserve()
    {
        ProgramState program = _program!;
        bool isPinned = !IsNamed || !_row.IsClaimed || !program.IsLive || program.IsCallingHost;
        bool isIdle = !HasWork && _step is null && !IsInExchange;
        MemoryBudget.Activity activity =
            isPinned ? MemoryBudget.Activity.Pinned
            : isIdle ? MemoryBudget.Activity.Idle
            : MemoryBudget.Activity.Busy;
        // The second copy is for a snapshot, or for the one by which a call is undone.
        long bytes = MemoryBudget.BaseBytes + 2 * program.LiveBytes + _subscriptions!.Bytes + _requests.Keys.Bytes;
        _host.Reserve(bytes + program.WaitingBytes, activity, isBlocked: !program.CanRun && _step is null);
    }

    private void SetTimers()
    {
        ProgramState program = _program!;
        if (_step is null && !_activation.Tenant.IsSuspended && program.NextWakeUp is { } due)
        {
            // A schedule stays due while a limit holds it back. Limits follow the node's clock, not the programs'.
            if (due <= _host.Now && _host.FindLimit()?.Retry is { } heldFor)
                _timers.ContinueAfter(heldFor);
            else
                _timers.SetAlarm(due);
        }
        if (program.HasUnstoredOutput)
            _timers.NoteUnstoredOutput();
        if (program.CanRun && _pacer.Pause?.Retry is { } delay)
            _timers.ContinueAfter(delay);
        if (_step is null && IsOnProbation)
            _timers.ContinueAfter(Probation.CheckInterval);
    }

    private void CheckProbation()
    {
        // A suspect has not passed while it is in a step, which may be the one that ends its worker.
        bool canPass = _probation is not null && IsLive && _step is null;
        if (!canPass || !IsOnProbation)
            return;
        bool isPaused = _pacer.Pause is not null && _program!.CanRun;
        if (_probation!.IsPassed(_program!, isPaused, _host.Milliseconds))
            _row.PassProbation();
    }

    private void CheckCallers()
    {
        if (_program!.Callers < MinCheckedCallers || _host.Now < _callersDueAt)
            return;
        _callersDueAt = _host.Now + CallerSilence;
        _inputs.Add(new StepInput.FindSilentCallers((_host.Now - CallerSilence).ToUnixTimeMilliseconds()));
    }

    private void CheckIdle()
    {
        if (_phase == Phase.Passivating)
            return;
        TimeSpan after = _node.Options.Node.PassivateAfter;
        if (IsInExchange && after < DeliveryTime)
            after = DeliveryTime;
        var idle = TimeSpan.FromMilliseconds(_host.Milliseconds - _usedAt);
        _row.FlushUsage();
        _isClaimDue = true;
        if (IsLive)
            CheckCallers();
        if (idle >= after && MayLeave())
            BeginPassivation(Passivation.Ordinary);
        else
            _host.StartTimer(ActivationTimer.CheckIdle, idle < after ? after - idle : after);
    }

    /// <summary>
    /// Passivates a program that has not finished its work in time. Host functions get one timeout to return, because
    /// an interrupted one runs twice. A replay is not interrupted, because a long one would start again in every turn.
    /// </summary>
    private void EnforceEviction()
    {
        if (_eviction == Eviction.Requested && ((IsLive && _row.IsClaimed) || _host.FindOverrun() is not null))
        {
            _eviction = Eviction.Overdue;
            _overdueAt = _host.Milliseconds;
        }
        // Calls that queue for the tenant's limit on concurrency would otherwise keep the worker for a timeout each.
        bool hasTimeLeft = _host.Milliseconds - _overdueAt < _node.Options.Limits.HostCallTimeout.TotalMilliseconds;
        bool waitsForHost = _host.IsInHostFunction && hasTimeLeft;
        if (_eviction == Eviction.Overdue && !waitsForHost)
            OnPassivate(Passivation.Ordinary);
        else
            _host.StartTimer(ActivationTimer.Evict, DeliveryTime);
    }

    private bool MayLeave()
    {
        // A commit holds back the calls before it, and passivation would drop them. If every commit took longer than
        // a program may stay idle, no activation would ever make its call.
        if (!IsNamed || HasWork || IsCommitting || _program is not { IsLive: true } program)
            return false;
        // The scheduler would activate a program again at once for a timer that is nearly due.
        bool isTimerNear = program.NextWakeUp <= _host.Now + 2 * SchedulerMachine.ReadAhead;
        return !isTimerNear && !_subscriptions!.HasSubscribers(_host.Milliseconds);
    }

    private void OnExited()
    {
        if (!IsNamed)
            Retire();
        // The name of a service that never started is free for the next call.
        else if (_program!.End is { HasFailedToInitialize: true })
            OnPassivate(Passivation.Ordinary);
    }

    private void BeginPassivation(Passivation reason)
    {
        _phase = Phase.Passivating;
        _lastCommit = reason == Passivation.Shutdown ? CommitRule.Shutdown : CommitRule.Passivation;
        _inputs.ReleaseAcceptances();
        _host.StopCalls();
        _host.StartTimer(ActivationTimer.Leave, _node.Options.Isolation.Deadline);
        DismissCallers();
    }

    private void OnRejected(CommitOutcome outcome)
    {
        if (outcome == CommitOutcome.TooManyPrograms)
        {
            Tenant tenant = _activation.Tenant;
            var failure = new Failed(
                FailureKind.Quota,
                $"Tenant {tenant.Name} has reached its limit on programs, {tenant.MaxPrograms:N0} (MaxPrograms). "
                    + $"Delete some, or raise the limit."
            );
            _callers.FailDelivered(failure);
            foreach (Requester requester in _requests.TakeAll())
                _callers.Respond(requester, failure);
        }
        else
        {
            Coverage.Reach(RareBranch.CommitFenced);
        }
        Deactivate(isInDoubt: outcome != CommitOutcome.TooManyPrograms || _activation.IsStored || !_activation.IsNew);
    }

    private void Distrust(string violation)
    {
        string reason = $"its answer for {_activation.Id} was impossible: {violation}";
        _host.Distrust(reason);
        OnLost(new WorkerLost(reason, HadStarted: true, WasRunning: true, WasAlone: IsOnProbation));
    }

    private void OnLost(WorkerLost lost)
    {
        // The passivation is on its way to the store, and needs nothing more from the worker.
        if (_gate.InFlight?.State is { Owner: null })
        {
            Coverage.Reach(RareBranch.WorkerLostWhilePassivating);
            return;
        }
        bool isAtRest =
            IsSettled && _row.IsClaimed && _program is { IsLive: true, IsIdle: true, HasUnstoredOutput: false };
        if (IsNamed && isAtRest && !_row.IsChanged)
        {
            Coverage.Reach(RareBranch.WorkerLostAtRest);
            // The store has everything, so this is a passivation like any other, and the program need not be woken.
            BeginPassivation(Passivation.Ordinary);
            Commit(new RuntimeCommit(_check.SequenceNr, null, null, [], []), isPassivated: true);
            return;
        }
        Coverage.Reach(RareBranch.WorkerLostInStep);
        Fail(ActivationFailure.Of(lost), lost.HadStarted ? TimeSpan.Zero : Backoff);
    }

    /// <param name="delay">How long the program is shown as stalled, before it can be activated again.</param>
    private void Fail(ActivationFailure failure, TimeSpan delay)
    {
        if (!IsNamed)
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
        Release(state => failure.Apply(ActivationFailure.Interrupted(state, _host.Now), _host.Now), delay);
    }

    private void Release(Func<CatalogState, CatalogState> change, TimeSpan delay = default)
    {
        Close(Phase.Releasing);
        DismissCallers();
        _release = change;
        if (delay > TimeSpan.Zero)
            _host.StartTimer(ActivationTimer.Release, delay);
        else
            _host.Release(change);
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
        DismissCallers();
    }

    private void DismissCallers()
    {
        _callers.Dismiss();
        _requests.TakeAll();
    }

    private void Close(Phase phase)
    {
        bool wasOpen = !IsClosed;
        _phase = phase;
        if (!wasOpen)
            return;
        _activation.IsCommitting = false;
        _step = null;
        _inputs.Clear();
        _gate.Clear();
        _callers.EndStep(handled: 0);
        _row.Close();
        _host.Close();
    }
}
