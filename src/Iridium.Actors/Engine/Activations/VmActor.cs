using Akka.Actor;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Engine.Workers;
using Iridium.Runtime.Events;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// One activation of one program. It passes each message to its <see cref="ActivationMachine"/>, which makes all
/// decisions and says why a call is neither lost nor repeated. Its <see cref="Parts"/> perform the effects that the
/// machine asks for, and their outcomes return as messages. The program's VM is in a worker, so this actor never runs a
/// tenant's code.
/// </summary>
/// <remarks>
/// It is an <see cref="UntypedActor"/>, because a node starts thousands in a second, and each
/// <see cref="ReceiveActor"/> builds its own table of handlers.
/// </remarks>
internal sealed class VmActor : UntypedActor, IWithTimers, IActivationHost
{
    /// <summary>
    /// How long requests that were already in flight are told to try again, which is faster than their timeout.
    /// </summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(1);

    private readonly Activation _activation;
    private readonly IActorRef _self;
    private readonly Parts _parts;
    private readonly ActivationMachine _machine;
    private RestWatch _rest;

    private VmActor(Activation activation, ActivationSettings settings, PartsFactory createParts)
    {
        _activation = activation;
        _self = Self;
        _parts = createParts(activation, _self);
        ProgramRecord claimed = activation.Record.WithNewEpoch(_parts.Clock.Environment.Random);
        _machine = new ActivationMachine(activation, claimed, settings, this);
    }

    /// <param name="actor">The VmActor, to which the parts send their messages.</param>
    public delegate Parts PartsFactory(Activation activation, IActorRef actor);

    /// <summary>What performs the effects of one activation.</summary>
    public sealed record Parts(
        ProgramStorage Storage,
        WorkerSeat Worker,
        ProgramEffects Effects,
        ProgramMemory Memory,
        ClockAlarm Alarm,
        ClusterClock Clock
    );

    private sealed record TurnTaken(int Group);

    private sealed record Loaded(StoredProgram? Program);

    private sealed record LookedUp(RequestQueue.Lookup[] Batch, CallResult?[] Results);

    /// <param name="Hashes">Null if the keys could not be read, so that each is looked up.</param>
    private sealed record KeysRead(IReadOnlyList<ulong>? Hashes);

    private sealed record RowChecked(bool IsTaken);

    private sealed record InboxRead(NextEvent? Next);

    private sealed record Transferred(IRequest? Body);

    private sealed record Committed(CommitOutcome Outcome);

    private sealed record CommitFailed(Exception Cause);

    private sealed record Released(CatalogState? State);

    private sealed record ReleaseFailed;

    public ITimerScheduler Timers { get; set; } = null!;

    private HostCallRunner? Calls => _parts.Effects.StartedCalls;

    DateTimeOffset IActivationHost.Now => _parts.Clock.Now;

    long IActivationHost.Milliseconds => _parts.Clock.Environment.Milliseconds;

    long IActivationHost.Generation => _parts.Storage.Generation;

    long? IActivationHost.LatestDeletion => _parts.Effects.LatestDeletion;

    bool IActivationHost.HasLease => _parts.Storage.HasLease;

    bool IActivationHost.HasCallsInFlight => Calls?.Bytes > 0;

    bool IActivationHost.IsInHostFunction => Calls is { IsInHostFunction: true };

    long[] IActivationHost.RunningCalls => Calls?.Running ?? [];

    public static Props Props(Activation activation, ActivationSettings settings, PartsFactory createParts) =>
        Akka.Actor.Props.CreateBy(new Producer(activation, settings, createParts));

    protected override void PreStart() => _machine.Start(isAdmitted: _parts.Memory.TryAdmit());

    protected override void PostStop() => _machine.Stop();

