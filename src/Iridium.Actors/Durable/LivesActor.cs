using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Iridium.Vm.Image;

namespace Iridium.Actors;

/// <summary>Runs the durable programs of this node: it takes them up, supervises their lives, and knows for lists how
/// each of them stands.</summary>
internal sealed class LivesActor : ReceiveActor
{
    /// <summary>A program that could not be taken up is tried again more often than that, here or elsewhere.</summary>
    private static readonly TimeSpan NewsKept = TimeSpan.FromSeconds(10);

    private readonly DurableHost _host;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<string, Status> _programs = [];
    private readonly Dictionary<IActorRef, string> _lives = [];
    private readonly Dictionary<string, (IActorRef Life, IActorRef Front)> _byName = [];
    private readonly Dictionary<string, TimeSpan> _beginning = [];
    private readonly List<IActorRef> _drainers = [];
    private ImmutableArray<OtherNode> _others = [];

    public LivesActor(DurableHost host)
    {
        _host = host;
        Receive<LifeMessages.Begin>(OnBegin);
        Receive<Ready>(OnReady);
        Receive<NotReady>(OnNotReady);
        Receive<Elsewhere>(OnElsewhere);
        Receive<ProgramRow>(row => _programs[row.Name!] = new Status(row, Now));
        Receive<LifeMessages.Closed>(_ => OnGone(Sender));
        Receive<Terminated>(gone => OnGone(gone.ActorRef));
        Receive<NodesChanged>(changed => _others = changed.Nodes);
        Receive<ListDurable>(OnList);
        Receive<DurableMessages.Drain>(_ => OnDrain());
    }

    private sealed record Ready(StoredProgram Program, VerifiedImage Image, IActorRef Asker);

    private sealed record Elsewhere(LifeMessages.Begin Begin, IActorRef Node, IActorRef Asker);

    private sealed record Status(ProgramRow Row, TimeSpan At);

    private sealed record NotReady(LifeMessages.Begin Begin, string? Reason, IActorRef Asker, bool Exists = true);

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(DurableHost host) => Akka.Actor.Props.Create(() => new LivesActor(host));

    // Whatever a life throws is a bug of ours. The program is as it was stored, and is taken up again.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(failure =>
    {
        _log.Error(failure, "A durable program's actor failed; another one takes its place.");
        return Directive.Stop;
    });

    private void OnBegin(LifeMessages.Begin begin)
    {
        IActorRef asker = Sender;
        if (_drainers.Count > 0)
        {
            asker.Tell(new LifeMessages.NotBegun(begin.Program, Exists: true, IsWorthAnotherTry: true));
            return;
        }
        // Who was not answered in time asks again: one life is enough.
        if (_byName.TryGetValue(begin.Program, out (IActorRef Life, IActorRef Front) one))
        {
            if (one.Front.Equals(asker)) asker.Tell(new LifeMessages.Beginning());
            one.Life.Forward(one.Front.Equals(asker) ? begin : LifeMessages.End.Instance);
            if (!one.Front.Equals(asker)) OnNotReady(new NotReady(begin, "its former life has not ended yet", asker));
            return;
        }
        if (!_beginning.TryAdd(begin.Program, Now))
        {
            asker.Tell(new LifeMessages.Beginning());
            return;
        }
        ImmutableArray<OtherNode> others = _others;
        ImmutableHashSet<string> members = [.. DurableHost.Members(_cluster)];
        TakeUp().PipeTo(
            Self,
            success: answer => answer,
            failure: failure => new NotReady(begin, failure.GetBaseException().Message, asker));

        async Task<object> TakeUp()
        {
            if (await _host.Store.Find(begin.Program) is not { } program)
                return new NotReady(begin, null, asker, Exists: false);
            if (!begin.IsPlaced && PlaceOf(program, others) is { } place)
                return new Elsewhere(begin with { IsPlaced = true }, place.Node, asker);
            if (program.Home is { } home && home != _host.Address)
            {
                // Another home took it while the asker had it; or the other is still there, and must close first.
                if (begin.Former > 0 && program.Life > begin.Former) return new NotReady(begin, null, asker);
                if (begin.RespectsHome && members.Contains(home))
                    return new NotReady(begin, $"{home} has not let it go yet", asker);
            }
            VerifiedImage image = await _host.ImageOf(program);
            return await _host.Store.Begin(program, _host.Address)
                ? new Ready(program with { Life = program.Life + 1, Home = _host.Address }, image, asker)
                : new NotReady(begin, "another node has just taken it up", asker);
        }
    }

    private OtherNode? PlaceOf(StoredProgram program, ImmutableArray<OtherNode> others) =>
        program.Place == _host.Node
            ? null : others.FirstOrDefault(node => node.Alias == program.Place && node.IsReachable);

    private void OnElsewhere(Elsewhere elsewhere)
    {
        _beginning.Remove(elsewhere.Begin.Program);
        elsewhere.Node.Tell(elsewhere.Begin, elsewhere.Asker);
    }

    private void OnReady(Ready ready)
    {
        _beginning.Remove(ready.Program.Name);
        if (!_programs.ContainsKey(ready.Program.Name)) Stall(ready.Program.Name, "its records are being read");
        IActorRef life = Context.ActorOf(LifeActor.Props(_host, ready.Program, ready.Image, ready.Asker));
        _byName[ready.Program.Name] = (life, ready.Asker);
        _lives[Context.Watch(life)] = ready.Program.Name;
        if (_drainers.Count > 0) life.Tell(LifeMessages.End.Instance);
    }

    private void OnNotReady(NotReady not)
    {
        string program = not.Begin.Program;
        _beginning.Remove(program);
        not.Asker.Tell(new LifeMessages.NotBegun(program, not.Exists, IsWorthAnotherTry: not.Reason is not null));
        if (!not.Exists) _programs.Remove(program);
        if (not.Reason is null) return;
        _log.Info("{0} waits: {1}", program, not.Reason);
        Stall(program, not.Reason);
    }

    private void Stall(string program, string why)
    {
        var row = new ProgramRow(new Pid(_host.Node, 0), program, ProgramState.Stalled, 0, 0, 0, TimeSpan.Zero)
        {
            Name = program, Detail = why,
        };
        _programs[program] = new Status(row, Now);
    }

    private void OnDrain()
    {
        _drainers.Add(Sender);
        foreach (IActorRef life in _lives.Keys) life.Tell(LifeMessages.End.Instance);
        TellDrainers();
    }

    private void TellDrainers()
    {
        if (_lives.Count > 0) return;
        foreach (IActorRef drainer in _drainers) drainer.Tell(Done.Instance);
    }

    private void OnGone(IActorRef life)
    {
        if (!_lives.Remove(life, out string? program)) return;
        _byName.Remove(program);
        // Why a life has failed is still of interest.
        if (_programs.TryGetValue(program, out Status? status) && status.Row.State != ProgramState.Stalled)
            _programs.Remove(program);
        TellDrainers();
    }

    private void OnList(ListDurable list)
    {
        foreach ((string program, TimeSpan since) in _beginning)
            if (Now - since > LifeActor.SlowStore) Stall(program, LifeActor.SilenceOfStore(Now - since));
        foreach ((string program, Status status) in _programs)
        {
            if (status.Row.State == ProgramState.Stalled && Now - status.At > NewsKept
                && !_byName.ContainsKey(program)) _programs.Remove(program);
        }
        Sender.Tell(list.Programs.Add(
            [.. _programs.Values.Select(status => status.Row with { Age = status.Row.Age + Now - status.At })
                .OrderBy(row => row.Name, StringComparer.Ordinal)]));
    }
}
