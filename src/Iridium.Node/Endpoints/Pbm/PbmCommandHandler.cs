using System.Globalization;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster;
using Iridium.Actors;
using Iridium.Node.Options;
using Iridium.Node.Shell;
using Iridium.Palladium;

namespace Iridium.Node.Endpoints;

/// <summary>Carries out the commands on a live actor system.</summary>
public sealed class PbmCommandHandler(ActorSystem system, IIridiumClient client, IIridiumCluster iridiumCluster) : IPbmNode
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A node has some hundred actors, and one for each program; beyond this nobody reads.</summary>
    private const int MostActors = 10_000;

    private readonly Cluster _cluster = Cluster.Get(system);

    public Task Answer(PbmRequest request, Func<PbmReply, Task> send, CancellationToken gone) => request.Command switch
    {
        "cluster show" => Show(send),
        "cluster status" => send(Status()),
        "cluster leader" => send(new PbmReply.ClusterLeader(_cluster.State.Leader?.ToString())),
        "cluster join" => Join(request, send, gone),
        "cluster leave" => OnMember(request, send, "is leaving", _cluster.Leave),
        "cluster down" => OnMember(request, send, "is downed", _cluster.Down),
        "cluster down-unreachable" => DownUnreachable(send),
        "cluster tail" => ClusterTail.Run(system, send, gone),
        "program show" => ShowPrograms(send, gone),
        "program call" => Call(request, send, gone),
        "program stubs" => ShowStubs(send),
        "actor hierarchy" => Hierarchy(request, send),
        _ => send(
            new PbmReply.Refused($"this node does not know `{request.Command}`", "use the iridium of its version")),
    };

    private async Task Show(Func<PbmReply, Task> send)
    {
        ClusterEvent.CurrentClusterState state = _cluster.State;
        foreach (Member member in InOrder(state.Members))
        {
            await send(new PbmReply.Member(
                member.Address.ToString(), RolesOf(member), StateOf(member), !state.Unreachable.Contains(member),
                member.AppVersion.ToString()));
        }
        await send(new PbmReply.Count(state.Members.Count));
    }

    private PbmReply Status()
    {
        ClusterEvent.CurrentClusterState state = _cluster.State;
        Member? self = state.Members.FirstOrDefault(m => m.UniqueAddress.Equals(_cluster.SelfUniqueAddress));
        return new PbmReply.Status(
            _cluster.SelfAddress.ToString(),
            self is null ? [.. _cluster.SelfRoles.Order(StringComparer.Ordinal)] : RolesOf(self),
            self is null ? "none" : StateOf(self),
            self?.AppVersion.ToString() ?? "-",
            state.Leader?.ToString(), state.Members.Count, state.Unreachable.Count);
    }

    private async Task Join(PbmRequest request, Func<PbmReply, Task> send, CancellationToken gone)
    {
        string wanted = request.Arguments.GetValueOrDefault("address", "");
        if (EndpointOf(wanted) is not { } peer)
        {
            await send(new PbmReply.Refused(
                $"`{wanted}` is not a node's address", "give host:port, such as 127.0.0.1:2254"));
            return;
        }
        Address self = _cluster.SelfAddress;
        try
        {
            await send(new PbmReply.Done(self == new Address(self.Protocol, self.System, peer.Host, peer.Port)
                ? $"started a cluster at {(await iridiumCluster.StartClusterAsync(gone)).Address}"
                : $"joined {(await iridiumCluster.JoinAsync(peer.Host, peer.Port, gone)).Address}"));
        }
        catch (JoinFailedException failed)
        {
            await send(new PbmReply.Refused(
                $"could not join: {Words.Of(failed.Reason)}", $"about {failed.Detail}; `cluster status` shows this node's state"));
        }
    }

    private async Task ShowPrograms(Func<PbmReply, Task> send, CancellationToken gone)
    {
        ShellReply.Programs list = await RequestHandler.ListAsync(client, iridiumCluster, ReadyTimeout, gone);
        IAsyncEnumerable<ProgramDescription> rest = list.HasMore
            ? client.ListProgramsAsync(new ProgramQuery { After = list.All[^1].Id.Name }, gone)
            : AsyncEnumerable.Empty<ProgramDescription>();
        await foreach (ProgramDescription program in list.All.ToAsyncEnumerable().Concat(rest))
        {
            await send(new PbmReply.Program(
                program.Id.Name, program.Node ?? program.Id.Node, program.File, Texts.Status(program.Status),
                program.Status is ProgramStatus.Completed or ProgramStatus.Failed ? program.ExitCode : null,
                program.Fuel, program.Restarts, Math.Round((list.Now - program.CreatedAt).TotalSeconds, 3)));
        }
        foreach (string node in list.UnresponsiveNodes) await send(new PbmReply.Done($"no reply from {node}"));
        if (list.StoreError is { } error) await send(new PbmReply.Done($"named programs are not listed: {error}"));
    }

    private async Task ShowStubs(Func<PbmReply, Task> send)
    {
        foreach (PythonModule module in client.HostFunctions.GetStubs()) await send(new PbmReply.Stub(module.File, module.Text));
    }

    private async Task Call(PbmRequest request, Func<PbmReply, Task> send, CancellationToken gone)
    {
        try
        {
            IIridiumClient tenant = client.ForTenant(request.Arguments.GetValueOrDefault("tenant", ProgramId.DefaultTenant));
            IProgramHandle program = tenant.GetProgram(ProgramId.Parse(tenant.Tenant, request.Arguments["program"]));
            var arguments = JsonSerializer.Deserialize<JsonElement[]>(request.Arguments.GetValueOrDefault("arguments", "[]"))!;
            var named = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(request.Arguments.GetValueOrDefault("named", "{}"))!;
            var options = new CallOptions { NamedArguments = named.ToDictionary(one => one.Key, one => (object?)one.Value) };
            await send(new PbmReply.Returned(await program.CallAsync<JsonElement>(request.Arguments["function"], [.. arguments], options, gone)));
        }
        catch (JsonException invalid)
        {
            await send(new PbmReply.Refused($"the arguments are not JSON: {invalid.Message}", "pass -a '[5]' or -n '{\"number\": 5}'"));
        }
        catch (Exception failed) when (failed is PythonException or IridiumException or ArgumentException or InvalidCastException)
        {
            await send(new PbmReply.Refused(ReplyTexts.MessageOf(failed), failed switch
            {
                ProgramNotFoundException => "deploy it with `!start FILE` at a node's prompt",
                PythonException or ArgumentException => "correct the call; the program is still running",
                _ => "see the program's status with `!state NAME` at a node's prompt",
            }));
        }
    }

    private async Task OnMember(PbmRequest request, Func<PbmReply, Task> send, string done, Action<Address> act)
    {
        string wanted = request.Arguments.GetValueOrDefault("address", _cluster.SelfAddress.ToString());
        Member? member = InOrder(_cluster.State.Members).FirstOrDefault(m => IsMeant(m, wanted));
        if (member is null)
        {
            await send(new PbmReply.Refused($"`{wanted}` is not a member", "`cluster show` lists the members"));
            return;
        }
        act(member.Address);
        await send(new PbmReply.Done($"{member.Address} {done}"));
    }

    private async Task DownUnreachable(Func<PbmReply, Task> send)
    {
        foreach (Member member in InOrder(_cluster.State.Unreachable))
        {
            _cluster.Down(member.Address);
            await send(new PbmReply.Done($"{member.Address} is downed"));
        }
        await send(new PbmReply.Done("no other member is unreachable"));
    }

    private async Task Hierarchy(PbmRequest request, Func<PbmReply, Task> send)
    {
        string start = request.Arguments.GetValueOrDefault("path", "/");
        string levels = request.Arguments.GetValueOrDefault("depth", "100");
        if (!int.TryParse(levels, NumberStyles.None, CultureInfo.InvariantCulture, out int depth))
        {
            await send(new PbmReply.Refused($"`{levels}` is not a number of levels", "give a number from 0 up"));
            return;
        }
        int left = MostActors;
        bool found = false;
        foreach (PbmReply.Actor actor in ActorTree.Of(
            ((ExtendedActorSystem)system).Provider.RootGuardian, start, depth))
        {
            found = true;
            if (left-- == 0)
            {
                await send(new PbmReply.Done($"… and more than {MostActors} actors; start further down with -s"));
                return;
            }
            await send(actor);
        }
        if (!found) await send(new PbmReply.Refused($"there is no actor {start}", "`actor hierarchy` shows them all"));
    }

    private static IEnumerable<Member> InOrder(IEnumerable<Member> members) =>
        members.OrderBy(m => m.Address.ToString(), StringComparer.Ordinal);

    /// <summary>Host and port of <c>host:port</c> or of a full address.</summary>
    private static Endpoint? EndpointOf(string text) => SettingParser.PeerOf(text[(text.LastIndexOf('@') + 1)..]);

    private static bool IsMeant(Member member, string wanted) =>
        wanted == member.Address.ToString()
        || wanted == $"{member.Address.Host}:{member.Address.Port}"
        || wanted == NodeAlias.FromRoles(member.Roles);

    internal static string[] RolesOf(Member member) => [.. member.Roles.Order(StringComparer.Ordinal)];

    internal static string StateOf(Member member) => member.Status.ToString().ToLowerInvariant();
}
