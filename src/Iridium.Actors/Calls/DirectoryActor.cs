using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>
/// Knows where started programs run, and brings calls to them. Each program is known for sure to its own node only;
/// others ask around, and remember. Names are given by the oldest node, so that two programs do not get one.
/// </summary>
internal sealed class DirectoryActor : ReceiveActor, IWithTimers
{
    /// <summary>A node that cannot be reached is back or removed after some such pauses.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    /// <summary>Names of durable programs that are remembered. Any other costs one search.</summary>
    private const int DurableNamesKept = 10_000;

    private readonly string _alias;
    private readonly TimeSpan _searchTimeout;
    private readonly Dictionary<string, DirectoryMessages.Holds> _here = [];
    private readonly Dictionary<string, IActorRef> _elsewhere = [];
    private readonly Dictionary<string, List<Request>> _requests = [];
    private readonly Dictionary<long, UnderWay> _underWay = [];
    private readonly Dictionary<IActorRef, (string Program, HashSet<IActorRef> Watchers)> _watches = [];
    private readonly Dictionary<string, IActorRef> _followers = [];
    private readonly HashSet<string> _durable = [];
    private readonly bool _isStoreNamed;
    private readonly IActorRef _outbox;
    private NodesChanged _nodes = new([], null);
    private bool _isMember;
    private long _lastId;

    public DirectoryActor(IridiumOptions options, string alias)
    {
        (_alias, _searchTimeout, _isStoreNamed) = (alias, options.ListTimeout, options.Store.Location.Length > 0);
        // Who has seed nodes will be a member before long: what is started now must not be less durable for that.
        _isMember = ((ExtendedActorSystem)Context.System).Provider is IClusterActorRefProvider
            && !Cluster.Get(Context.System).Settings.SeedNodes.IsEmpty;
        _outbox = Context.ActorOf(CallOutboxActor.Props(Context.Parent), "calls");
        Receive<CallMessages.Start>(OnStart);
        Receive<CallMessages.IForStarted>(OnMessage);
        Receive<CallMessages.IAnswer>(OnAnswer);
        Receive<DirectoryMessages.Holds>(OnHolds);
        Receive<DirectoryMessages.Find>(OnFind);
        Receive<DirectoryMessages.Searched>(OnSearched);
        Receive<DirectoryMessages.Taken>(taken => OnNameSettled(taken.Program));
        Receive<SearchAgain>(again => OnNameSettled(again.Program));
        Receive<NodesChanged>(changed => (_nodes, _isMember) = (changed, true));
        Receive<DirectoryMessages.NotDurable>(not => _durable.Remove(not.Program));
        Receive<DirectoryMessages.Released>(released => Release(released.Actor));
        Receive<Terminated>(OnTerminated);
        Receive<Sweep>(_ => OnSweep());
    }

    /// <summary>Somebody wants something of a program that is not yet found.</summary>
    private sealed record Request(object Message, IActorRef Sender, TimeSpan Deadline);

    /// <summary>A call on another node, of which the caller hears here if that node is lost.</summary>
    private sealed record UnderWay(long Id, string Program, IActorRef Caller, IActorRef Actor, TimeSpan Deadline);

    private sealed record SearchAgain(string Program);

    private sealed record Sweep;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Durable programs live in clusters, if only of one.</summary>
    private bool HasStore => _isStoreNamed && _isMember;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(IridiumOptions options, string alias) =>
        Akka.Actor.Props.Create(() => new DirectoryActor(options, alias));

    protected override void PreStart() =>
        Timers.StartPeriodicTimer(nameof(Sweep), new Sweep(), TimeSpan.FromSeconds(5));

    private void OnStart(CallMessages.Start start)
    {
        if (!ProgramName.IsValid(start.Name))
            Sender.Tell(new CallMessages.StartFailed(
                start.Name, StartFailure.Refused, $"this is not a name: {ProgramName.Rule}"));
        else if (_nodes.Oldest is { } oldest) oldest.Forward(start);
        else if (_here.TryGetValue(start.Name, out DirectoryMessages.Holds? known))
            AnswerKnown(start, Sender, known.Pid, known.Hash);
        else Enqueue(start.Name, start, CallTimeout.Default);
    }

    private static void AnswerKnown(CallMessages.Start start, IActorRef asker, Pid pid, string hash) =>
        asker.Tell(ProgramSource.IsSame(hash, start.Source)
            ? new CallMessages.Started(start.Name, pid, IsNew: false)
            : new CallMessages.StartFailed(start.Name, StartFailure.NameTaken, $"{pid} has it"));

    private void OnMessage(CallMessages.IForStarted message)
    {
        if (_here.TryGetValue(message.Program, out DirectoryMessages.Holds? known))
            SendHere(message, Sender, known.Actor);
        else if (_elsewhere.TryGetValue(message.Program, out IActorRef? actor)) SendThere(message, Sender, actor);
        else if (_durable.Contains(message.Program)) SendToStore(message, Sender);
        else Enqueue(message.Program, message, message is CallMessages.Call call ? call.Timeout : CallTimeout.Default);
    }

