using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Iridium.Actors;

/// <summary>
/// Stands for one durable program in the cluster: sharding has one of these for each program that is awake. It has the
/// program live at a node, its own or the one that the program was moved to, and passes on what comes for it; what
/// comes while nobody lives waits.
/// </summary>
/// <remarks>
/// <code>
///   seeking --Begun--> living --Ended--> seeking again, if something came meanwhile, else leaving
///      ^--time-- NotBegun, life lost, Failed: then only Remove is done at once
/// </code>
/// </remarks>
internal sealed class DurableActor : ReceiveActor, IWithTimers
{
    /// <summary>For so long a home is respected that has not closed, while its node is a member: longer than a node
    /// that was cut off or paused takes to find out that it is alone.</summary>
    private static readonly TimeSpan RespectForHomes = TimeSpan.FromSeconds(15);

    /// <summary>A node that was asked to run the program and has not answered is not waited for.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The program begins where it was placed, but for one try of so many.</summary>
    private const int TriesElsewhere = 4;

    /// <summary>Senders repeat what was not answered, also to a program that is stalled for days.</summary>
    private const int MostWaiting = 1000;

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private readonly string _program;
    private readonly ProgramStore _store;
    private readonly IActorRef _lives;
    private readonly Queue<(object Message, IActorRef Sender)> _waiting = [];
    private readonly Dictionary<IActorRef, long> _followers = [];
    private readonly TimeSpan _began = Context.System.Scheduler.MonotonicClock;
    private IActorRef _life = ActorRefs.Nobody;
    private long _former;
    private int _tries;
    private int _failures;
    private TimeSpan _failedAt;
    private bool _isLeaving;
    private bool _isStopping;
    private bool _hasFailed;

    /// <param name="lives">Who runs programs at this node.</param>
    public DurableActor(string program, ProgramStore store, IActorRef lives)
    {
        _program = program;
        _store = store;
        _lives = lives;
        Receive<DurableMessages.Follow>(follow => OnFollower(follow, follow.Position));
        Receive<DurableMessages.Seen>(seen => OnFollower(seen, seen.Position));
        Receive<DurableMessages.IForProgram>(OnMessage);
        // A node that is only slow keeps the program.
        Receive<LifeMessages.Beginning>(_ => _tries = 0);
        Receive<LifeMessages.Begun>(OnBegun);
        Receive<LifeMessages.NotBegun>(OnNotBegun);
        Receive<LifeMessages.Ended>(OnEnded);
        Receive<LifeMessages.Failed>(_ => OnFailed());
        Receive<Forgotten>(OnForgotten);
        Receive<Terminated>(OnTerminated);
        Receive<Seek>(_ => OnSeek());
        Receive<StopHere>(_ => OnStop());
    }

    private sealed record Seek;

    /// <param name="Answer">For who wanted the program to be ended.</param>
    private sealed record Forgotten(object Answer);

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsLiving => !_life.IsNobody();

    public static Props Props(string program, ProgramStore store, IActorRef lives) =>
        Akka.Actor.Props.Create(() => new DurableActor(program, store, lives));

    protected override void PreStart() => OnSeek();

    private void OnSeek()
    {
        // Now and then here, whatever the program's place is: its node may be about to leave, or not answer.
        bool isPlaced = ++_tries % TriesElsewhere == 0;
        bool respectsHome = Context.System.Scheduler.MonotonicClock - _began < RespectForHomes;
        _lives.Tell(new LifeMessages.Begin(_program, _former, respectsHome, isPlaced));
        Timers.StartSingleTimer(nameof(Seek), new Seek(), AnswerTimeout);
    }

    private void OnMessage(DurableMessages.IForProgram message)
    {
        if (IsLiving) _life.Forward(message);
        else
        {
            if (_waiting.Count == MostWaiting) _waiting.Dequeue();
            _waiting.Enqueue((message, Sender));
            if (_hasFailed && IsRemoval(message) && Timers.IsTimerActive(nameof(Pause))) OnFailed();
        }
    }

    /// <summary>Remembered here, so that the next life knows them from its beginning.</summary>
    private void OnFollower(DurableMessages.IForProgram message, long seen)
    {
        if (!_followers.ContainsKey(Sender)) Context.Watch(Sender);
        _followers[Sender] = seen;
        if (IsLiving) _life.Forward(message);
    }

    private void OnBegun(LifeMessages.Begun begun)
    {
        Timers.CancelAll();
        _tries = 0;
        _hasFailed = false;
        _former = begun.Life;
        _life = Context.Watch(Sender);
        if (_isStopping) _life.Tell(LifeMessages.End.Instance);
        foreach ((IActorRef follower, long seen) in _followers)
            _life.Tell(new DurableMessages.Follow(_program, seen), follower);
        while (_waiting.TryDequeue(out (object Message, IActorRef Sender) one)) _life.Tell(one.Message, one.Sender);
    }

