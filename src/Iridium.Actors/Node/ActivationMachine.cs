using System.Collections.Immutable;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Node;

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
/// A call is not lost, because its sender repeats it until it has a reply, and every effect is held until the commits
/// before it have succeeded. It does not run twice, because the program's journal records which calls it has accepted,
/// and a commit is fenced by the activation's epoch. After any failure the activation simply ends: nothing has left it
/// that was not committed.
/// <para>
/// At most one step and one commit are in flight. Steps continue during a commit, and the next commit takes them all.
/// </para>
/// </remarks>
internal sealed class ActivationMachine
{
    /// <summary>Output holds back no effect, so it is stored in batches.</summary>
    private static readonly TimeSpan OutputDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>The pause after a failure, before the program can be activated again.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long a recovered program waits for the request that activated it, which may have been withdrawn.
    /// </summary>
    private static readonly TimeSpan ClaimDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>After this time, no copy of a caller's request is still on its way.</summary>
    private static readonly TimeSpan CallerSilence = TimeSpan.FromMinutes(10);

    /// <summary>Fewer callers than this take less space than is worth a query.</summary>
    public const int MinCheckedCallers = 32;

    /// <summary>
    /// The characters that may wait for a commit, where neither the rate limit nor a subscriber can slow the program.
    /// </summary>
    private const int MaxHeldOutput = 64 << 10;

    private const int MaxRequestsPerStep = 256;

    /// <summary>A step takes no further request once their arguments and stored results have this size.</summary>
    private const int MaxStepBytes = 1 << 20;

    /// <summary>Bounds the effects that gather while the store is slow.</summary>
    private const int MaxHeldSteps = 64;

    private static readonly TimeSpan OverrunCheck = TimeSpan.FromSeconds(1);

    /// <summary>A step runs several slices, because a round trip to the worker takes about as long as one.</summary>
    private const int SlicesPerStep = 16;

    private readonly Activation _activation;
    private readonly ActivationSettings _node;
    private readonly IActivationHost _host;
    private readonly CatalogRow _row;
    private readonly Requesters _requesters = new();
    private readonly HashSet<object> _correspondents = [];
    private readonly List<StepInput> _inputs = [];
    private readonly List<Requester> _delivered = [];

    /// <summary>The effects that wait for <see cref="_commit"/>.</summary>
    private readonly List<StepEffect> _held = [];

    private Phase _phase;
    private Opening? _opening;
    private StepCheck _check = null!;
    private Subscriptions? _subscriptions;
    private Probation? _probation;

    /// <summary>The program after its latest step; null before the first.</summary>
    private ProgramState? _program;
    private Step? _step;
    private ProgramCommit? _commit;
    private IReadOnlyList<(CallKey Key, CallResult Result)> _resultsInFlight = [];
    private Passivation _passivation;
    private Pause? _pause;
    private RecordedLimits? _sentLimits;
    private OfferedVersion? _seenOffer;
    private OfferedVersion? _unsentOffer;
    private OfferedVersion? _sentOffer;
    private DateTimeOffset? _alarmTime;
    private DateTimeOffset _callersDueAt;
    private long _usedAt;
    private int _heldSteps;
    private long _deliveredResultBytes;
    private long _continueAt = long.MaxValue;
    private bool _isLoading;
    private bool _hasUnconfirmedCommit;
    private bool _mustCommitFirst;
    private bool _isAlarmDue;
    private bool _isClaimDue;
    private bool _isOutputDue;
    private bool _isOutputTimerSet;
    private bool _hasExited;

