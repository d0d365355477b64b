using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Iridium.Actors.Records;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;

namespace Iridium.Actors;

/// <summary>
/// One life of a durable program at one node. It runs the program slice by slice, stores what the program learns, saves
/// it now and then, and sends its output to those who follow it, when all that led to it is stored.
/// </summary>
internal sealed partial class LifeActor : ReceivePersistentActor, IWithTimers
{
    /// <summary>A program that asks for the time in a loop must not run away from the store.</summary>
    private const int MostRecordsOnTheWay = 64;

    /// <summary>A persistent actor takes its messages more slowly than others, so it runs longer for each.</summary>
    private const int SlicesAtOnce = 5;

    /// <summary>How long a life that has ended waits for its front to hear of it.</summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromSeconds(5);

    /// <summary>How long output is kept for those who followed the former life: they look for it every two
    /// seconds.</summary>
    private static readonly TimeSpan ReadersTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A store that takes longer for a record is said to be slow.</summary>
    public static readonly TimeSpan SlowStore = TimeSpan.FromSeconds(2);

    private readonly DurableHost _host;
    private readonly StoredProgram _program;
    private readonly VerifiedImage _image;
    private readonly IActorRef _front;
    private readonly Dictionary<IActorRef, Follower> _followers = [];
    private readonly SaveSchedule _saves;
    private readonly List<(object Message, IActorRef Sender)> _late = [];
    private readonly Queue<(long Record, Action Act)> _held = [];
    private DurableRun? _run;
    private bool _isScheduled;
    private long _cleaned;
    private long _replayed;
    private long _stored;
    private bool _isEnding;
    private bool _isRemoved;
    private bool _hasEnded;
    private bool _isRestarting;
    private ProgramState _state = ProgramState.Running;
    private TimeSpan _toldAt;
    private TimeSpan _storeHeardAt;
    private bool _awaitsReaders;
    private bool _isIdle;

    /// <param name="front">Who stands for the program in the cluster.</param>
    public LifeActor(DurableHost host, StoredProgram program, VerifiedImage image, IActorRef front)
    {
        _host = host;
        _program = program;
        _image = image;
        _front = front;
        _saves = new SaveSchedule(host.Options.Store.SaveInterval);
        PersistenceId = program.PersistenceId;
        JournalPluginId = StoreConfig.Journal;
        SnapshotPluginId = StoreConfig.Snapshots;

        Recover<SnapshotOffer>(OnSnapshot);
        Recover<Record>(OnRecord);
        Recover<Damaged>(
            damaged => throw new InvalidDataException($"record {LastSequenceNr} is damaged: {damaged.Reason}"));
        Recover<RecoveryCompleted>(_ => OnRecovered());

        // The next life does what this one cannot any more.
        Command<DurableMessages.IForProgram>(
            message => _isEnding && IsForNextLife(message), message => _late.Add((message, Sender)));
        Command<NextSlice>(_ => OnNextSlice());
        Command<DurableMessages.Input>(OnInput);
        Command<DurableMessages.Calls>(OnCalls);
        Command<DurableMessages.Request>(OnRequest);
        Command<Rings>(_ => OnRings());
        Command<Delivered>(_ => OnDelivered());
        Command<CallMessages.Ended>(ended => OnWatchedEnded(ended.Program));
        Command<CheckStore>(_ => OnCheckStore());
        Command<ReadersOverdue>(_ => OnReadersOverdue());
        Command<HostAnswered>(answered => OnHostAnswered(answered.Answer));
        Command<DurableMessages.Follow>(OnFollow);
        Command<DurableMessages.Seen>(OnSeen);
        Command<DurableMessages.Wake>(_ => { });
        Command<Removed>(OnRemoved);
        Command<RestartDecision>(OnRestart);
        Command<SaveSnapshotSuccess>(saved => OnSaved(saved.Metadata.SequenceNr));
        Command<SaveSnapshotFailure>(_ => OnSaved(null));
        Command<ReceiveTimeout>(_ => OnIdle());
        Command<LifeMessages.Begin>(_ => Sender.Tell(new LifeMessages.Begun(_program.Name, _program.Life)));
        Command<LifeMessages.End>(_ => End());
        Command<LifeMessages.Ended>(OnEnded);
        Command<Terminated>(OnTerminated);
    }

