using Akka.Actor;
using Iridium.Actors.Delivery;
using Iridium.Actors.Persistence;
using Iridium.Actors.Protocol;
using Iridium.Actors.Workers;

namespace Iridium.Actors.Node;

/// <summary>
/// One activation of one program. It passes each message to its <see cref="ActivationMachine"/>, which makes all
/// decisions, and performs the effects that the machine asks for. The program's VM is in a worker, so this actor never
/// runs a tenant's code.
/// </summary>
internal sealed class VmActor : UntypedActor, IWithTimers, IActivationHost
{
    /// <summary>
    /// How long requests that were already in flight are told to try again, which is faster than their timeout.
    /// </summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    /// <summary>The longest delay of one alarm. The system's timers take 49 days at most.</summary>
    private static readonly TimeSpan MaxAlarmDelay = TimeSpan.FromDays(1);

    private readonly Activation _activation;
    private readonly NodeServices _node;
    private readonly IActorRef _self;
    private readonly ActivationMachine _machine;
    private readonly ProgramStorage _storage;
    private readonly ProgramEffects _effects;
    private readonly MemoryBudget.Reservation _memory;
    private readonly WorkerSeat _seat;
    private readonly CancellationTokenSource _stopped = new();
    private CancellationTokenSource? _probation;
    private ITimer? _alarm;
    private long _heldBytes;
    private (Blob? Current, Blob? Offered) _heldImages;

    public VmActor(Activation activation, NodeServices node)
    {
        _activation = activation;
        _node = node;
        _self = Self;
        _storage = new ProgramStorage(activation, node);
        _effects = new ProgramEffects(activation, node, _self);
        _seat = new WorkerSeat(activation, node.Workers, _self);
        _memory = new MemoryBudget.Reservation(activation.Tenant.Memory, activation.Template.IsDurable, notice =>
            _self.Tell(
                notice == MemoryBudget.Notice.Granted
                    ? new ActivationCommand.Continue()
                    : new ActivationCommand.Passivate(Passivation.Pressure),
                ActorRefs.NoSender
            )
        );
        _machine = new ActivationMachine(
            activation,
            activation.Record.WithNewEpoch(node.Environment.Random),
            node.ActivationSettings,
            this
        );
    }

    private sealed record Loaded(StoredProgram? Program);

    private sealed record LookedUp(RequestQueue.Lookup[] Batch, CallResult?[] Results);

    /// <param name="Hashes">Null if the keys could not be read, so that each is looked up.</param>
    private sealed record KeysRead(IReadOnlyList<ulong>? Hashes);

    private sealed record Transferred(IRequest? Body);

    private sealed record Committed(CommitKind Kind, CommitOutcome Outcome);

    private sealed record CommitFailed(Exception Cause);

    private sealed record Release(Func<CatalogState, CatalogState> Change);

    private sealed record ReleaseFailed(Release Release);

    private sealed record Released(CatalogState? State);

    public ITimerScheduler Timers { get; set; } = null!;

    DateTimeOffset IActivationHost.Now => _node.Clock.Now;

    long IActivationHost.Milliseconds => _node.Environment.Milliseconds;

    long IActivationHost.Generation => _node.Session.Generation;

    public static Props Props(Activation activation, NodeServices node) =>
        Akka.Actor.Props.CreateBy(new Producer(activation, node));

    protected override void PreStart()
    {
        HoldImages();
        _machine.Start(
            _node.Memory.TryAdmit(_memory, MemoryBudget.BaseBytes + 2 * _activation.Record.State.MemoryBytes)
        );
    }

    protected override void PostStop() => _machine.Stop();