    /// <summary>
    /// Turns every exception, a violated invariant included, into the end of this activation. So supervision never has
    /// to restart anything, and nothing is committed afterwards.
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
            _parts.Worker.ReleaseAnswers();
        _parts.Worker.IsBusy = _machine.NeedsWorker;
        if (_rest.Probe is not null)
            _rest.Report(_self, FindWork() is { } work ? $"'{_activation.Id}' {work}." : null, _machine.NextWakeUp);
    }

    private void Handle(object message)
    {
        switch (message)
        {
            // The path of a call: its request, the worker's step, and the commit that releases its reply.
            case Request request:
                _machine.OnRequest(new Requester(request, Sender));
                break;
            case WorkerSeat.Answered answered:
                Calls?.NoteStepAnswered();
                _machine.OnAnswer(answered.Response);
                break;
            case Committed committed:
                _machine.OnCommitted(committed.Outcome);
                break;

            // What the program waits for.
            case StepInput.MessageAccepted accepted:
                _machine.OnAccepted(accepted);
                break;
            case StepInput input:
                _parts.Effects.HostCalls.Complete(input);
                _machine.OnInput(input);
                break;
            case ActivationTimer timer:
                _machine.OnTimer(timer);
                break;
            case WorkerSeat.StepAdmitted admitted when !_machine.IsClosed:
                _parts.Worker.Send(admitted.Step);
                break;
            case TurnTaken turn:
                _machine.OnTurn(turn.Group);
                break;
            case Loaded loaded:
                _machine.OnLoaded(loaded.Program);
                break;
            case LookedUp found:
                _machine.OnLookedUp(found.Batch, found.Results);
                break;
            case KeysRead read:
                _machine.OnKeysRead(read.Hashes);
                break;
            case InboxRead read:
                _machine.OnNextEvent(read.Next);
                break;
            case RowChecked row:
                _machine.OnRowChecked(row.IsTaken);
                break;
            case Transferred transferred:
                _machine.OnTransferred(transferred.Body);
                break;

            // What its node wants of it.
            case ActivationCommand.Offer offer:
                _activation.Offer(offer.Version);
                if (offer.IsEager)
                    OnContinue();
                break;
            case ActivationCommand.Continue:
                OnContinue();
                break;
            case ActivationCommand.Passivate passivate:
                _machine.OnPassivate(passivate.Reason);
                break;
            case ActivationCommand.Evict:
                _machine.OnEvict();
                break;
            case ActivationCommand.Discard discard:
                _machine.OnDiscard(discard.Status);
                break;
            case ActivationCommand.Drop:
                _machine.OnDrop();
                break;
            case RestProbe probe:
                _rest.Probe = probe;
                // The alarm is rounded up to a millisecond, and a test's clock stops at the exact time.
                if (_machine.NextWakeUp <= _parts.Clock.Now)
                    _machine.OnTimer(ActivationTimer.Alarm);
                break;

            // Failures, after which it gives up the program's row.
            case CommitFailed failed:
                _machine.OnCommitFailed(failed.Cause);
                break;
            case WorkerLost lost:
                _machine.OnWorkerLost(lost);
                break;
            case Status.Failure failure:
                _machine.Fail(failure.Cause);
                break;
            case Released released:
                _machine.OnReleased(released.State);
                break;
            case ReleaseFailed:
                _machine.OnReleaseFailed();
                break;
        }
    }

    private string? FindWork() => Calls?.FindWork() ?? _machine.FindWork();

    private void OnContinue()
    {
        _parts.Memory.HoldImages();
        _machine.OnSettingsChanged(_parts.Memory.IsAdmitted, _parts.Worker.IsInWrongWorker);
    }

    Pause? IActivationHost.FindLimit() => _parts.Effects.FindPause();

    bool IActivationHost.HasRoomToRun() => _parts.Memory.MayRun();

    string? IActivationHost.FindOverrun() => _parts.Effects.FindOverrun();

    bool IActivationHost.TakeSeat() => _parts.Worker.Take();

    void IActivationHost.Load(ProgramRecord? claim) =>
        _parts.Storage.LoadAsync(claim).PipeTo(_self, success: program => new Loaded(program));

    void IActivationHost.Send(Step step, bool needsPermit)
    {
        Calls?.NoteStepSent();
        if (needsPermit)
            _parts.Worker.SendWithPermit(step);
        else
            _parts.Worker.Send(step);
    }

    void IActivationHost.Distrust(string reason) => _parts.Worker.Distrust(reason);

    void IActivationHost.Write(ProgramCommit commit)
    {
        _rest.NoteAction();
        _parts
            .Storage.WriteAsync(commit)
            .PipeTo(_self, success: outcome => new Committed(outcome), failure: cause => new CommitFailed(cause));
    }

    void IActivationHost.Release(Func<CatalogState, CatalogState> change) =>
        _parts
            .Storage.ReleaseAsync(change)
            .PipeTo(_self, success: state => new Released(state), failure: _ => new ReleaseFailed());

    void IActivationHost.LookUp(RequestQueue.Lookup[] batch) =>
        _parts
            .Storage.FindResultsAsync([.. batch.Select(lookup => lookup.Key.ToString())])
            .PipeTo(_self, success: results => new LookedUp(batch, results));

    void IActivationHost.ReadKeys() =>
        _parts
            .Storage.HashResultKeysAsync()
            .PipeTo(_self, success: hashes => new KeysRead(hashes), failure: _ => new KeysRead(null));

    void IActivationHost.CheckRow(ProgramRecord claim) =>
        _parts
            .Storage.IsTakenAsync(claim)
            .PipeTo(_self, success: isTaken => new RowChecked(isTaken), failure: _ => new RowChecked(false));

    void IActivationHost.ReadNextEvent(long from) =>
        _parts
            .Storage.FindNextEventAsync(from)
            .PipeTo(_self, success: next => new InboxRead(next), failure: _ => new InboxRead(null));

    void IActivationHost.Transfer(LargeBody body) =>
        LargeBodies
            .Of(Context.System)
            .FetchAsync<Request>(body)
            .PipeTo(_self, success: whole => new Transferred(whole?.Body));

    /// <remarks>After a failure the callers are remembered until the next check.</remarks>
    void IActivationHost.CheckCallers(IReadOnlyList<SilentCaller> silent) =>
        _parts
            .Storage.FindFinishedAsync(silent)
            .PipeTo(
                _self,
                success: found => new StepInput.ForgetCallers(found),
                failure: _ => new StepInput.ForgetCallers([])
            );

    void IActivationHost.Tell(object address, object message) => ((IActorRef)address).Tell(message, _self);

    void IActivationHost.Perform(ProgramEffect effect)
    {
        _rest.NoteAction();
        _parts.Effects.Perform(effect);
    }

    void IActivationHost.DeliverNotices() => _parts.Effects.DeliverNotices();

    void IActivationHost.DeliverEvents(bool hasEnded) => _parts.Effects.DeliverEvents(hasEnded);

    void IActivationHost.AskAgain(long message) => Calls?.AskAgain(message);

    void IActivationHost.Record(StepNotice notice) => _parts.Effects.Record(notice);

    void IActivationHost.SpendFuel(long fuel) => _activation.Tenant.FuelRate?.Spend(fuel);

    void IActivationHost.StopCalls() => Calls?.Dispose();

    void IActivationHost.Reserve(long bytes, MemoryBudget.Activity activity, bool isBlocked) =>
        _parts.Memory.Update(bytes + (Calls?.Bytes ?? 0), activity, isBlocked);

    bool IActivationHost.TryHold(long bytes) => _parts.Memory.TryHold(bytes);

    long IActivationHost.ClaimRoom(long bytes) => _parts.Memory.ClaimRoom(bytes);

    void IActivationHost.ReleaseRoom() => _parts.Memory.ReleaseRoom();

    void IActivationHost.ExpediteAdmission() => _parts.Memory.Expedite();

    void IActivationHost.DeclinePassivation() => _parts.Memory.Decline();

    void IActivationHost.TakeTurn(int maxGroup) =>
        _parts.Storage.TakeTurnAsync(maxGroup).PipeTo(_self, success: group => new TurnTaken(group));

    void IActivationHost.EndProbation() => _parts.Storage.EndProbation();

    void IActivationHost.StartTimer(ActivationTimer timer, TimeSpan delay) =>
        Timers.StartSingleTimer(timer, timer, delay);

    void IActivationHost.SetAlarm(DateTimeOffset time) => _parts.Alarm.Set(time);

    void IActivationHost.RecordUsage(DeploymentUsage used, bool onlyIfDeleted) =>
        _ = onlyIfDeleted ? _parts.Storage.RecordIfDeletedAsync(used) : _parts.Storage.RecordAsync(used);

    void IActivationHost.LeaveSeat()
    {
        _parts.Worker.Park();
        _parts.Effects.Park();
    }

    void IActivationHost.Close()
    {
        Timers.CancelAll();
        _parts.Alarm.Dispose();
        _parts.Storage.Stop();
        _parts.Effects.Dispose();
        _parts.Worker.Dispose();
        _parts.Memory.Dispose();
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
    private sealed class Producer(Activation activation, ActivationSettings settings, PartsFactory createParts)
        : IIndirectActorProducer
    {
        public Type ActorType => typeof(VmActor);

        public ActorBase Produce() => new VmActor(activation, settings, createParts);

        public void Release(ActorBase actor) { }
    }
}