    private sealed record Removed(IActorRef Asker, string? Failure);

    private sealed record CheckStore : INotInfluenceReceiveTimeout;

    private sealed record ReadersOverdue : INotInfluenceReceiveTimeout;

    private sealed class Follower(long position)
    {
        /// <summary>The position behind the last piece of output that he was sent.</summary>
        public long Sent { get; set; } = position;

        /// <summary>The position behind the last one that he has confirmed.</summary>
        public long Seen { get; set; } = position;
    }

    public override string PersistenceId { get; }

    public ITimerScheduler Timers { get; set; } = null!;

    private DurableRun Run => _run ??= NewRun(null);

    private DurableRun NewRun(Saved? saved) => _host.NewRun(Context.System, _program, _image, saved);

    private TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private static DateTimeOffset Time => Context.System.Scheduler.Now;

    /// <summary>Whether it takes no more lines and calls for now. Their senders repeat them, and so are
    /// slowed.</summary>
    private bool IsFull => Run.Backlog >= _host.Options.Vm.MaxWaitingCalls;

    private bool HasCrashed => Run.State.Stop is not (Stop.Halted or Stop.RanOff);

    private bool IsOverForGood => Run.IsOver && (Run.HasGivenUp || (RestartPolicy)_program.Definition.Restart switch
    {
        RestartPolicy.Always => false,
        RestartPolicy.OnCrash => !HasCrashed,
        _ => true,
    });

    /// <summary>Whether somebody who follows the program is far behind, or the store.</summary>
    private bool IsAhead =>
        Run.Output.End - Math.Min(SeenByAll, Run.Output.Safe) > (_awaitsReaders ? 3 : 1) * OutputLog.Kept;

    private long SeenByAll => _awaitsReaders ? Run.Output.Start
        : _followers.Count == 0 ? long.MaxValue : _followers.Values.Min(follower => follower.Seen);

    public static Props Props(DurableHost host, StoredProgram program, VerifiedImage image, IActorRef front) =>
        Akka.Actor.Props.Create(() => new LifeActor(host, program, image, front))
            .WithDispatcher(JitCompilation.Dispatcher);

    public static string SilenceOfStore(TimeSpan time) => $"the store has not answered for {time.TotalSeconds:0} s";

