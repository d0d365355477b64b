using System.Security.Cryptography;
using Akka.Actor;
using Iridium.Actors.Delivery;
using Iridium.Actors.Diagnostics;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Runtime;

namespace Iridium.Actors.Node;

/// <summary>
/// One activation of one program. It feeds requests to the program's <see cref="ProgramRuntime"/>, commits what that
/// records, and ends the activation when the program is passivated or the host fails. What a program does wrong is
/// never an exception here.
/// </summary>
/// <remarks>
/// <code>
/// Starting --admitted, loaded--> Running (replay, then live) --Passivate--> Passivating --committed--> Deactivated
///                                   |  \--an unnamed script has ended--> Retired                          ^
///                                   \--host failure, nothing committed--> Releasing ----------------------/
/// </code>
/// </remarks>
internal sealed class VmActor : UntypedActor, IWithTimers
{
    /// <summary>Output holds back no effect, so it is stored in batches: after this time, or at this size.</summary>
    private static readonly TimeSpan OutputDelay = TimeSpan.FromMilliseconds(250);

    private const int OutputBatch = 64 << 10;

    /// <summary>
    /// How long requests that were already in flight are told to try again, which is faster than their timeout.
    /// </summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    /// <summary>The pause after a failure, before the program can be activated again.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long a recovered program waits for the request that activated it, which may have been withdrawn. Until then
    /// it cannot be passivated.
    /// </summary>
    private static readonly TimeSpan ClaimDelay = TimeSpan.FromMilliseconds(100);

    private readonly Activation _activation;
    private readonly NodeServices _node;
    private readonly ProgramJournal _journal;
    private readonly MemoryBudget.Reservation _memory;
    private readonly TurnScheduler.Ticket _ticket;
    private readonly RequestQueue _requests;
    private readonly Func<Request, CallKey?> _keyToLookUp;
    private readonly HashSet<IActorRef> _correspondents = [];
    private readonly CancellationTokenSource _stopped = new();
    private IActorRef? _latestCorrespondent;
    private ProgramDriver? _driver;
    private CallerCheck? _callers;
    private Probation? _probation;
    private Subscriptions? _retired;
    private ProgramCommit? _commit;
    private Passivation? _passivation;
    private long _usedAt = Environment.TickCount64;
    private long _continueAt;
    private bool _mustCommitFirst;
    private bool _isOutputDue;
    private bool _isLoading;
    private bool _isClosed;

    public VmActor(Activation activation, NodeServices node)
    {
        (_activation, _node) = (activation, node);
        IActorRef self = Self;
        _journal = new ProgramJournal(activation, node);
        _memory = new MemoryBudget.Reservation(activation.Tenant.Memory, activation.Template.IsDurable, notice =>
            self.Tell(
                notice == MemoryBudget.Notice.Granted ? new Continue() : new Passivate(Passivation.Pressure),
                ActorRefs.NoSender
            )
        );
        _ticket = new TurnScheduler.Ticket(activation.Tenant.Turns, () =>
            self.Tell(ProgramDriver.Turn.Instance, ActorRefs.NoSender)
        );
        _requests = new RequestQueue(activation.IsNew);
        _keyToLookUp = request => Runtime.KeyToLookUp(request);
    }

    /// <summary>The sender is the program's entity, which gets the reply <see cref="Activated"/>.</summary>
    public sealed record Attach;

    public sealed record Passivate(Passivation Reason);

    /// <summary>
    /// The program's catalog row was deleted, or its node is stopping. The activation ends without a commit.
    /// </summary>
    public sealed record Discard(ProgramStatus Status);

    /// <summary>
    /// The node has forfeited programs. If this is one of them, its activation ends without a commit.
    /// </summary>
    public sealed record Drop(Forfeiture Programs);

    /// <summary>What held the program back may be over.</summary>
    public sealed record Continue;

    /// <summary>Runs a callback of an interactive session between two slices.</summary>
    /// <param name="Callback">Gets null if the session has ended.</param>
    public sealed record Interact(Action<ProgramRuntime?> Callback);