    private void SendHere(CallMessages.IForStarted message, IActorRef sender, IActorRef actor)
    {
        if (message is not CallMessages.Watch) actor.Tell(message, sender);
        else if (!_watches.TryAdd(actor, (message.Program, [Context.Watch(sender)])))
            _watches[actor].Watchers.Add(sender);
    }

    private void SendThere(CallMessages.IForStarted message, IActorRef sender, IActorRef actor)
    {
        if (message is not CallMessages.Call call)
        {
            SendHere(message, sender, actor);
            return;
        }
        _underWay[++_lastId] = new UnderWay(call.Id, call.Program, sender, actor, Now + call.Timeout);
        actor.Tell(call with { Id = _lastId });
    }

    private void OnAnswer(CallMessages.IAnswer answer)
    {
        if (_underWay.Remove(answer.Id, out UnderWay? call)) call.Caller.Tell(answer.For(call.Id));
    }

    /// <summary>What has no program yet waits for a search; one search serves all.</summary>
    private void Enqueue(string program, object message, TimeSpan timeout)
    {
        bool isSought = _requests.TryGetValue(program, out List<Request>? requests);
        if (!isSought) _requests[program] = requests = [];
        requests!.Add(new Request(message, Sender, Now + timeout));
        if (!isSought) Search(program);
    }

    private void Search(string program)
    {
        ImmutableArray<OtherNode> nodes = _nodes.Nodes;
        // A program in memory must not get the name of a durable one. Between durable ones the store decides.
        bool asksStore = HasStore
            && _requests[program].Any(request => request.Message is CallMessages.Start { IsDurable: false });
        IActorRef? store = asksStore ? Context.Parent : null;
        Context.ActorOf(Akka.Actor.Props.Create(() => new SearchActor(program, nodes, store, _searchTimeout)));
    }

    private void OnFind(DirectoryMessages.Find find)
    {
        DirectoryMessages.Holds? known = _here.GetValueOrDefault(find.Program);
        Sender.Tell(new DirectoryMessages.Has(
            find.Program, known?.Actor, known?.Pid ?? new Pid(_alias, 0), known?.Hash ?? "", _here.Count));
    }

    private void OnSearched(DirectoryMessages.Searched searched)
    {
        string program = searched.Program;
        if (!_requests.TryGetValue(program, out List<Request>? requests)) return;
        DirectoryMessages.Has? found = searched.Answers.Select(answer => answer.Answer)
            .FirstOrDefault(has => has.Actor is not null);
        if (found is not null)
        {
            _elsewhere[program] = Context.Watch(found.Actor!);
            _requests.Remove(program);
            foreach (Request request in requests)
            {
                if (request.Message is CallMessages.Start start)
                    AnswerKnown(start, request.Sender, found.Pid, found.Hash);
                else SendThere((CallMessages.IForStarted)request.Message, request.Sender, found.Actor!);
            }
            return;
        }
        // It may be on a node that is only silent.
        if (!searched.IsComplete && requests.Any(request => request.Deadline > Now))
        {
            Timers.StartSingleTimer($"search {program}", new SearchAgain(program), Pause);
            return;
        }
        foreach (Request request in requests.Where(request => request.Message is not CallMessages.Start))
        {
            if (HasStore) SendToStore((CallMessages.IForStarted)request.Message, request.Sender);
            else request.Sender.Tell(DenialOf((CallMessages.IForStarted)request.Message));
        }
        requests.RemoveAll(request => request.Message is not CallMessages.Start);
        if (requests.Count == 0) _requests.Remove(program);
        else Place(requests, searched);
    }

    /// <summary>The name is free: the first who wants it gets it, and all others look again then.</summary>
    private void Place(List<Request> requests, DirectoryMessages.Searched searched)
    {
        Request first = requests[0];
        requests.RemoveAt(0);
        var start = (CallMessages.Start)first.Message;
        if ((start.IsDurable && HasStore) || searched.IsDurable)
        {
            IActorRef node = Context.Parent;
            Context.ActorOf(Akka.Actor.Props.Create(() => new DurableStartActor(start, first.Sender, node, _outbox)));
            RememberDurable(start.Name);
            OnNameSettled(start.Name);
            return;
        }
        IActorRef taker = Context.Parent;
        if (start.On is { } alias && alias != _alias)
        {
            if (_nodes.Nodes.FirstOrDefault(one => one.Alias == alias) is { IsReachable: true } there)
                taker = there.Node;
            else
            {
                first.Sender.Tell(new CallMessages.StartFailed(
                    start.Name, StartFailure.Refused, $"there is no node {alias}, or it cannot be reached"));
                OnNameSettled(start.Name);
                return;
            }
        }
        else if (start.On is null)
        {
            (IActorRef Node, DirectoryMessages.Has Answer) least = searched.Answers.OrderBy(
                answer => answer.Answer.Count).FirstOrDefault();
            if (least.Node is not null && least.Answer.Count < _here.Count) taker = least.Node;
        }
        taker.Tell(new DirectoryMessages.Take(start, first.Sender));
        // That node may be lost before it answers.
        Timers.StartSingleTimer($"search {start.Name}", new SearchAgain(start.Name), _searchTimeout);
    }

