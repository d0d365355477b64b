using System.Collections.Immutable;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Iridium.Node.Hosting;

/// <summary>
/// Records the other cluster members in the data directory. A node that can form a cluster (the first seed node, or one
/// with <c>--start-cluster</c>) contacts them first after a crash, so that it does not form a second one.
/// </summary>
internal static class MemberFile
{
    /// <summary>Kept short, because startup waits this long if a recorded member does not answer.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(250);

    /// <returns>The recorded members whose ports accept connections.</returns>
    public static async Task<ImmutableArray<Address>> FindListening(NodeResources resources)
    {
        string[] lines;
        try
        {
            lines = await File.ReadAllLinesAsync(PathOf(resources));
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException)
        {
            // The file does not exist on the first start. The node then contacts only its seed nodes.
            return [];
        }
        Address[] members = [.. lines.Select(Parse).OfType<Address>().Where(member => member.Port is not null)];
        bool[] isListening = await Task.WhenAll(members.Select(IsListening));
        return [.. members.Where((_, n) => isListening[n])];
    }

    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public static void Write(NodeResources resources, IEnumerable<Address> members)
    {
        string path = PathOf(resources);
        // Replace the file atomically, so that a crash leaves the previous list intact.
        File.WriteAllLines(path + ".new", members.Select(member => $"{member}"));
        File.Move(path + ".new", path, overwrite: true);
    }

    private static async Task<bool> IsListening(Address node)
    {
        using var socket = new TcpClient();
        using var timeout = new CancellationTokenSource(ProbeTimeout);
        try
        {
            await socket.ConnectAsync(node.Host!, node.Port!.Value, timeout.Token);
            return true;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private static string PathOf(NodeResources resources) =>
        Path.Combine(resources.Folder, $"{resources.Alias}.members");

    private static Address? Parse(string line) =>
        ActorPath.TryParseAddress(line, out Address? address) ? address : null;
}

/// <summary>Keeps the <see cref="MemberFile"/> up to date.</summary>
internal sealed class MemberFileActor : ReceiveActor
{
    private readonly NodeResources _resources;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();

    /// <summary>Follows the events, because <see cref="Cluster.State"/> may not have received the latest one.</summary>
    private readonly HashSet<UniqueAddress> _up = [];

    public MemberFileActor(NodeResources resources)
    {
        _resources = resources;
        Receive<ClusterEvent.IMemberEvent>(change => OnChanged(change.Member));
    }

    protected override void PreStart() =>
        _cluster.Subscribe(
            Self,
            ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent)
        );

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void OnChanged(Member changed)
    {
        // A node that is shutting down sees all other members as removed.
        if (_cluster.IsTerminated)
            return;
        if (changed.Status == MemberStatus.Up)
            _up.Add(changed.UniqueAddress);
        else
            _up.Remove(changed.UniqueAddress);
        try
        {
            MemberFile.Write(_resources, _up.Select(member => member.Address).Except([_cluster.SelfAddress]));
        }
        catch (Exception unwritten) when (unwritten is IOException or UnauthorizedAccessException)
        {
            _log.Warning("The list of cluster members cannot be saved: {0}", unwritten.Message);
        }
    }
}