    /// <summary>Tells the NodeActor that the activation has ended. A retired script stays, for its output.</summary>
    /// <param name="IsInDoubt">Whether the program's row may name this node as its owner, now or later.</param>
    public sealed record Ended(Activation Activation, bool IsRetired, bool IsInDoubt = false);

    private sealed record Loaded(StoredProgram? Program);

    private sealed record LookedUp(RequestQueue.Lookup[] Batch, CallResult?[] Results);

    /// <param name="Hashes">Null if the keys could not be read, so that each is looked up.</param>
    private sealed record KeysRead(IReadOnlyList<ulong>? Hashes);

    /// <param name="Body">Null if it could not be fetched.</param>
    private sealed record Transferred(IRequest? Body);

    private sealed record Committed(CommitOutcome Outcome);

    private sealed record CommitFailed(Exception Cause);

    private sealed record RetryCommit;

    private sealed record Release(Func<CatalogState, CatalogState> Change);

    private sealed record Released(CatalogState? State);

    private sealed record StoreOutput;

    private sealed record CheckIdle;

    private sealed record Claim;

    public ITimerScheduler Timers { get; set; } = null!;

    private ProgramRuntime Runtime => _driver!.Runtime;

    private bool IsDurable => _activation.Template.IsDurable;

    private bool IsNamed => _activation.Id.Node is null;

