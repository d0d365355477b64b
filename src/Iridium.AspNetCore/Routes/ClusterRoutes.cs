using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Address">This node's Akka.NET address.</param>
/// <param name="Members">
/// The members as this node sees them, ordered by address; empty before it has joined a cluster.
/// </param>
internal sealed record ClusterDetails(
    string Alias,
    string Address,
    string[] Roles,
    NodeStatus Status,
    string? Leader,
    IReadOnlyList<MemberDetails> Members
);

/// <param name="Status">The Akka.Cluster status in lower case.</param>
internal sealed record MemberDetails(
    string? Alias,
    string Address,
    string[] Roles,
    string Status,
    bool IsReachable,
    bool IsSelf,
    string Version
);

/// <param name="Address">
/// <c>host:port</c> or the Akka.NET address of any member. This node's own address forms a new cluster.
/// </param>
internal sealed record JoinRequest(string Address);

internal sealed record MemberAddress(string Address);

/// <summary>The cluster's members and events, and this node's actors.</summary>
internal sealed class ClusterRoutes(IServiceProvider services)
{
    private static readonly ApiParameter Path = new("path", "string", "Where to start, such as /user/iridium.");
    private static readonly ApiParameter Depth = new("depth", "integer", "How many levels to list below the start.");

    /// <summary>Replaces the usual request deadline, because a drain waits for a node's programs to move.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(30);

    private IridiumCluster Node => services.GetRequiredService<IridiumCluster>();

    private ExtendedActorSystem System =>
        (ExtendedActorSystem)services.GetRequiredService<IridiumClient>().Context.Node.System;

    private Cluster? OptionalCluster => System.Provider is IClusterActorRefProvider ? Cluster.Get(System) : null;

    private Cluster Cluster =>
        OptionalCluster
        ?? throw ApiProblem.Conflict(
            "This application runs without Akka.Cluster. Call UseCluster() or WithClustering()."
        );

    public IEnumerable<ApiRoute> All =>
        new ApiRoute[]
        {
            Get("describeCluster", "/cluster", IridiumRoles.Read)
                .WithSummary("Describes this node and the members of its cluster.")
                .Returns(DescribeAsync),
            Get("readClusterEvents", "/cluster/events", IridiumRoles.Read)
                .WithSummary("Streams the members' current states and their changes, as 'member' events.")
                .Streams<MemberEvent>(ReadEventsAsync),
            Get("listActors", "/cluster/actors", IridiumRoles.Read)
                .WithSummary("Lists this node's actors, parents before their children.")
                .WithParameters(Path, Depth)
                .Returns(ListActors),
            Post("joinCluster", "/cluster/join", IridiumRoles.Admin)
                .WithSummary("Makes this node join a cluster, or form one.")
                .Returns<JoinRequest, JoinResult>(JoinAsync),
            Post("leaveCluster", "/cluster/leave", IridiumRoles.Admin)
                .WithSummary("Makes a member leave gracefully.")
                .WithStatus(StatusCodes.Status202Accepted)
                .Returns<NodeRequest, MemberAddress>(
                    (request, body) => ChangeMemberAsync(request, body.Node, Cluster.Leave)
                ),
            Post("downMember", "/cluster/down", IridiumRoles.Admin)
                .WithSummary("Marks a member as down, so that the cluster removes it.")
                .WithStatus(StatusCodes.Status202Accepted)
                .Returns<NodeRequest, MemberAddress>(
                    (request, body) => ChangeMemberAsync(request, body.Node, Cluster.Down)
                ),
            Post("drainNode", "/cluster/drain", IridiumRoles.Admin)
                .WithSummary("Moves all durable programs off a node.")
                .Runs<NodeRequest>(DrainAsync),
        }.Select(route => route.AsClusterWide());

    private async Task<ClusterDetails> DescribeAsync(ApiRequest request)
    {
        if (OptionalCluster is not { } cluster)
            return new ClusterDetails(Node.Alias, $"{System.Provider.DefaultAddress}", [], Node.Status, null, []);
        ImmutableArray<ClusterMember> known = await Node.GetMembersAsync(request.Cancellation);
        // Akka.Cluster's own view also has the members' versions, and the members that do not run Iridium.
        ClusterEvent.CurrentClusterState state = cluster.State;
        IEnumerable<MemberDetails> members = state.Members.Select(member => new MemberDetails(
            known.FirstOrDefault(one => one.Address == $"{member.Address}")?.Alias,
            $"{member.Address}",
            MemberEvents.RolesOf(member),
            MemberEvents.StatusOf(member),
            !state.Unreachable.Contains(member),
            member.UniqueAddress.Equals(cluster.SelfUniqueAddress),
            $"{member.AppVersion}"
        ));
        return new ClusterDetails(
            Node.Alias,
            $"{cluster.SelfAddress}",
            [.. cluster.SelfRoles.Order(StringComparer.Ordinal)],
            Node.Status,
            state.Leader?.ToString(),
            [.. members.OrderBy(member => member.Address, StringComparer.Ordinal)]
        );
    }

    private Task ReadEventsAsync(ApiRequest request)
    {
        Cluster cluster = Cluster;
        return Http.EventStream.WriteAsync(request, "member", cancellation =>
            MemberEvents.ReadAsync(cluster, cancellation)
        );
    }

    private Task<ActorList> ListActors(ApiRequest request)
    {
        string path = request.Text(Path) ?? "/";
        int depth = (int)(request.Number(Depth, 0, int.MaxValue) ?? int.MaxValue);
        return ActorTree.List(System.Provider.RootGuardian, path, depth) is { } actors
            ? Task.FromResult(actors)
            : throw ApiProblem.NotFound(
                $"There is no actor {ApiRequest.Shorten(path)}. Start at / to list all actors."
            );
    }

    private Task<JoinResult> JoinAsync(ApiRequest request, JoinRequest target)
    {
        if (
            !Uri.TryCreate($"tcp://{HostAndPort(target.Address)}", UriKind.Absolute, out Uri? peer)
            || peer is not { Port: > 0, PathAndQuery: "/" }
        )
            throw ApiProblem.BadRequest(
                $"'{ApiRequest.Shorten(target.Address)}' is not a node's address. "
                    + $"Give host:port, such as 127.0.0.1:2254."
            );
        return HostAndPort($"{Cluster.SelfAddress}") == HostAndPort(target.Address)
            ? Node.StartClusterAsync(request.Cancellation)
            : Node.JoinAsync(peer.DnsSafeHost, peer.Port, request.Cancellation);
    }

    private async Task<MemberAddress> ChangeMemberAsync(ApiRequest request, string node, Action<Address> change)
    {
        MemberDetails member = (await DescribeAsync(request)).Members.FirstOrDefault(one =>
            node == one.Alias || node == one.Address || node == HostAndPort(one.Address)
        )
            ?? throw ApiProblem.NotFound(
                $"'{ApiRequest.Shorten(node)}' is not a member. Give a member's alias, its address, or its host:port."
            );
        request.Audit.Detail = member.Address;
        change(Address.Parse(member.Address));
        return new MemberAddress(member.Address);
    }

    private Task DrainAsync(ApiRequest request, NodeRequest target)
    {
        request.RenewDeadline(DrainTimeout);
        return Node.DrainAsync(target.Node, request.Cancellation);
    }

    private static string HostAndPort(string address) => address[(address.LastIndexOf('@') + 1)..];
}