    /// <param name="record">The program's row under a new epoch.</param>
    public ActivationMachine(Activation activation, ProgramRecord record, ActivationSettings node, IActivationHost host)
    {
        _activation = activation;
        _node = node;
        _host = host;
        _row = new CatalogRow(activation, record, node.NodeId, node.Options.Store, node.Logger);
        _usedAt = host.Milliseconds;
        Requests = new RequestQueue(activation.IsNew);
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

    /// <summary>
    /// The requests that have not been handled. Call <see cref="Continue"/> after completing a lookup.
    /// </summary>
    public RequestQueue Requests { get; }

    public bool IsCommitting => _commit is not null;

    /// <summary>Whether the activation has given up its program, and only turns requests away.</summary>
    public bool IsClosed => _phase >= Phase.Releasing;

    private bool IsDurable => _activation.Template.IsDurable;

    private bool IsNamed => _activation.Id.Node is null;

    /// <summary>
    /// Whether the program's last owner did not passivate it. The record of crashes keeps that known if an earlier
    /// attempt to recover it has been given up.
    /// </summary>
    private bool WasInterrupted =>
        _activation.Record.State.Status == ProgramStatus.Running || _activation.Crashes is { Interruptions: > 0 };

    /// <summary>
    /// What the node holds for the program apart from its reservation, and can grow with one message.
    /// </summary>
    private long HeldBytes => Requests.ResultBytes + _deliveredResultBytes + (_check?.KeptTextBytes ?? 0);

    private bool IsLive => _program is { IsLive: true };

    /// <summary>The claim waits for the request that caused the activation, so that they share one commit.</summary>
    private bool MayGoLive => !Requests.IsEmpty || !IsNamed || _row.IsClaimed || _isClaimDue;

    /// <summary>Whether everything that the program has done is committed and has been released.</summary>
    private bool IsSettled =>
        _program is { NeedsCommit: false } && _step is null && _commit is null && _inputs.Count == 0;

    /// <param name="isAdmitted">
    /// Whether the node has room for the program. Otherwise it starts with <see cref="OnAdmitted"/>.
    /// </param>
    public void Start(bool isAdmitted)
    {
        _host.StartTimer(ActivationTimer.CheckIdle, _node.Options.Node.PassivateAfter);
        if (isAdmitted)
            OnAdmitted();
        else
            Stall("waiting for memory");
    }

    public void OnAdmitted()
    {
        if (_phase != Phase.Starting || _isLoading)
            return;
        _isLoading = true;
        if (_activation.IsNew)
            Open(stored: null);
        else
            _host.Load(_activation.Crashes is null ? null : _row.Claim);
    }

    /// <param name="stored">Null if another activation has claimed the program.</param>
    public void OnLoaded(StoredProgram? stored)
    {
        if (_phase != Phase.Starting)
            return;
        if (stored is null)
        {
            Deactivate(isInDoubt: true);
            return;
        }
        if (_activation.Crashes is not null)
            _row.NoteClaimed();
        Open(stored);
    }

    /// <summary>The program's entity asks for this activation.</summary>
    public void OnAttach(object entity)
    {
        bool isOpen = _phase <= Phase.Running;
        if (isOpen)
            _correspondents.Add(entity);
        _host.Tell(entity, isOpen ? new Activated() : new NotActivated(new Resend()));
    }

    public void OnRequest(Requester requester)
    {
        Request request = requester.Request;
        if (_phase > Phase.Running)
        {
            _host.Tell(
                requester.Address!,
                request.ReplyWith(_phase == Phase.Retired ? AnswerRetired(requester) : new Resend())
            );
            return;
        }
        _correspondents.Add(requester.Address!);
        if (request.Body is not ReadUpdates)
            _usedAt = _host.Milliseconds;
        // A repeated call may be what crashed another node. It must not run before the catalog shows that this program
        // is active.
        _mustCommitFirst |= request is { Attempt: > 1, Body: Invoke } && !_row.IsClaimed;
        if (FindRejection(requester) is { } rejection)
            _host.Tell(requester.Address!, request.ReplyWith(rejection));
        else
            Continue();
    }

    /// <param name="body">Null if it could not be fetched.</param>
    public void OnTransferred(IRequest? body)
    {
        if (_phase != Phase.Running)
            return;
        if (body is null)
            Respond(Requests.FailTransfer(), new Busy("its arguments could not be transferred"));
        else
            Requests.CompleteTransfer(body);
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

    public void OnTimer(ActivationTimer timer)
    {
        if (IsClosed)
            return;
        switch (timer)
        {
            case ActivationTimer.Alarm:
                _alarmTime = null;
                _isAlarmDue = _program?.NextWakeUp <= _host.Now;
                break;
            case ActivationTimer.CheckIdle:
                CheckIdle();
                break;
            case ActivationTimer.Claim:
                _isClaimDue = true;
                break;
            case ActivationTimer.Continue:
                _continueAt = long.MaxValue;
                CheckProbation();
                break;
            case ActivationTimer.Leave when _commit is not null:
                _host.StartTimer(ActivationTimer.Leave, _node.Options.Isolation.Deadline);
                break;
            // Other programs may be waiting for its memory, and the store has all that it has committed.
            case ActivationTimer.Leave:
                Fail(new ActivationFailure("its worker did not hand it over in time"), TimeSpan.Zero);
                break;
            case ActivationTimer.RetryCommit:
                _host.Write(_commit!, isRepeated: true);
                break;
            case ActivationTimer.StoreOutput:
                _isOutputTimerSet = false;
                _isOutputDue = true;
                break;
        }
        Continue();
    }

    /// <summary>The answer to the step in flight has arrived.</summary>
    public void OnAnswer(WorkerResponse answer)
    {
        if (IsClosed)
            return;
        switch (answer)
        {
            case WorkerLost lost:
                OnLost(lost);
                break;
            case RequestFailed failed:
                Fail(WorkerRequests.ToException(failed));
                break;
            case StepResult result when _check.Accept(_step!, result) is { } violation:
                Distrust(violation);
                break;
            case StepResult result:
                OnStepped(result);
                break;
            default:
                Distrust($"it answered a step with {answer.GetType().Name}");
                break;
        }
    }

    /// <summary>The program's worker has ended. A step in flight has its own answer, which says more.</summary>
    public void OnWorkerLost(WorkerLost lost)
    {
        if (!IsClosed && _step is null)
            OnLost(lost);
    }

    public void OnCommitted(CommitOutcome outcome)
    {
        if (IsClosed)
            return;
        ProgramCommit commit = _commit!;
        _commit = null;
        _activation.IsCommitting = false;
        if (outcome != CommitOutcome.Committed)
        {
            OnRejected(outcome);
            return;
        }
        _row.NoteClaimed();
        _mustCommitFirst = false;
        // The worker drops these results from its memory in its next step, so the lookups must know them from now on.
        Requests.ResultsStored(_resultsInFlight);
        _resultsInFlight = [];
        _hasUnconfirmedCommit = true;
        // The next suspect starts only when this one's marker is cleared.
        if (_probation is not null && commit.State?.Crashes is { IsOnProbation: false })
        {
            _probation = null;
            _host.EndProbation();
        }
        // A caller that gets its reply may describe the program at once.
        Describe();
        ReleaseHeldEffects();
        if (commit.State is { Owner: null })
            Deactivate();
        else
            Continue();
    }

    public void OnCommitFailed(Exception cause)
    {
        // An in-memory program has no journal to recover from, so it waits for the store instead.
        if (!IsClosed && !IsDurable && cause is StoreUnavailableException)
            _host.StartTimer(ActivationTimer.RetryCommit, StoreSession.RetryInterval);
        else
            Fail(cause);
    }

    public void OnPassivate(Passivation reason)
    {
        if (_phase > Phase.Running)
            return;
        if (
            reason == Passivation.Pressure
            && _phase == Phase.Running
            && _program is not { IsLive: true, IsCallingHost: false }
        )
        {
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

    /// <summary>The program's row was deleted, or its node is stopping. The activation ends without a commit.</summary>
    public void OnDiscard(ProgramStatus status)
    {
        if (_phase == Phase.Releasing)
            Deactivate();
        if (IsClosed)
            return;
        Failed failure =
            status == ProgramStatus.Lost ? Failed.Ended(_activation.Id, status) : Failed.Deleted(_activation.Id);
        RespondToDelivered(failure);
        var exit = new ProgramExit(status, 0, _program?.Fuel ?? 0, (_program?.Restarts ?? 0) + 1);
        _subscriptions?.Add(new StepEffect.Exited(exit, IsFinal: true), replaces: false);
        NotifySubscribers();
        _activation.Description = _activation.Description with { Status = status, Detail = null, EndedAt = _host.Now };
        if (!IsNamed && _subscriptions is not null && status == ProgramStatus.Lost)
            Retire();
        else
            Deactivate();
    }

    /// <summary>
    /// The node has forfeited programs. If this is one of them, its activation ends without a commit.
    /// </summary>
    public void OnDrop(Forfeiture programs)
    {
        if (_phase >= Phase.Retired)
            return;
        // The callers get no response, because a commit in flight may have succeeded. They repeat their calls, and the
        // next activation recognizes those that it has. Nothing has left an in-memory program before its claim either.
        if (IsDurable || !_row.IsClaimed || _phase == Phase.Releasing)
            Deactivate();
        else if (programs == Forfeiture.All)
            OnDiscard(ProgramStatus.Lost);
    }

    /// <param name="state">What was written; null if the row is no longer this activation's.</param>
    public void OnReleased(CatalogState? state)
    {
        if (_phase != Phase.Releasing)
            return;
        if (state is { Status: ProgramStatus.Faulted })
            _node.Logger.ProgramFaulted(
                _activation.Id.Tenant,
                _activation.Id.Name,
                Log.Escape(state.LastFailure!.Message)
            );
        // Without a row to fence, a creation that is still on its way to the store can succeed later.
        Deactivate(isInDoubt: state is null);
    }

    /// <summary>Ends the activation after a failure of the node, the store or the runtime.</summary>
    public void Fail(Exception cause)
    {
        if (IsClosed)
            return;
        var failure = ActivationFailure.Of(cause, _program?.LiveBytes ?? 0, _node.BudgetBytes);
        if (failure.IsBug)
            _node.Logger.ActivationCrashed(cause, _activation.Id.Tenant, _activation.Id.Name);
        else
            _node.Logger.ProgramStalled(_activation.Id.Tenant, _activation.Id.Name, Log.Escape(failure.Reason));
        Fail(failure, Backoff);
    }

    /// <summary>Does everything that can be done now. It is harmless to call it at any time.</summary>
    public void Continue()
    {
        if (!IsClosed && !_host.TryHold(HeldBytes))
        {
            Fail(new ActivationFailure("the node holds too much for its tenant (MaxMemoryBytes)"), Backoff);
            return;
        }
        string? overrun = IsClosed ? null : _host.FindOverrun();
        if (overrun is not null)
        {
            Stall(overrun);
            ContinueAfter(OverrunCheck);
            return;
        }
        if (_phase == Phase.Running && _step is null && _heldSteps < MaxHeldSteps)
            SendStepIfDue();
        if (_phase == Phase.Passivating && _step is null && _commit is null)
            Send(
                NextStep() with
                {
                    Commit = _passivation == Passivation.Shutdown ? CommitRule.Shutdown : CommitRule.Passivation,
                }
            );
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

    /// <summary>The actor has stopped.</summary>
    public void Stop() => Close(Phase.Deactivated);

    private IResponse? FindRejection(Requester requester)
    {
        Request request = requester.Request;
        if (request.Generation is { } generation && generation != _host.Generation)
            return new Busy("the store has gone back in time");
        if (request.Instance != 0 && request.Instance != _activation.Record.Instance)
            return Failed.Deleted(_activation.Id);
        // Only a duplicate is turned away. Otherwise the program could be admitted, and passivated again, between any
        // two attempts.
        bool isWaiting =
            _phase == Phase.Starting
            && _activation.Published.Status == ProgramStatus.Stalled
            && Requests.Contains(requester);
        return isWaiting || !Requests.TryAdd(requester)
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

    private void Open(StoredProgram? stored)
    {
        _phase = Phase.Running;
        _sentLimits = _activation.Tenant.ProgramLimits;
        _opening = new Opening(
            _activation.Id,
            new StoredVersion(_activation.Template, _activation.Image),
            _node.RuntimeOptions,
            _sentLimits,
            _node.Alias,
            IsFailover: WasInterrupted,
            stored,
            _activation.Secret
        );
        long outputEnd = stored?.OutputEnd ?? 0;
        _check = new StepCheck(IsDurable, stored?.SequenceNr ?? 0, outputEnd, _activation.Record.State.Fuel);
        _subscriptions = new Subscriptions(
            outputEnd,
            new Updates(0, [], null, 0, 0, _node.NodeId, new ProgramAttached(_node.Alias, _node.ProcessId))
            {
                StoredAs = IsDurable ? _activation.Record.Instance : 0,
                Restarts = _activation.Template.ProgramKind == ProgramKind.Script,
            }
        );
        if (_activation.Crashes is { IsOnProbation: true })
            _probation = new Probation(_activation.Template.ProgramKind);
        if (stored is not null)
        {
            _check.NoteLoaded(stored);
            _host.StartTimer(ActivationTimer.Claim, ClaimDelay);
        }
        Continue();
    }

    private void SendStepIfDue()
    {
        bool mayGoLive = MayGoLive;
        // An offer must reach the worker before the requests that arrived after it.
        if (_activation.Upgrade is { } offer && !ReferenceEquals(offer, _seenOffer))
        {
            _seenOffer = offer;
            _unsentOffer = offer.Version > _row.State.HeldVersion ? offer : _unsentOffer;
        }
        ImmutableArray<DeliveredRequest> requests = _program is { IsRecovering: true } ? [] : TakeRequests();
        if (_phase != Phase.Running)
            return;
        // A new program's first commit waits for the requests that are being fetched, so that it includes them.
        bool awaitsRequests = !_row.IsClaimed && !Requests.IsEmpty && _deliveredResultBytes < MaxStepBytes;
        bool mayCommit = _commit is null && !awaitsRequests;
        bool wantsCommit = _row.IsChanged || (_isOutputDue && _program is { HasUnstoredOutput: true });
        bool hasNews = requests.Length > 0 || (IsLive ? HasInputs(mayCommit, wantsCommit) : IsReadyToStart(mayGoLive));
        bool canRun = _program is { CanRun: true };
        _pause = null;
        if (!hasNews && !canRun)
            return;
        Pace pace = ChoosePace();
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
                Commit =
                    !mayCommit ? CommitRule.Never
                    : wantsCommit ? CommitRule.Always
                    : CommitRule.IfNeeded,
                IsContinuation = !hasNews,
            }
        );
    }

    private bool IsReadyToStart(bool mayGoLive) =>
        _program is null ? mayGoLive || !_activation.IsNew : mayGoLive && !_program.IsRecovering;

    private bool HasInputs(bool mayCommit, bool wantsCommit) =>
        (_inputs.Count > 0 && !_activation.Tenant.IsSuspended)
        || _unsentOffer is not null
        || !ReferenceEquals(_sentLimits, _activation.Tenant.ProgramLimits)
        || (_isAlarmDue && !_activation.Tenant.IsSuspended)
        || (_hasUnconfirmedCommit && _program!.AwaitsConfirmation)
        || (mayCommit && (wantsCommit || _program!.NeedsCommit));

    private Pace ChoosePace()
    {
        _pause = IsLive ? null : _host.FindPause(isReplay: true);
        if (_pause is not null)
            return Pace.Paused;
        if (_program is { IsRecovering: true })
            return Pace.ReplayOnly;
        _pause = _host.FindPause(isReplay: false) ?? FindPauseForOutput();
        return _pause is not null || _mustCommitFirst ? Pace.ReplayOnly : Pace.Running;
    }

    private Pause? FindPauseForOutput()
    {
        if (_program?.OutputEnd - _subscriptions!.End > MaxHeldOutput && (_commit is not null || _program!.NeedsCommit))
            return new Pause(ProgramStatus.Running, null, Retry: null);
        // A reader must not be able to hold up a service's calls.
        bool waitsForReader =
            _activation.Template.ProgramKind != ProgramKind.Service
            && _subscriptions.IsSubscriberBehind(_host.Milliseconds);
        return waitsForReader ? new Pause(ProgramStatus.Throttled, null, TimeSpan.FromSeconds(1)) : null;
    }

    /// <summary>
    /// Takes the requests that need nothing more fetched. It answers those that concern only the node.
    /// </summary>
    private ImmutableArray<DeliveredRequest> TakeRequests()
    {
        if (Requests.IsEmpty)
            return [];
        ImmutableArray<DeliveredRequest>.Builder batch = ImmutableArray.CreateBuilder<DeliveredRequest>();
        long bytes = 0;
        while (batch.Count < MaxRequestsPerStep && bytes < MaxStepBytes && Requests.First is { } first)
        {
            bool isForNode = first.Body is ReadUpdates or Unsubscribe || NeedsAnotherActivation(first);
            if (isForNode && (!IsLive || batch.Count > 0))
                break;
            if (Requests.TryTake() is not { } next)
                break;
            bytes += (next.Stored?.Size ?? 0) + ((first.Body as Invoke)?.Arguments.Length ?? 0);
            if (isForNode)
                HandleHere(next.Requester);
            else if (ForWorker(next.Requester.Request.Body) is { } body)
                batch.Add(Deliver(next, body));
            else
                Respond(next.Requester, Failed.CannotHandle(_activation.Id, first.Body));
        }
        return batch.DrainToImmutable();
    }

    private bool NeedsAnotherActivation(Request request) =>
        (request.Body is MoveTo move && move.Node != _node.Alias && IsDurable)
        || (_program?.End is not null && request.ReplacesEnded(_activation.Template.ProgramKind));

    /// <returns>Null for a request that no program handles.</returns>
    private static IRequest? ForWorker(IRequest body) =>
        body is MoveTo ? new Wake()
        : body.GetType().Assembly == typeof(Wake).Assembly ? body
        : null;

    private DeliveredRequest Deliver(RequestQueue.Ready ready, IRequest body)
    {
        // An operator can have a program try again the version that it has rejected.
        if (body is Upgrade && _row.State.Rejection is not null && _seenOffer?.Version == _row.State.HeldVersion)
            _unsentOffer = _seenOffer;
        _delivered.Add(ready.Requester);
        _deliveredResultBytes += ready.Stored?.Size ?? 0;
        Request request = ready.Requester.Request;
        Request delivered = ReferenceEquals(body, request.Body) ? request : request with { Body = body };
        return new DeliveredRequest(_requesters.Add(ready.Requester), delivered, ready.IsLookedUp, ready.Stored);
    }

    private void HandleHere(Requester requester)
    {
        switch (requester.Request.Body)
        {
            case ReadUpdates cursor:
                Respond(requester, _subscriptions!.Poll(requester, cursor, _host.Milliseconds));
                break;
            case Unsubscribe unsubscribe:
                _subscriptions!.Remove(unsubscribe.Subscriber);
                Respond(requester, new Done());
                break;
            default:
                // The sender repeats its request when it learns that this activation has ended.
                BeginPassivation(Passivation.Ordinary);
                break;
        }
    }

    /// <summary>Returns a step with everything that the worker has not been told yet.</summary>
    private Step NextStep()
    {
        RecordedLimits limits = _activation.Tenant.ProgramLimits;
        bool isRunning = _phase == Phase.Running;
        var step = new Step(_activation.Number, _host.Now)
        {
            Opening = _opening,
            IsCommitted = _hasUnconfirmedCommit,
            SkipsCall = _row.State.Crashes is { SkipsCall: true },
            Limits = isRunning && !ReferenceEquals(limits, _sentLimits) ? limits : null,
            Offer = isRunning ? _unsentOffer : null,
            Inputs = [.. _inputs],
            IsCautious = _row.State.Crashes is { IsOnProbation: true },
            IsTracing = Telemetry.IsTracing,
        };
        _opening = null;
        _hasUnconfirmedCommit = false;
        _isAlarmDue = false;
        _sentLimits = limits;
        _sentOffer = step.Offer ?? _sentOffer;
        _unsentOffer = null;
        _inputs.Clear();
        return step;
    }

    private void Send(Step step)
    {
        _step = step;
        _host.Send(step, isAlone: step.IsCautious);
    }

    private void OnStepped(StepResult result)
    {
        bool isLast = _step!.Commit >= CommitRule.Passivation;
        _step = null;
        _program = result.State;
        if (_phase == Phase.Running && result.Handled < _delivered.Count)
            Requests.PutBack(_delivered[result.Handled..], mayBeStored: IsLive);
        _delivered.Clear();
        _deliveredResultBytes = 0;
        foreach (StepNotice notice in result.Notices)
            Apply(notice);
        if (IsClosed)
            return;
        long fuel = _row.Meter(_program, _host.Now);
        if (IsLive)
            _host.SpendFuel(fuel);
        CheckProbation();
        if (result.Commit is { } commit)
            Commit(commit, isLast);
        _held.AddRange(result.Effects);
        _heldSteps += result.Effects.IsEmpty ? 0 : 1;
        if (_commit is null)
        {
            Describe();
            ReleaseHeldEffects();
        }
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
            case StepNotice.Upgraded when _sentOffer is null:
                Distrust("it was upgraded to a version that it had not been offered");
                break;
            case StepNotice.Upgraded upgraded:
                OnUpgraded(upgraded, _sentOffer);
                break;
        }
    }

    private void OnUpgraded(StepNotice.Upgraded upgraded, OfferedVersion offer)
    {
        _sentOffer = null;
        _row.Note(upgraded, offer);
        _activation.Description = _activation.Description with
        {
            Version = _activation.Template.Version,
            File = _activation.Template.File,
            Rejection = upgraded.Rejection is { } reason
                ? new UpgradeRejection(_activation.Id.Name, offer.Version, reason)
                : null,
        };
    }

    private void Commit(RuntimeCommit commit, bool isPassivated)
    {
        _isOutputDue = false;
        _resultsInFlight = commit.Results;
        // A worker cannot understate what the node itself must load. An activation reserves twice this size.
        _row.MemoryBytes = Math.Max(_program!.LiveBytes, _check.RecoveryBytes / 2);
        _commit = _row.Prepare(commit, _program, isPassivated, _host.Now, _host.Milliseconds);
        _activation.IsCommitting = true;
        _host.Write(_commit, isRepeated: false);
    }

    private void ReleaseHeldEffects()
    {
        foreach (StepEffect effect in _held)
        {
            switch (effect)
            {
                case StepEffect.Respond respond:
                    Respond(respond);
                    continue;
                // The next activation makes these calls.
                case StepEffect.CallHost or StepEffect.Send when _phase == Phase.Passivating:
                    continue;
                case StepEffect.Print print:
                    _subscriptions!.Add(print.Chunk);
                    break;
                case StepEffect.Started started:
                    _subscriptions!.Started(started.Run);
                    break;
                case StepEffect.Exited exited:
                    _subscriptions!.Add(exited);
                    _hasExited |= exited.IsFinal;
                    break;
            }
            _host.Perform(effect);
        }
        _held.Clear();
        _heldSteps = 0;
        NotifySubscribers();
    }

    private void Respond(StepEffect.Respond respond)
    {
        if (_requesters.Resolve(respond) is not { } to)
            return;
        IResponse response = respond.Response switch
        {
            Done when to.IsUpgrade => new Descriptions([_activation.Description]),
            StateInspected state => new Inspected(
                new ProgramInspection(
                    _activation.Description,
                    state.Functions,
                    state.Timers,
                    state.Variables,
                    state.Trace,
                    state.Machine
                )
            ),
            var other => other,
        };
        _host.Tell(to.Address, new Reply(to.Correlation, respond.Attempt, response, _activation.Record.Instance));
    }

    private void Respond(Requester to, IResponse response) =>
        _host.Tell(to.Address!, to.Request.ReplyWith(response, _activation.Record.Instance));

    /// <summary>Answers everyone who waits for the worker, because the program will never commit again.</summary>
    private void RespondToDelivered(Failed failure)
    {
        foreach (Requesters.Entry to in _requesters.TakeAll())
            _host.Tell(to.Address, new Reply(to.Correlation, to.Attempt, failure, _activation.Record.Instance));
    }

    private void NotifySubscribers()
    {
        if (_subscriptions is null)
            return;
        // A request for input must follow all the output before it.
        _subscriptions.Update(IsSettled ? _program!.InputRequest : 0, _program?.Fuel ?? 0);
        foreach ((Requester to, Updates updates) in _subscriptions.TakeResponses())
            Respond(to, updates);
    }

    /// <summary>
    /// Starts to fetch what the queued requests need. It waits for neither the step nor the commit in flight.
    /// </summary>
    private void Fetch()
    {
        // The requests of the step in flight may come back, and would then be first.
        if (_delivered.Count == 0 && Requests.TakeTransfer() is { } large)
            _host.Transfer(large);
        while (Requests.TakeLookups() is { } batch)
            _host.LookUp(batch);
        // Until the claim is committed, the previous activation could still store a result.
        if (_row.IsClaimed && Requests.Keys.TakeLoadRequest())
            _host.ReadKeys();
    }

    private void Describe()
    {
        ProgramState program = _program!;
        ProgramDescription known = _activation.Published;
        Pause? pause = program.CanRun ? _pause : null;
        ProgramStatus status = pause?.Status ?? (program.IsLive ? program.Status : ProgramStatus.Running);
        string? detail = pause?.Detail ?? (program.IsLive ? program.Detail : "replaying its journal");
        _activation.Count(program.Fuel, program.Calls, program.Pending);
        bool isCurrent =
            (known.Node, known.Status, known.Detail, known.NextWakeUp, known.Restarts, known.Tasks, known.Failures)
                == (_node.Alias, status, detail, program.NextWakeUp, program.Restarts, _row.Tasks, _row.State.Failures)
            && ReferenceEquals(known.LastFailure, _row.State.LastFailure);
        if (isCurrent)
            return;
        _activation.Description = known with
        {
            Node = _node.Alias,
            Status = status,
            Detail = detail,
            Restarts = program.Restarts,
            NextWakeUp = program.NextWakeUp,
            Tasks = _row.Tasks,
            ExitCode = program.End?.Code ?? 0,
            EndedAt = program.End?.At,
            LastFailure = _row.State.LastFailure,
            Failures = _row.State.Failures,
        };
    }

    private void Reserve()
    {
        ProgramState program = _program!;
        bool isPinned = !IsDurable || !_row.IsClaimed || !program.IsLive || program.IsCallingHost;
        MemoryBudget.Activity activity =
            isPinned ? MemoryBudget.Activity.Pinned
            : program is { IsIdle: true, HasQueries: false } && _step is null ? MemoryBudget.Activity.Idle
            : MemoryBudget.Activity.Busy;
        // The second copy is for a snapshot, or for the one by which a call is undone.
        long bytes = MemoryBudget.BaseBytes + 2 * program.LiveBytes + _subscriptions!.Bytes + Requests.Keys.Bytes;
        _host.Reserve(bytes, activity, isBlocked: !program.CanRun && _step is null);
    }

    private void SetTimers()
    {
        ProgramState program = _program!;
        // An alarm that is too early only costs a message, so one that is set stays unless it must be sooner.
        bool needsAlarm = _step is null && !_activation.Tenant.IsSuspended && !(program.NextWakeUp >= _alarmTime);
        if (needsAlarm && program.NextWakeUp is { } due)
        {
            _alarmTime = due;
            _host.SetAlarm(due);
        }
        if (program.HasUnstoredOutput && !_isOutputDue && !_isOutputTimerSet)
        {
            _isOutputTimerSet = true;
            _host.StartTimer(ActivationTimer.StoreOutput, OutputDelay);
        }
        if (program.CanRun && _pause?.Retry is { } delay)
            ContinueAfter(delay);
        if (_step is null && _row.State.Crashes is { IsOnProbation: true })
            ContinueAfter(Probation.CheckInterval);
    }

    private void ContinueAfter(TimeSpan delay)
    {
        // A timer that was set under a lower limit may be hours away.
        long due = _host.Milliseconds + (long)delay.TotalMilliseconds;
        if (due >= _continueAt)
            return;
        _continueAt = due;
        _host.StartTimer(ActivationTimer.Continue, delay);
    }

    private void CheckProbation()
    {
        // A suspect has not passed while it is in a step, which may be the one that ends its worker.
        bool isOnProbation = _probation is not null && IsLive && _step is null && _row.State.Crashes!.IsOnProbation;
        if (
            isOnProbation
            && _probation!.IsPassed(_program!, isPaused: _pause is not null && _program!.CanRun, _host.Milliseconds)
        )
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

    private bool MayLeave()
    {
        if (
            !IsNamed
            || _program is not { IsLive: true, IsIdle: true, HasQueries: false } program
            || _delivered.Count > 0
        )
            return false;
        bool needsNoMemory = IsDurable || program is { End: not null, NextWakeUp: null };
        // The scheduler would activate a program again at once for a timer that is nearly due.
        bool isTimerNear = program.NextWakeUp <= _host.Now + 2 * SchedulerMachine.ReadAhead;
        return needsNoMemory && !isTimerNear && !_subscriptions!.HasSubscribers(_host.Milliseconds);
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
        _passivation = reason;
        _host.StopCalls();
        _host.StartTimer(ActivationTimer.Leave, _node.Options.Isolation.Deadline);
        NotifyCorrespondents();
    }

    private void OnRejected(CommitOutcome outcome)
    {
        if (outcome == CommitOutcome.TooManyPrograms)
        {
            Tenant tenant = _activation.Tenant;
            var failure = new Failed(
                FailureKind.Quota,
                $"Tenant {tenant.Name} has {tenant.MaxPrograms:N0} programs, which is its limit (MaxPrograms). "
                    + $"Delete some, or raise the limit."
            );
            RespondToDelivered(failure);
            foreach (Requester requester in Requests.TakeAll())
                Respond(requester, failure);
        }
        Deactivate(isInDoubt: outcome != CommitOutcome.TooManyPrograms);
    }

    private void Distrust(string violation)
    {
        string reason = $"its answer for {_activation.Id} was impossible: {violation}";
        _host.Distrust(reason);
        OnLost(
            new WorkerLost(
                reason,
                HadStarted: true,
                WasRunning: true,
                WasAlone: _row.State.Crashes is { IsOnProbation: true }
            )
        );
    }

    private void OnLost(WorkerLost lost)
    {
        // The passivation is on its way to the store, and needs nothing more from the worker.
        if (_commit?.State is { Owner: null })
            return;
        bool isAtRest =
            IsSettled && _row.IsClaimed && _program is { IsLive: true, IsIdle: true, HasUnstoredOutput: false };
        if (IsDurable && isAtRest && !_row.IsChanged)
        {
            // The store has everything, so this is a passivation like any other, and the program need not be woken.
            BeginPassivation(Passivation.Ordinary);
            Commit(new RuntimeCommit(_check.SequenceNr, null, null, [], []), isPassivated: true);
            return;
        }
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
            Stall(failure.Reason);
        Release(
            state =>
                IsDurable
                    ? failure.Apply(ActivationFailure.Interrupted(state, _host.Now), _host.Now)
                    : failure.Lose(state, _host.Now),
            delay
        );
    }

    private void Release(Func<CatalogState, CatalogState> change, TimeSpan delay = default)
    {
        Close(Phase.Releasing);
        NotifyCorrespondents();
        _host.Release(change, delay);
    }

    private void Retire()
    {
        Close(Phase.Retired);
        foreach (Requester waiting in Requests.TakeAll())
            OnRequest(waiting);
        _host.End(isRetired: true, isInDoubt: false);
    }

    private void Deactivate(bool isInDoubt = false)
    {
        Close(Phase.Deactivated);
        _host.End(isRetired: false, isInDoubt);
        NotifyCorrespondents();
    }

    private void NotifyCorrespondents()
    {
        _activation.IsEnding = true;
        foreach (object correspondent in _correspondents)
            _host.Tell(correspondent, new Protocol.Deactivated(_activation.Id));
        _correspondents.Clear();
        Requests.TakeAll();
    }

    private void Stall(string reason) =>
        _activation.Description = _activation.Description with
        {
            Status = ProgramStatus.Stalled,
            Detail = reason,
            Node = _node.Alias,
        };

    private void Close(Phase phase)
    {
        bool wasOpen = !IsClosed;
        _phase = phase;
        if (!wasOpen)
            return;
        _activation.IsCommitting = false;
        _opening = null;
        _step = null;
        _commit = null;
        _held.Clear();
        _delivered.Clear();
        _row.Close();
        _host.Close();
    }
}