    // A record that could not be stored never happened: the next life begins without it.
    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Fail(cause);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        Fail(cause);
        Context.Stop(Self);
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null) => Fail(reason);

    protected override void PostStop()
    {
        _stopped.Cancel();
        // What did not end in order has not let go of its home.
        if (!_hasEnded) _ = _host.Store.Release(_program);
    }

    private void Fail(Exception cause)
    {
        Report(ProgramState.Stalled, cause.GetBaseException().Message);
        _front.Tell(new LifeMessages.Failed(_program.Name));
    }

    private void OnSnapshot(SnapshotOffer offer)
    {
        if (offer.Snapshot is Saved saved)
        {
            _run = NewRun(saved);
            _replayed = _cleaned = offer.Metadata.SequenceNr;
            _saves.GoOnFrom(_replayed, _program.Life);
            return;
        }
        // The one before it is there as well, with all records since.
        DeleteSnapshot(offer.Metadata.SequenceNr);
        throw new InvalidDataException(
            $"snapshot {offer.Metadata.SequenceNr} is damaged: {(offer.Snapshot as Damaged)?.Reason}");
    }

    private void OnRecord(Record record)
    {
        if (LastSequenceNr != ++_replayed) throw new InvalidDataException($"record {_replayed} is missing");
        Run.Replay(record);
    }

    private void OnRecovered()
    {
        Context.Watch(_front);
        _front.Tell(new LifeMessages.Begun(_program.Name, _program.Life));
        // It refuses whatever a former life may still write, from here on and for ever.
        var life = new Life { Number = _program.Life, Node = _host.Node, LibraryVersion = DurableHost.Version };
        Store(Run.Learn(new Record { Life = life }));
        _inherited = Run.Calls is { } calls ? calls.Begun + calls.Waiting : 0;
        _awaitsReaders = Run.Readers > 0;
        if (_awaitsReaders) Timers.StartSingleTimer(nameof(ReadersOverdue), new ReadersOverdue(), ReadersTimeout);
        Go();
    }

    private void OnNextSlice()
    {
        _isScheduled = false;
        if (_isEnding) return;
        RunSlice();
        Go();
    }

    private void RunSlice()
    {
        long began = Stopwatch.GetTimestamp();
        try
        {
            if (Run.Run(_host.Engine, (long)SlicesAtOnce * _host.Options.Vm.SliceFuel, Time) is { } record)
                Store(record);
        }
        catch (InvalidDataException astray)
        {
            // Nothing of this run is saved or told: another version may still go on from the records.
            _isEnding = true;
            Fail(astray);
            Context.Stop(Self);
        }
        _saves.Work(Stopwatch.GetElapsedTime(began));
    }

    private void OnInput(DurableMessages.Input lines)
    {
        var input = new Input { Sender = lines.From, Number = lines.Number, Lines = { lines.Lines } };
        if ((_program.Definition.Serves || IsOverForGood) && !Run.Senders.Knows(input))
            Sender.Tell(new DurableMessages.InputStored(lines.Program, lines.From, lines.Number) { IsIgnored = true });
        else Take(input);
    }

    private void Take(Input input)
    {
        // Of calls that were only sent far more may wait: two programs that send to each other must not stand still.
        bool isSent = input.Calls.Count > 0 && input.Calls.All(call => call.IsOneWay);
        if ((isSent ? !Run.Calls!.HasRoom : IsFull) && !Run.Senders.Knows(input)) return;
        bool wasWaiting = Run.IsWaiting;
        input.At = Time.ToUnixTimeMilliseconds();
        if (Run.Receive(input) is { } record) Store(record);
        // One that is known is stored as well when everything is that is on the way now.
        IActorRef sender = Sender;
        WhenStored(() => sender.Tell(new DurableMessages.InputStored(_program.Name, input.Sender, input.Number)));
        // Most are done with after one slice.
        if (wasWaiting && !IsAhead) RunSlice();
        Go();
    }

    private void OnFollow(DurableMessages.Follow follow)
    {
        // What is older than what is kept nobody will see any more.
        _followers[Sender] = new Follower(Math.Max(follow.Position, Run.Output.Start));
        Context.Watch(Sender);
        Tell(Sender, new DurableMessages.Follows(
            follow.Program, _host.Node, Environment.ProcessId, Run.Output.Start));
        Go();
    }

    private void OnSeen(DurableMessages.Seen seen)
    {
        if (!_followers.TryGetValue(Sender, out Follower? follower)) return;
        follower.Seen = Math.Max(follower.Seen, seen.Position);
        Go();
    }

    private void OnRequest(DurableMessages.Request request)
    {
        switch (request.Identity == _program.Identity ? request.Question : null)
        {
            case DurableMessages.GetFunctions get: OnGetFunctions(get); break;
            case DurableMessages.Inspect inspect: OnInspect(inspect); break;
            case DurableMessages.Move move: OnMove(request, move); break;
            case DurableMessages.Remove: OnRemove(); break;
            default: Sender.Tell(new DurableMessages.NoSuchProgram(request.Program)); break;
        }
    }

    /// <summary>The store has the new place already. The next life answers: it knows where it is.</summary>
    private void OnMove(DurableMessages.Request request, DurableMessages.Move move)
    {
        if (IsOverForGood) Sender.Tell(new DurableMessages.Refused(move.Program, "it has ended"));
        else if (move.Node == _host.Node) Sender.Tell(new DurableMessages.Moved(move.Program));
        else if (move.WasTried)
            Sender.Tell(new DurableMessages.Refused(move.Program, $"{move.Node} is drained, or cannot be reached"));
        else
        {
            _late.Add((request with { Question = move with { WasTried = true } }, Sender));
            End();
        }
    }

    private void OnInspect(DurableMessages.Inspect inspect)
    {
        int steps = Math.Clamp(inspect.Steps, 0, MessageLimits.Steps);
        var debugger = new Iridium.Vm.Execution.Debugger(steps);
        for (int step = 0; step < steps && !Run.IsWaiting; step++)
        {
            // A call is cut off where a slice can end, which a replay finds again. A single step ends anywhere.
            if (_program.Definition.Serves && Run.Calls!.FuelLeft < Vm.Isa.Limits.DefaultInstructionFuel) break;
            if (Run.Run(debugger, 1, Time) is { } record) Store(record);
        }
        Tell(Sender, new DurableMessages.Inspected(
            _program.Name, _state, [.. debugger.Trace.Select(entry => entry.ToText())], Run.Report()));
        Go();
    }

    private void OnTerminated(Terminated gone)
    {
        _followers.Remove(gone.ActorRef);
        if (gone.ActorRef.Equals(_front)) End();
        else Go();
    }

    private void OnReadersOverdue()
    {
        _awaitsReaders = false;
        Go();
    }

    private void Store(Record record)
    {
        if (record.Life is null) _saves.AddRecord();
        if (Run.RecordsOnTheWay == 1) _storeHeardAt = Now;
        if (!Timers.IsTimerActive(nameof(CheckStore)))
            Timers.StartPeriodicTimer(nameof(CheckStore), new CheckStore(), SlowStore / 2);
        PersistAsync(record, _ =>
        {
            _storeHeardAt = Now;
            Run.Stored();
            _stored++;
            while (_held.TryPeek(out (long Record, Action Act) first) && first.Record <= _stored) _held.Dequeue().Act();
            Go();
        });
    }

    /// <summary>Nothing leaves the program before all is stored that led to it. As <c>DeferAsync</c>, but without a way
    /// through the journal.</summary>
    private void WhenStored(Action act)
    {
        if (Run.RecordsOnTheWay == 0) act();
        else _held.Enqueue((_stored + Run.RecordsOnTheWay, act));
    }

    private void OnCheckStore()
    {
        if (Run.RecordsOnTheWay == 0) Timers.Cancel(nameof(CheckStore));
        Go();
    }

    /// <summary>Tells what may be told, and goes on.</summary>
    private void Go()
    {
        if (_isEnding) return;
        foreach ((IActorRef to, Follower follower) in _followers) Publish(to, follower);
        CountReaders();
        Run.Output.Trim(SeenByAll);
        if (Run.IsOver && Run.RecordsOnTheWay == 0 && !_isRestarting) OnOver();
        if (Run.Calls is { } calls) Serve(calls);
        if (_saves.IsDue) Save();
        Schedule();
    }

    /// <summary>A new life that ran on at once could drop what its readers have not seen, before they have found
    /// it.</summary>
    private void CountReaders()
    {
        int readers = _followers.Values.Count(follower => follower.Seen < long.MaxValue);
        _awaitsReaders &= readers < Run.Readers;
        if (!_awaitsReaders && readers != Run.Readers && !Run.IsOver)
            Store(Run.Learn(new Record { Readers = readers }));
    }

    private void Publish(IActorRef to, Follower follower)
    {
        while (Run.Output.Read(follower.Sent, _host.Options.Vm.Output.Chunk) is { Length: > 0 } text)
        {
            Tell(to, new DurableMessages.Output(_program.Name, follower.Sent, text));
            follower.Sent += text.Length;
        }
    }

    /// <summary>In the name of who stands for the program, and is there for longer than this life.</summary>
    private void Tell(IActorRef to, object message) => to.Tell(message, _front);

    private void Schedule()
    {
        bool isIdle = !IsBusy && _followers.Count == 0;
        if (isIdle != _isIdle) SetReceiveTimeout((_isIdle = isIdle) ? _host.Options.Store.SleepAfter : null);
        ProgramState state = Run.IsOver ? StateAtEnd()
            : Run.IsWaiting || IsSleeping ? ProgramState.Waiting
            : IsAhead ? ProgramState.Throttled
            : ProgramState.Running;
        bool isSlow = Run.RecordsOnTheWay > 0 && Now - _storeHeardAt > SlowStore;
        if ((isSlow ? ProgramState.Stalled : state) != _state || Now - _toldAt >= _host.Options.ProgressInterval)
        {
            if (isSlow) Report(ProgramState.Stalled, SilenceOfStore(Now - _storeHeardAt));
            else Report(state, Run.Calls is { Current: { } call } calls
                ? CallRunner.Describe(call.Function, calls.Waiting) : null);
        }
        if (_isScheduled || Run.WantsHost || state != ProgramState.Running
            || Run.RecordsOnTheWay >= MostRecordsOnTheWay) return;
        _isScheduled = true;
        Self.Tell(NextSlice.Instance);
    }

    private ProgramState StateAtEnd() => _isRestarting ? ProgramState.Restarting
        : HasCrashed ? ProgramState.Crashed : ProgramState.Finished;

    private void Report(ProgramState state, string? detail = null)
    {
        (_state, _toldAt) = (state, Now);
        Context.Parent.Tell(new ProgramRow(
            new Pid(_host.Node, 0), _program.Definition.File, state, _run?.State.Code ?? 0, _run?.Instructions ?? 0,
            _run?.RecentRestarts.Count ?? 0, Time - _program.Since)
        {
            Name = _program.Name, Detail = detail,
        });
    }

    /// <summary>The program has ended, and all its output was told.</summary>
    private void OnOver()
    {
        if (IsOverForGood)
        {
            TellEnd(StateAtEnd(), restartsIn: null);
            return;
        }
        TimeSpan now = Time - DateTimeOffset.UnixEpoch;
        RestartDecision decision = _host.Options.Vm.Restart.Decide(
            (RestartPolicy)_program.Definition.Restart, HasCrashed,
            [.. Run.RecentRestarts.Select(TimeSpan.FromMilliseconds)], now);
        if (decision.Backoff is not { } pause)
        {
            Store(Run.Learn(new Record { GaveUp = true }));
            return;
        }
        TellEnd(StateAtEnd(), pause);
        _isRestarting = true;
        Timers.StartSingleTimer(nameof(OnRestart), decision, pause);
    }

    private void OnRestart(RestartDecision decision)
    {
        if (_isEnding) return;
        _isRestarting = false;
        Store(Run.Restart(decision.Restarts.Select(time => time.TotalMilliseconds)));
        Go();
    }

    private void TellEnd(ProgramState state, TimeSpan? restartsIn)
    {
        var ended = new DurableMessages.Ended(_program.Name, state, Run.State.Code, Run.Instructions, restartsIn)
        {
            Position = _isRemoved ? 0 : Run.Output.Safe,
        };
        foreach (IActorRef follower in _followers.Keys)
        {
            Tell(follower, ended);
            if (restartsIn is null) Context.Unwatch(follower);
        }
        if (restartsIn is null) _followers.Clear();
    }

    private void OnRemove()
    {
        IActorRef asker = Sender;
        _isEnding = _isRemoved = true;
        TellEnd(Run.IsOver ? StateAtEnd() : ProgramState.Killed, restartsIn: null);
        // Behind the records that are on their way, or they would stay for ever.
        DeferAsync(Self, self => _host.Store.Remove(_program).PipeTo(
            self, success: () => new Removed(asker, null),
            failure: failure => new Removed(asker, failure.GetBaseException().Message)));
    }

    private void OnRemoved(Removed removed)
    {
        if (removed.Failure is null)
        {
            foreach (IActorRef caller in _callers.Values.Distinct())
                caller.Tell(new DurableMessages.NoSuchProgram(_program.Name));
            removed.Asker.Tell(new DurableMessages.Removed(_program.Name));
            OnEnded(new LifeMessages.Ended(_program.Name, IsDue: false, Exists: false));
        }
        else
        {
            removed.Asker.Tell(new DurableMessages.Refused(_program.Name, removed.Failure));
            // What is left of it is taken up again.
            Context.Stop(Self);
        }
    }

    /// <summary>What the snapshot holds may not be stored yet. The record behind it is stored last, and the snapshot
    /// bears the number of that one.</summary>
    private void Save()
    {
        Saved saved = Run.Save();
        _saves.Begin(saved.CalculateSize());
        PersistAsync(new Record { Mark = new Mark { Instructions = Run.Instructions } }, _ =>
        {
            // As SaveSnapshot does, which cannot wait for its turn.
            var save = new SaveSnapshot(new SnapshotMetadata(PersistenceId, LastSequenceNr, Time.UtcDateTime), saved);
            IActorRef snapshots = SnapshotStore;
            _host.Store.InTurn(() => snapshots.Ask(save, StoreConfig.Timeout))
                .PipeTo(Self, failure: cause => new SaveSnapshotFailure(save.Metadata, cause));
        });
    }

    /// <param name="number">Null if it could not be saved: all records since the last one are there.</param>
    private void OnSaved(long? number)
    {
        // What is left when that fails is taken the next time.
        if (_saves.End(number) is { } needed)
        {
            _ = _host.Store.Clean(_program, needed, _cleaned, _host.Options.Store);
            _cleaned = needed;
        }
        if (_isRemoved) return;
        if (!_isEnding) Go();
        // An orderly end leaves a snapshot with nothing behind it: the next life may be another version's.
        else if (_saves.HasNews) Save();
        else Close();
    }

    private void OnIdle()
    {
        if (_isIdle && Run.RecordsOnTheWay == 0) End();
    }

    private void End()
    {
        if (_isEnding) return;
        _isEnding = true;
        SetReceiveTimeout(null);
        if (!_saves.HasNews && !_saves.IsSaving) WhenStored(Close);
        else if (!_saves.IsSaving) Save();
    }

    private void Close()
    {
        bool isDue = IsBusy;
        var ended = new LifeMessages.Ended(_program.Name, isDue);
        ProgramState state = IsOverForGood ? StateAtEnd() : ProgramState.Sleeping;
        // If that fails, the next home waits until this node is gone, or for a while.
        _host.Store.Close(_program, isDue ? Time : Due, state, Run).PipeTo(
            Self, success: () => ended, failure: _ => ended);
    }

    private void OnEnded(LifeMessages.Ended ended)
    {
        _hasEnded = true;
        _stopped.Cancel();
        Context.Parent.Tell(new LifeMessages.Closed());
        _front.Tell(ended);
        foreach ((object message, IActorRef sender) in _late) _host.NodeActor.Tell(message, sender);
        Timers.CancelAll();
        Timers.StartSingleTimer(nameof(OnEnded), LifeMessages.End.Instance, LingerTime);
        // Until the front has heard it, it passes on what comes. That goes in again at the node's door.
        Become(() =>
        {
            Command<DurableMessages.IForProgram>(IsForNextLife, _host.NodeActor.Forward);
            Command<LifeMessages.End>(_ => Context.Stop(Self));
            CommandAny(_ => { });
        });
    }

    /// <summary>Of subscribers the front knows, and of what is due the store.</summary>
    private static bool IsForNextLife(DurableMessages.IForProgram message) =>
        message is not (DurableMessages.Follow or DurableMessages.Seen or DurableMessages.Wake);
}