    /// <summary>A program was started, or was not: who else wants its name may go on.</summary>
    private void OnNameSettled(string program)
    {
        Timers.Cancel($"search {program}");
        if (!_requests.TryGetValue(program, out List<Request>? requests)) return;
        if (requests.Count == 0) _requests.Remove(program);
        else Search(program);
    }

    /// <summary>A durable program is wherever it has to be. Whether there is one of this name turns out
    /// there.</summary>
    private void SendToStore(CallMessages.IForStarted message, IActorRef sender)
    {
        string program = message.Program;
        RememberDurable(program);
        switch (message)
        {
            case CallMessages.Watch:
                // A follower stops when its program has ended.
                Props follower = FollowerActor.Props(Context.Parent, program, long.MaxValue, _ => { });
                if (!_followers.ContainsKey(program)) _followers.Add(program, Context.Watch(Context.ActorOf(follower)));
                SendHere(message, sender, _followers[program]);
                break;
            case CallMessages.End: AskStore(new DurableMessages.Remove(program), message, sender); break;
            case CallMessages.GetFunctions: AskStore(new DurableMessages.GetFunctions(program), message, sender); break;
            default: _outbox.Tell(message, sender); break;
        }
    }

    private void AskStore(DurableMessages.IRequest question, CallMessages.IForStarted message, IActorRef sender)
    {
        IActorRef self = Self;
        Context.Parent.Ask(question, CallTimeout.Default).PipeTo(sender, success: answer =>
        {
            if (answer is CallMessages.Functions) return answer;
            self.Tell(new DirectoryMessages.NotDurable(question.Program));
            return answer switch
            {
                DurableMessages.Removed => new CallMessages.Ended(question.Program),
                DurableMessages.Refused refused =>
                    new Status.Failure(new HostException($"{refused.Program}: {refused.Reason}")),
                _ => DenialOf(message),
            };
        });
    }

    private void RememberDurable(string program)
    {
        if (_durable.Count > DurableNamesKept) _durable.Clear();
        _durable.Add(program);
    }

    private void OnHolds(DirectoryMessages.Holds holds)
    {
        _here[holds.Program] = holds;
        Context.Watch(holds.Actor);
        // Who looked for it at this node meanwhile finds nothing elsewhere.
        if (!_requests.Remove(holds.Program, out List<Request>? requests)) return;
        foreach (Request request in requests) Self.Tell(request.Message, request.Sender);
    }

    private static object DenialOf(CallMessages.IForStarted message) => message switch
    {
        CallMessages.Call call =>
            new CallMessages.Failed(call.Id, CallFailure.NoSuchProgram, $"there is no program {call.Program}"),
        CallMessages.GetFunctions => new CallMessages.Functions(message.Program, IsThere: false, []),
        _ => new CallMessages.Ended(message.Program, WasThere: false),
    };

    /// <summary>The name is free, though the actor may still answer what was on its way.</summary>
    private void Release(IActorRef actor)
    {
        foreach (string program in _here.Where(pair => pair.Value.Actor.Equals(actor)).Select(pair => pair.Key)
            .ToArray()) _here.Remove(program);
    }

    private void OnTerminated(Terminated gone)
    {
        Release(gone.ActorRef);
        foreach (string program in _elsewhere.Where(pair => pair.Value.Equals(gone.ActorRef)).Select(pair => pair.Key)
            .ToArray()) _elsewhere.Remove(program);
        foreach ((long id, UnderWay call) in _underWay.Where(pair => pair.Value.Actor.Equals(gone.ActorRef)).ToArray())
        {
            _underWay.Remove(id);
            call.Caller.Tell(new CallMessages.Failed(
                call.Id, CallFailure.Ended, $"the program {call.Program} was lost with its node"));
        }
        foreach ((IActorRef actor, (string program, HashSet<IActorRef> watchers)) in _watches)
        {
            watchers.Remove(gone.ActorRef);
            if (watchers.Count > 0 && !actor.Equals(gone.ActorRef)) continue;
            foreach (IActorRef watcher in watchers) watcher.Tell(new CallMessages.Ended(program));
            _watches.Remove(actor);
            if (actor.Equals(_followers.GetValueOrDefault(program)) && _followers.Remove(program)) Context.Stop(actor);
        }
    }

    /// <summary>Nobody waits for an answer after its time.</summary>
    private void OnSweep()
    {
        TimeSpan now = Now;
        foreach ((long id, UnderWay call) in _underWay.Where(pair => pair.Value.Deadline < now).ToArray())
        {
            _underWay.Remove(id);
            call.Caller.Tell(
                new CallMessages.Failed(call.Id, CallFailure.Timeout, $"{call.Program} did not answer in time"));
        }
    }
}

/// <summary>How long callers wait that do not say it.</summary>
internal static class CallTimeout
{
    public static readonly TimeSpan Default = TimeSpan.FromSeconds(30);

    /// <summary>How long a call may run that nobody waits for.</summary>
    public static readonly TimeSpan OneWay = TimeSpan.FromHours(1);
}