    public static Props Props(Activation activation, NodeServices node) =>
        Akka.Actor.Props.CreateBy(new Producer(activation, node)).WithDispatcher(NodeServices.Dispatcher);

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(CheckIdle), new CheckIdle(), _node.Options.Node.PassivateAfter);
        Enter(Starting);
        if (_node.Memory.TryAdmit(_memory, MemoryBudget.BaseBytes + 2 * _activation.Record.State.MemoryBytes))
            Guard(Starting, new Continue());
        else
            Stall("waiting for memory");
    }

    protected override void PostStop() => Close();

    protected override void OnReceive(object message) => Unhandled(message);

    private void Starting(object message)
    {
        switch (message)
        {
            case Request request:
                OnRequest(request);
                break;
            case Attach:
                OnAttach();
                break;
            // A change of the tenant's limits sends this too, whether or not the program has been admitted.
            case Continue when _memory.Bytes > 0:
                Load();
                break;
            case Loaded loaded:
                OnLoaded(loaded.Program);
                break;
            case Passivate:
                ReleaseThen(state => ActivationFailure.Interrupted(state, _node.Clock.Now));
                break;
            case Discard discard:
                OnDiscard(discard.Status);
                break;
            case Drop drop:
                OnDrop(drop.Programs);
                break;
            case CheckIdle:
                Timers.StartSingleTimer(nameof(CheckIdle), message, _node.Options.Node.PassivateAfter);
                break;
            case Interact:
                Timers.StartSingleTimer(message, message, Backoff);
                break;
            case Status.Failure failure:
                Fail(failure.Cause);
                break;
        }
    }

    private void Running(object message)
    {
        switch (message)
        {
            case Request request:
                OnRequest(request);
                break;
            case Committed committed:
                OnCommitted(committed.Outcome);
                break;
            case CommitFailed failed:
                OnCommitFailed(failed.Cause);
                break;
            case LookedUp found:
                _requests.CompleteLookups(found.Batch, found.Results);
                break;
            case KeysRead { Hashes: { } hashes }:
                _requests.Keys.Load(hashes);
                break;
            case Transferred { Body: { } body }:
                _requests.CompleteTransfer(body);
                break;
            case Transferred:
                Runtime.Respond(_requests.FailTransfer(), new Busy("its arguments could not be transferred"));
                break;
            case HostCallRunner.HostCallCompleted call:
                _driver!.Complete(call);
                break;
            case HostCallRunner.MessageCompleted call:
                _driver!.Complete(call);
                break;
            case ProgramDriver.Alarm:
                _driver!.OnAlarm();
                break;
            case Interact interact:
                interact.Callback(Runtime);
                break;
            case Attach:
                OnAttach();
                break;
            case StoreOutput:
                _isOutputDue = true;
                break;
            case CheckIdle:
                OnCheckIdle();
                break;
            case CallerCheck.Finished finished:
                Runtime.Callers.Forget(finished.Callers);
                break;
            case Claim when !Runtime.IsLive:
                GoLive();
                break;
            case RetryCommit:
                Write(_commit!);
                break;
            case Passivate passivate:
                OnPassivate(passivate.Reason);
                break;
            case Discard discard:
                OnDiscard(discard.Status);
                break;
            case Drop drop:
                OnDrop(drop.Programs);
                break;
            case Status.Failure failure:
                Fail(failure.Cause);
                break;
        }
        if (!_isClosed && _passivation is null)
            Drive(hasTurn: message is ProgramDriver.Turn);
    }

    private void Passivating(object message)
    {
        switch (message)
        {
            case Committed committed:
                OnCommitted(committed.Outcome);
                break;
            case CommitFailed failed:
                OnCommitFailed(failed.Cause);
                break;
            case RetryCommit:
                Write(_commit!);
                break;
            case Discard discard:
                OnDiscard(discard.Status);
                break;
            case Drop drop:
                OnDrop(drop.Programs);
                break;
            default:
                Deactivated(message);
                break;
        }
    }

    private void Releasing(object message)
    {
        switch (message)
        {
            case Release release:
                _journal
                    .ReleaseAsync(release.Change)
                    .PipeTo(Self, success: state => new Released(state), failure: _ => new Status.Success(release));
                break;
            // The row names this node as its owner, and no other node takes the program until it is released.
            case Status.Success retry:
                Timers.StartSingleTimer(nameof(Release), retry.Status, StoreSession.RetryInterval);
                break;
            case Released released:
                OnReleased(released.State);
                break;
            case Discard or Drop:
                Deactivate();
                break;
            default:
                Deactivated(message);
                break;
        }
    }

    private void Retired(object message)
    {
        if (message is Interact interact)
            interact.Callback(null);
        if (message is not Request request)
            return;
        var requester = new Requester(request, Sender);
        Sender.Tell(
            request.ReplyWith(
                request.Body switch
                {
                    ReadUpdates cursor => _retired!.Poll(requester, cursor with { Subscriber = 0 }),
                    Unsubscribe => new Done(),
                    Terminate when request.Attempt > 1 => new Done(),
                    _ => new Failed(
                        FailureKind.Ended,
                        Executor.EndedMessage(_activation.Id, _activation.Description.Status)
                    ),
                }
            )
        );
    }

    private void Deactivated(object message)
    {
        if (message is Request request)
            Sender.Tell(request.ReplyWith(new Resend()));
        else if (message is Interact interact)
            interact.Callback(null);
        else if (message is Attach)
            Sender.Tell(new NotActivated(new Resend()), ActorRefs.NoSender);
    }

    private void Enter(Action<object> state) => Become(message => Guard(state, message));

    /// <summary>
    /// Turns every exception into the end of this activation, so that supervision never has to restart anything.
    /// </summary>
    private void Guard(Action<object> state, object message)
    {
        VmThreadPool.RunsFor(_ticket);
        try
        {
            state(message);
        }
        catch (Exception failure) when (!_isClosed)
        {
            Fail(failure);
        }
    }

    private void OnAttach()
    {
        _correspondents.Add(Sender);
        Sender.Tell(new Activated());
    }

    private void Load()
    {
        if (_isLoading)
            return;
        _isLoading = true;
        if (_activation.IsNew)
        {
            Start(
                ProgramRuntime.Create(
                    ContextOf(),
                    RandomNumberGenerator.GetBytes(16),
                    _activation.Tenant.ProgramLimits
                ),
                outputStart: 0
            );
            return;
        }
        CancellationToken stopped = _stopped.Token;
        LoadAsync().PipeTo(Self, success: program => new Loaded(program));

        async Task<StoredProgram?> LoadAsync()
        {
            if (_activation.Crashes is { IsOnProbation: true })
            {
                _probation = await Probation.EnterAsync(_node.Probation, stopped).ConfigureAwait(false);
                stopped.Register(_probation.Dispose);
            }
            stopped.ThrowIfCancellationRequested();
            return await _journal.LoadAsync().ConfigureAwait(false);
        }
    }

    private void OnLoaded(StoredProgram? program)
    {
        if (program is null)
            Deactivate(isInDoubt: true);
        else
            Start(_journal.Recover(ContextOf(), program), program.OutputEnd);
    }

    private ProgramContext ContextOf() =>
        new(_activation.Id, _activation.Template, _activation.Image, _node.Host, _node.Options)
        {
            Node = _node.Alias,
            IsFailover = _activation.Record.State.Status == ProgramStatus.Running,
        };

    private void Start(ProgramRuntime runtime, long outputStart)
    {
        _driver = new ProgramDriver(
            runtime,
            Math.Max(outputStart, runtime.OutputEnd),
            _activation,
            _node,
            _journal,
            _memory,
            _ticket,
            Self
        );
        runtime.IsCautious = _probation is not null;
        Enter(Running);
        Drive(hasTurn: false);
    }

    private void OnRequest(Request request)
    {
        if (!ReferenceEquals(Sender, _latestCorrespondent))
            _correspondents.Add(_latestCorrespondent = Sender);
        if (request.Body is not ReadUpdates)
            _usedAt = Environment.TickCount64;
        // A repeated call may be what crashed another node. It must not run before the catalog shows that this program
        // is active.
        _mustCommitFirst |= request is { Attempt: > 1, Body: Invoke } && !_journal.IsClaimed;
        var requester = new Requester(request, Sender);
        // Only a duplicate is turned away. Otherwise the program could be admitted, and passivated again, between any
        // two attempts.
        bool isWaiting =
            _driver is null
            && request.Attempt > 1
            && _activation.Published.Status == ProgramStatus.Stalled
            && _requests.Contains(requester);
        if (request.Generation is { } generation && generation != _node.Session.Generation)
            Sender.Tell(request.ReplyWith(new Busy("the store has gone back in time")));
        else if (request.Instance != 0 && request.Instance != _activation.Record.Instance)
            Sender.Tell(request.ReplyWith(Failed.Deleted(_activation.Id)));
        else if (isWaiting || !_requests.TryAdd(requester))
            Sender.Tell(request.ReplyWith(new Busy(_activation.Description.Detail ?? "it has too many requests")));
    }

    /// <summary>Does everything that the program can do now.</summary>
    private void Drive(bool hasTurn)
    {
        ProgramDriver driver = _driver!;
        if (!Runtime.IsLive)
        {
            driver.Run(hasTurn);
            hasTurn = false;
            driver.PerformEffects();
            // The claim waits for the request that caused the activation, so that they share one commit.
            if (!Runtime.IsRecovering && (!_requests.IsEmpty || !IsNamed || _journal.IsClaimed))
                GoLive();
            else if (!Runtime.IsRecovering && !_activation.IsNew)
                Timers.StartSingleTimer(nameof(Claim), new Claim(), ClaimDelay);
        }
        if (Runtime.IsLive)
        {
            driver.UpdateLimits();
            // Missed timers come before the requests that activated the program.
            if ((!_journal.IsClaimed || Runtime.NextWakeUp <= _node.Clock.Now) && !_activation.Tenant.IsSuspended)
                Runtime.Tick(_node.Clock.Now);
            while (_requests.TryTake(_keyToLookUp) is { } next)
            {
                if (driver.TryHandle(next.Requester, next.Stored))
                    continue;
                OnPassivate(Passivation.Ordinary);
                return;
            }
            Fetch();
            driver.Run(hasTurn, mayRun: !_mustCommitFirst);
            if (_probation is not null && _journal.Crashes!.IsOnProbation)
                CheckProbation();
            if (_commit is null && (_journal.IsClaimed || _requests.IsEmpty))
                Commit();
        }
        driver.KeyBytes = _requests.Keys.Bytes;
        driver.Publish(mayRun: !_mustCommitFirst);
        if (Runtime.IsLive)
            driver.PerformEffects();
        if (driver.RetryAfter is { } delay)
            ContinueAfter(delay);
        if (driver.HasExited && Runtime is { IsIdle: true, IsSettled: true, NextWakeUp: null } && _commit is null)
            OnExited();
    }

    /// <summary>Starts to fetch what the queued requests need. It does not wait for the commit in flight.</summary>
    private void Fetch()
    {
        if (_requests.TakeTransfer() is { } large)
            LargeBodies
                .Of(Context.System)
                .FetchAsync<Request>(large)
                .PipeTo(Self, success: whole => new Transferred(whole?.Body));
        while (_requests.TakeLookups() is { } batch)
            _journal
                .FindResultsAsync([.. batch.Select(lookup => lookup.Key.ToString())], _stopped.Token)
                .PipeTo(Self, success: results => new LookedUp(batch, results));
        // Until the claim is committed, the previous activation could still store a result.
        if (_journal.IsClaimed && _requests.Keys.TakeLoadRequest())
            _journal
                .HashResultKeysAsync()
                .PipeTo(Self, success: hashes => new KeysRead(hashes), failure: _ => new KeysRead(null));
    }

    private void ContinueAfter(TimeSpan delay)
    {
        // A timer that was set under a lower limit may be hours away.
        long due = Environment.TickCount64 + (long)delay.TotalMilliseconds;
        if (Timers.IsTimerActive(nameof(Continue)) && due >= _continueAt)
            return;
        _continueAt = due;
        Timers.StartSingleTimer(nameof(Continue), new Continue(), delay);
    }

    private void GoLive()
    {
        _journal.Recovered(Runtime.Execution);
        Runtime.Activate(_node.Clock.Now, _journal.TakeSkipRequest());
        CheckCallers();
    }

    private void CheckCallers()
    {
        if (Runtime.Callers.Count < CallerCheck.MinCallers)
            return;
        _callers ??= new CallerCheck(_node, _activation.Id.Tenant);
        // After a failure the callers are remembered until the next check.
        _callers.Start(Runtime)?.PipeTo(Self, failure: _ => new CallerCheck.Finished([]));
    }

    private void CheckProbation()
    {
        if (!_probation!.IsPassed(Runtime, _activation.Template.ProgramKind, _driver!.IsPaused))
        {
            Timers.StartSingleTimer(nameof(Probation), new Continue(), Probation.CheckInterval);
            return;
        }
        Runtime.IsCautious = false;
        _journal.PassProbation();
    }

    private void Commit()
    {
        if (
            _journal.NeedsCommit(Runtime, _driver!.LiveBytes)
            || Runtime.UnstoredOutput >= (_isOutputDue ? 1 : OutputBatch)
        )
        {
            _isOutputDue = false;
            Write(_journal.Prepare(Runtime, _driver.LiveBytes));
        }
        else if (Runtime.UnstoredOutput > 0 && !Timers.IsTimerActive(nameof(StoreOutput)))
        {
            Timers.StartSingleTimer(nameof(StoreOutput), new StoreOutput(), OutputDelay);
        }
    }

    private void Write(ProgramCommit commit)
    {
        Task<CommitOutcome> writing = _commit is null ? _journal.WriteAsync(commit) : _journal.RewriteAsync(commit);
        (_commit, _activation.IsCommitting) = (commit, true);
        IActorRef self = Self;
        writing.ContinueWith(
            write =>
                self.Tell(
                    write.IsCompletedSuccessfully
                        ? new Committed(write.Result)
                        : new CommitFailed(write.Exception?.InnerException ?? new TaskCanceledException()),
                    ActorRefs.NoSender
                ),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    private void OnCommitFailed(Exception cause)
    {
        _node.Session.Writes.NoteFailedCommit();
        // An in-memory program has no journal to recover from, so it waits for the store instead.
        if (!IsDurable && cause is StoreUnavailableException)
            Timers.StartSingleTimer(nameof(RetryCommit), new RetryCommit(), StoreSession.RetryInterval);
        else
            Fail(cause);
    }

    private void OnCommitted(CommitOutcome outcome)
    {
        ProgramCommit commit = _commit!;
        (_commit, _activation.IsCommitting, _mustCommitFirst) = (null, false, false);
        if (outcome != CommitOutcome.Committed)
        {
            OnRejected(outcome);
            return;
        }
        _journal.Committed();
        _requests.ResultsStored(Runtime.ResultsInFlight);
        Runtime.Committed();
        // The next suspect starts only when this one's marker is cleared.
        if (_probation is not null && commit.State?.Crashes is { IsOnProbation: false })
        {
            _probation.Dispose();
            _probation = null;
        }
        if (_passivation is null)
            return;
        _driver!.PerformEffects(isPassivating: true);
        if (commit.State is { Owner: null })
            Deactivate();
        else
            Write(_journal.Prepare(Runtime, _driver.LiveBytes, _passivation));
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
            foreach (Requester requester in _requests.TakeAll().Concat(Runtime.TakeRequesters()))
                _driver!.Respond(requester, failure);
        }
        else if (!_journal.IsClaimed)
            _node.Catalog.InvalidateDeployments();
        Deactivate(isInDoubt: outcome != CommitOutcome.TooManyPrograms);
    }

    private void OnCheckIdle()
    {
        TimeSpan after = _node.Options.Node.PassivateAfter,
            idle = TimeSpan.FromMilliseconds(Environment.TickCount64 - _usedAt);
        _journal.FlushUsage();
        if (!Runtime.IsLive && !Runtime.IsRecovering)
            GoLive();
        if (Runtime.IsLive)
            CheckCallers();
        // The scheduler would activate a program again at once for a timer that is nearly due.
        bool mayLeave =
            IsNamed
            && Runtime.IsLive
            && Runtime.IsIdle
            && (IsDurable || (Runtime.Execution.HasEnded && Runtime.NextWakeUp is null))
            && !_driver!.Subscriptions.HasSubscribers
            && !_driver.HasQueries
            && !(Runtime.NextWakeUp <= _node.Clock.Now + 2 * SchedulerActor.ReadAhead);
        if (mayLeave && idle >= after)
            OnPassivate(Passivation.Ordinary);
        else
            Timers.StartSingleTimer(nameof(CheckIdle), new CheckIdle(), idle < after ? after - idle : after);
    }

    private void OnExited()
    {
        if (IsNamed)
        {
            // Its name is free for the next call.
            if (Runtime.Execution.HasFailedToInitialize)
                OnPassivate(Passivation.Ordinary);
            return;
        }
        Retire();
    }

    private void Retire()
    {
        _retired = _driver!.Subscriptions;
        Close();
        Enter(Retired);
        foreach (Requester waiting in _requests.TakeAll())
            Self.Tell(waiting.Request, (IActorRef)waiting.Address!);
        Context.Parent.Tell(new Ended(_activation, IsRetired: true));
    }

    private void OnPassivate(Passivation reason)
    {
        if (reason == Passivation.Pressure && (Runtime.IsCallingHost || !Runtime.IsLive))
        {
            _node.Memory.Decline(_memory);
            return;
        }
        if (!Runtime.IsLive)
        {
            ReleaseThen(state => ActivationFailure.Interrupted(state, _node.Clock.Now));
            return;
        }
        _passivation = reason;
        _driver!.Dispose();
        Enter(Passivating);
        NotifyCorrespondents();
        if (_commit is null)
            Write(_journal.Prepare(Runtime, _driver.LiveBytes, reason));
    }

    private void OnDiscard(ProgramStatus status)
    {
        _driver?.Abandon(status);
        _activation.Description = _activation.Description with
        {
            Status = status,
            Detail = null,
            EndedAt = _node.Clock.Now,
        };
        if (!IsNamed && _driver is not null && status == ProgramStatus.Lost)
            Retire();
        else
            Deactivate();
    }

    private void OnDrop(Forfeiture programs)
    {
        // The callers get no response, because a commit in flight may have succeeded. They repeat their calls, and the
        // next activation recognizes those that it has. Nothing has left an in-memory program before its claim either.
        if (IsDurable || !_journal.IsClaimed)
            Deactivate();
        else if (programs == Forfeiture.All)
            OnDiscard(ProgramStatus.Lost);
    }

    /// <summary>
    /// Ends the activation after a failure of the host. Nothing that was not committed has left the program, so it is
    /// simply dropped.
    /// </summary>
    private void Fail(Exception cause)
    {
        ActivationFailure failure = ActivationFailure.Of(cause, _driver?.LiveBytes ?? 0, _node.Memory.BudgetBytes);
        if (failure.IsBug)
            _node.Logger.ActivationCrashed(cause, _activation.Id.Tenant, _activation.Id.Name);
        else
            _node.Logger.ProgramStalled(_activation.Id.Tenant, _activation.Id.Name, failure.Reason);
        if (!IsNamed)
        {
            _activation.Description = _activation.Description with
            {
                LastFailure = new ProgramFailure(_node.Clock.Now, "", "Fault", failure.Reason, ""),
            };
            OnDiscard(ProgramStatus.Lost);
            return;
        }
        Stall(failure.Reason);
        ReleaseThen(
            state =>
                IsDurable
                    ? failure.Apply(ActivationFailure.Interrupted(state, _node.Clock.Now), _node.Clock.Now)
                    : failure.Lose(state, _node.Clock.Now),
            Backoff
        );
    }

    private void ReleaseThen(Func<CatalogState, CatalogState> change, TimeSpan delay = default)
    {
        Close();
        Enter(Releasing);
        NotifyCorrespondents();
        Timers.StartSingleTimer(nameof(Release), new Release(change), delay);
    }

    private void OnReleased(CatalogState? state)
    {
        if (state is { Status: ProgramStatus.Faulted })
            _node.Logger.ProgramFaulted(_activation.Id.Tenant, _activation.Id.Name, state.LastFailure!.Message);
        if (state is { Status: ProgramStatus.Lost })
            _node.Watches.Nudge(_activation.Id.Tenant);
        // Without a row to fence, a creation that is still on its way to the store can succeed later.
        Deactivate(isInDoubt: state is null);
    }

    private void Deactivate(bool isInDoubt = false)
    {
        Close();
        Enter(Deactivated);
        Context.Parent.Tell(new Ended(_activation, IsRetired: false, isInDoubt));
        NotifyCorrespondents();
        Timers.StartSingleTimer(nameof(Linger), PoisonPill.Instance, Linger);
    }

    private void NotifyCorrespondents()
    {
        _activation.IsEnding = true;
        foreach (IActorRef correspondent in _correspondents)
            correspondent.Tell(new Protocol.Deactivated(_activation.Id));
        _correspondents.Clear();
        _latestCorrespondent = null;
        _requests.TakeAll();
    }

    private void Stall(string reason) =>
        _activation.Description = _activation.Description with
        {
            Status = ProgramStatus.Stalled,
            Detail = reason,
            Node = _node.Alias,
        };

    /// <summary>Gives back everything that the activation holds on its node.</summary>
    private void Close()
    {
        if (_isClosed)
            return;
        (_isClosed, _activation.IsCommitting) = (true, false);
        Timers.CancelAll();
        _stopped.Cancel();
        _driver?.Dispose();
        (_driver, _commit) = (null, null);
        _journal.Close();
        _node.Memory.Release(_memory);
    }

    /// <summary>
    /// Creates the actor without the reflection of <see cref="Akka.Actor.Props.Create{TActor}(object[])"/>, once for
    /// each activation.
    /// </summary>
    private sealed class Producer(Activation activation, NodeServices node) : IIndirectActorProducer
    {
        public Type ActorType => typeof(VmActor);

        public ActorBase Produce() => new VmActor(activation, node);

        public void Release(ActorBase actor) { }
    }
}