    /// <summary>
    /// Turns every exception into the end of this activation, so that supervision never has to restart anything.
    /// </summary>
    protected override void OnReceive(object message)
    {
        try
        {
            Handle(message);
        }
        catch (Exception failure) when (!_machine.IsClosed)
        {
            _machine.Fail(failure);
        }
        if (message is Committed || !_machine.IsCommitting)
            _seat.ReleaseAnswers();
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case Request request:
                _machine.OnRequest(new Requester(request, Sender));
                break;
            case WorkerSeat.Answered answered:
                _effects.NoteStepAnswered();
                _machine.OnAnswer(answered.Response);
                break;
            case Committed committed:
                OnCommitted(committed);
                break;
            case CommitFailed failed:
                _node.Session.NoteFailedCommit();
                _machine.OnCommitFailed(failed.Cause);
                break;
            case StepInput input:
                _machine.OnInput(input, _effects.HostCalls.Complete(input));
                break;
            case ActivationTimer timer:
                _machine.OnTimer(timer);
                break;
            case ActivationCommand.Attach:
                _machine.OnAttach(Sender);
                break;
            case ActivationCommand.Continue:
                OnContinue();
                break;
            case ActivationCommand.Offer offer:
                _activation.Offer(offer.Version);
                OnContinue();
                break;
            case Loaded loaded:
                _machine.OnLoaded(loaded.Program);
                break;
            case LookedUp found:
                _machine.Requests.CompleteLookups(found.Batch, found.Results);
                _machine.Continue();
                break;
            case KeysRead { Hashes: { } hashes }:
                _machine.Requests.Keys.Load(hashes);
                _machine.Continue();
                break;
            case Transferred transferred:
                _machine.OnTransferred(transferred.Body);
                break;
            case WorkerLost lost:
                _machine.OnWorkerLost(lost);
                break;
            case ActivationCommand.Passivate passivate:
                _machine.OnPassivate(passivate.Reason);
                break;
            case ActivationCommand.Discard discard:
                _machine.OnDiscard(discard.Status);
                break;
            case ActivationCommand.Drop drop:
                _machine.OnDrop(drop.Programs);
                break;
            case Release release:
                _storage
                    .ReleaseAsync(release.Change)
                    .PipeTo(_self, success: state => new Released(state), failure: _ => new ReleaseFailed(release));
                break;
            // The row names this node as its owner, and no other node takes the program until it is released.
            case ReleaseFailed failed:
                Timers.StartSingleTimer(nameof(Release), failed.Release, StoreSession.RetryInterval);
                break;
            case Released released:
                OnReleased(released.State);
                break;
            case Status.Failure failure:
                _machine.Fail(failure.Cause);
                break;
        }
    }

    private void OnCommitted(Committed committed)
    {
        // A first commit is fenced if the program's deployment has been deleted or replaced.
        if (
            committed is
            { Kind: not CommitKind.Append, Outcome: not (CommitOutcome.Committed or CommitOutcome.TooManyPrograms) }
        )
            _node.Catalog.InvalidateDeployments();
        _machine.OnCommitted(committed.Outcome);
    }

    /// <summary>Has the tenant pay for the program's image, and for the one that it has been offered.</summary>
    private void HoldImages()
    {
        Blob? offered = _activation.Upgrade?.Target.Image;
        bool isUnchanged =
            ReferenceEquals(_heldImages.Current, _activation.Image) && ReferenceEquals(_heldImages.Offered, offered);
        if (isUnchanged || _stopped.IsCancellationRequested)
            return;
        // An upgrade can give each instance its own copy of the same image.
        if (_activation.Image is not null)
            _activation.Image = _node.Catalog.Intern(_activation.Id.Tenant, _activation.Image);
        _heldImages = (_activation.Image, offered);
        Blob?[] images = [_activation.Image, offered];
        _node.Memory.Hold(_memory, [.. images.OfType<Blob>().DistinctBy(image => image.Hash)]);
    }

    private void OnContinue()
    {
        HoldImages();
        if (_memory.Bytes > 0)
            _machine.OnAdmitted();
        // A durable program follows its tenant to another worker. An in-memory one cannot.
        if (_seat.IsInWrongWorker && _activation.Template.IsDurable)
            _machine.OnPassivate(Passivation.Ordinary);
        _machine.Continue();
    }

    private void OnReleased(CatalogState? state)
    {
        if (state is { Status: ProgramStatus.Lost })
            _node.Watches.Nudge(_activation.Id.Tenant);
        _machine.OnReleased(state);
    }

    Pause? IActivationHost.FindPause(bool isReplay)
    {
        if (_activation.Tenant.IsSuspended)
            return new Pause(ProgramStatus.Stalled, $"tenant {_activation.Tenant.Name} is suspended", null);
        if (!isReplay && _effects.FindPause() is { } limit)
            return limit;
        return _node.Memory.MayRun(_memory) ? null : new Pause(ProgramStatus.Stalled, "waiting for memory", null);
    }

    string? IActivationHost.FindOverrun()
    {
        string? overrun = _activation.Tenant.Overrun;
        if (overrun is not null)
            _node.Tenants.Refresh(_activation.Tenant);
        return overrun;
    }

    void IActivationHost.Load(ProgramRecord? claim)
    {
        CancellationToken stopped = _stopped.Token;
        if (_activation.Crashes is { IsOnProbation: true })
            _probation = CancellationTokenSource.CreateLinkedTokenSource(stopped);
        LoadAsync(_probation).PipeTo(_self, success: program => new Loaded(program));

        async Task<StoredProgram?> LoadAsync(CancellationTokenSource? probation)
        {
            if (probation is not null)
                await TakeTurnsAsync(probation).ConfigureAwait(false);
            stopped.ThrowIfCancellationRequested();
            return await _storage.LoadAsync(claim).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until no other suspect is on probation. The turn ends when the source is cancelled.</summary>
    /// <remarks>
    /// A tenant's suspects queue among themselves first, so that they hold up another tenant's for one turn at most.
    /// Only those that may have crashed a node also need the node's turn.
    /// </remarks>
    private async Task TakeTurnsAsync(CancellationTokenSource probation)
    {
        Tenant tenant = _activation.Tenant;
        bool mayHaveCrashedNode =
            _activation.Record.State.Status == ProgramStatus.Running || !tenant.ProgramsWorker.IsProcess;
        SemaphoreSlim[] turns = mayHaveCrashedNode ? [tenant.Probation, _node.Probation] : [tenant.Probation];
        foreach (SemaphoreSlim turn in turns)
        {
            await turn.WaitAsync(probation.Token).ConfigureAwait(false);
            probation.Token.Register(() => turn.Release());
        }
        // A worker decides when its program has passed, and must not be able to keep the turn.
        ITimer limit = _node.Environment.Time.CreateTimer(
            _ => probation.Cancel(),
            state: null,
            3 * Quarantine.MaxProbation,
            Timeout.InfiniteTimeSpan
        );
        probation.Token.Register(limit.Dispose);
    }

    void IActivationHost.Send(Step step, bool isAlone)
    {
        _effects.NoteStepSent();
        _seat.Send(step, isAlone);
    }

    void IActivationHost.Distrust(string reason) => _seat.Distrust(reason);

    void IActivationHost.Write(ProgramCommit commit, bool isRepeated)
    {
        Task<CommitOutcome> writing = isRepeated ? _storage.RewriteAsync(commit) : _storage.WriteAsync(commit);
        writing.ContinueWith(
            write =>
                _self.Tell(
                    write.IsCompletedSuccessfully
                        ? new Committed(commit.Kind, write.Result)
                        : new CommitFailed(write.Exception?.InnerException ?? new TaskCanceledException()),
                    ActorRefs.NoSender
                ),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
    }

    void IActivationHost.Release(Func<CatalogState, CatalogState> change, TimeSpan delay)
    {
        if (delay > TimeSpan.Zero)
            Timers.StartSingleTimer(nameof(Release), new Release(change), delay);
        else
            _self.Tell(new Release(change));
    }

    void IActivationHost.LookUp(RequestQueue.Lookup[] batch) =>
        _storage
            .FindResultsAsync([.. batch.Select(lookup => lookup.Key.ToString())], _stopped.Token)
            .PipeTo(_self, success: results => new LookedUp(batch, results));

    void IActivationHost.ReadKeys() =>
        _storage
            .HashResultKeysAsync()
            .PipeTo(_self, success: hashes => new KeysRead(hashes), failure: _ => new KeysRead(null));

    void IActivationHost.Transfer(LargeBody body) =>
        LargeBodies
            .Of(Context.System)
            .FetchAsync<Request>(body)
            .PipeTo(_self, success: whole => new Transferred(whole?.Body));

    /// <remarks>After a failure the callers are remembered until the next check.</remarks>
    void IActivationHost.CheckCallers(IReadOnlyList<SilentCaller> silent) =>
        _storage
            .FindFinishedAsync(silent)
            .PipeTo(
                _self,
                success: found => new StepInput.ForgetCallers(found),
                failure: _ => new StepInput.ForgetCallers([])
            );

    /// <remarks>
    /// A correspondent addresses the sender of a reply directly, which it must not do after the activation has ended.
    /// </remarks>
    void IActivationHost.Tell(object address, object message) =>
        ((IActorRef)address).Tell(message, message is NotActivated ? ActorRefs.NoSender : _self);

    void IActivationHost.Perform(StepEffect effect) => _effects.Perform(effect);

    void IActivationHost.Record(StepNotice notice) => _effects.Record(notice);

    void IActivationHost.SpendFuel(long fuel) => _activation.Tenant.FuelRate?.Spend(fuel);

    void IActivationHost.StopCalls() => _effects.StopCalls();

    void IActivationHost.Reserve(long bytes, MemoryBudget.Activity activity, bool isBlocked)
    {
        HoldImages();
        _node.Memory.Update(_memory, bytes + _effects.Bytes, activity, isBlocked);
    }

    bool IActivationHost.TryHold(long bytes)
    {
        long growth = bytes - _heldBytes;
        _heldBytes = bytes;
        return growth == 0 || _activation.Tenant.Hold(growth) || growth < 0;
    }

    void IActivationHost.DeclinePassivation() => _node.Memory.Decline(_memory);

    void IActivationHost.EndProbation() => _probation?.Cancel();

    void IActivationHost.StartTimer(ActivationTimer timer, TimeSpan delay) =>
        Timers.StartSingleTimer(timer, timer, delay);

    void IActivationHost.SetAlarm(DateTimeOffset time)
    {
        TimeSpan delay = time - _node.Clock.Now;
        if (delay > TimeSpan.Zero)
        {
            _alarm ??= _node.Clock.Provider.CreateTimer(
                static actor => ((IActorRef)actor!).Tell(ActivationTimer.Alarm, ActorRefs.NoSender),
                _self,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
            delay =
                delay < MaxAlarmDelay
                    ? TimeSpan.FromMilliseconds(Math.Ceiling(delay.TotalMilliseconds))
                    : MaxAlarmDelay;
            _alarm.Change(delay, Timeout.InfiniteTimeSpan);
        }
        // A test's clock can jump while the timer is being set.
        if (time <= _node.Clock.Now)
            _self.Tell(ActivationTimer.Alarm, ActorRefs.NoSender);
    }

    void IActivationHost.Close()
    {
        Timers.CancelAll();
        _alarm?.Dispose();
        _stopped.Cancel();
        _effects.Dispose();
        _seat.Dispose();
        _activation.Tenant.Hold(-_heldBytes);
        _node.Memory.Release(_memory);
    }

    void IActivationHost.End(bool isRetired, bool isInDoubt)
    {
        Context.Parent.Tell(new ActivationEnded(_activation.Id, _self, isRetired, isInDoubt));
        if (!isRetired)
            Timers.StartSingleTimer(nameof(Linger), PoisonPill.Instance, Linger);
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