    private void OnNotBegun(LifeMessages.NotBegun not)
    {
        // The answer to a question that was asked twice.
        if (IsLiving) return;
        if (not.IsWorthAnotherTry)
        {
            Pause();
            return;
        }
        if (!not.Exists) DenyAll();
        Leave();
    }

    private void DenyAll()
    {
        foreach (IActorRef asker in _waiting.Select(one => one.Sender).Concat(_followers.Keys))
            asker.Tell(new DurableMessages.NoSuchProgram(_program));
        _waiting.Clear();
        _followers.Clear();
    }

    private void OnEnded(LifeMessages.Ended ended)
    {
        // Nothing more comes from here: the life may go.
        Sender.Tell(LifeMessages.End.Instance);
        _failures = 0;
        Lose();
        if (!ended.Exists) DenyAll();
        if (ended.IsDue) _waiting.Enqueue((new DurableMessages.Wake(_program), ActorRefs.Nobody));
        if (_waiting.Count + _followers.Count > 0 && !_isStopping) OnSeek();
        else Leave();
    }

    private void OnTerminated(Terminated gone)
    {
        if (gone.ActorRef.Equals(_life)) OnLost();
        else _followers.Remove(gone.ActorRef);
    }

    /// <summary>A program that cannot live, since its records cannot be read, can still be ended: nothing else frees
    /// its name.</summary>
    private void OnFailed()
    {
        _hasFailed = true;
        Lose();
        if (_waiting.Select(one => one.Message).LastOrDefault(IsRemoval) is not DurableMessages.Request removal)
        {
            Pause();
            return;
        }
        Timers.Cancel(nameof(Pause));
        Forget().PipeTo(
            Self, success: () => new Forgotten(new DurableMessages.Removed(_program)),
            failure: failure =>
                new Forgotten(new DurableMessages.Refused(_program, failure.GetBaseException().Message)));

        async Task Forget()
        {
            if (await _store.Find(_program) is { } program && program.Identity == removal.Identity)
                await _store.Remove(program);
        }
    }

    private static bool IsRemoval(object message) =>
        message is DurableMessages.Request { Question: DurableMessages.Remove };

    private void OnForgotten(Forgotten forgotten)
    {
        for (int left = _waiting.Count; left > 0; left--)
        {
            (object message, IActorRef sender) = _waiting.Dequeue();
            if (IsRemoval(message)) sender.Tell(forgotten.Answer);
            else _waiting.Enqueue((message, sender));
        }
        // Whoever waits for something else hears that it is not there any more.
        if (_isStopping) Leave();
        else OnSeek();
    }

    private void OnLost()
    {
        Lose();
        Pause();
    }

    private void Lose()
    {
        Context.Unwatch(_life);
        _life = ActorRefs.Nobody;
    }

    /// <summary>A first failure may be over at once: the store refuses all records of a moment if it refuses
    /// one.</summary>
    private void Pause()
    {
        Timers.Cancel(nameof(Seek));
        // Lives that begin and fail at once count as well: a full store can still be read.
        TimeSpan now = Context.System.Scheduler.MonotonicClock;
        (_failures, _failedAt) = (now - _failedAt < 2 * LongestPause ? _failures + 1 : 0, now);
        TimeSpan pause = TimeSpan.FromMilliseconds(10 << Math.Min(_failures, 10));
        if (_isStopping) Leave();
        else Timers.StartSingleTimer(nameof(Pause), new Seek(), pause < LongestPause ? pause : LongestPause);
    }

    private void Leave()
    {
        Timers.Cancel(nameof(Seek));
        if (_isStopping) Stop();
        else if (!_isLeaving) Context.Parent.Tell(new Passivate(StopHere.Instance));
        _isLeaving = true;
    }

    private void OnStop()
    {
        _isStopping = true;
        if (IsLiving) _life.Tell(LifeMessages.End.Instance);
        // Who is being sought may have begun, and is ended then.
        else if (_isLeaving || Timers.IsTimerActive(nameof(Pause))) Stop();
    }

    private void Stop()
    {
        Context.Stop(Self);
        // The last node of a cluster that ends would wait in vain for another one to take them. The store has what is
        // due.
        var cluster = Cluster.Get(Context.System);
        bool isLast = !cluster.State.Members.Any(
            member => member.Status == MemberStatus.Up && member.UniqueAddress != cluster.SelfUniqueAddress);
        if (isLast && CoordinatedShutdown.Get(Context.System).ShutdownReason is not null) return;
        // The shard keeps them for the next actor that stands for the program, here or elsewhere.
        IActorRef region = ClusterSharding.Get(Context.System).ShardRegion(DurableShards.Name);
        while (_waiting.TryDequeue(out (object Message, IActorRef Sender) one)) region.Tell(one.Message, one.Sender);
        foreach ((IActorRef follower, long seen) in _followers)
            region.Tell(new DurableMessages.Follow(_program, seen), follower);
    }
}

/// <summary>A shard asks the actors in it to stop, because it moves, or because they asked for it.</summary>
internal sealed class StopHere
{
    private StopHere() { }

    public static StopHere Instance { get; } = new();
}
