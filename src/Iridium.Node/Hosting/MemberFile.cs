using System.Collections.Immutable;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Iridium.Node.Hosting;

/// <summary>
/// Who is in the cluster with this node, in its data folder. A node that founds a cluster when nobody answers (the
/// first of the seed nodes, or one with <c>--start-cluster</c>) would found a second one when it is started again after
/// a crash: so it first asks those that it was with.
/// </summary>
internal static class MemberFile
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(250);

    /// <returns>Those at whose ports somebody listens now.</returns>
    public static async Task<ImmutableArray<Address>> FindLiving(NodeHome home)
    {
        string[] lines;
        try
        {
            lines = await File.ReadAllLinesAsync(PathOf(home));
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException)
        {
            // There is none at the first start, and without it the node asks its seed nodes alone.
            return [];
        }
        Address[] members = [.. lines.Select(Parse).OfType<Address>().Where(member => member.Port is not null)];
        bool[] isListening = await Task.WhenAll(members.Select(IsListening));
        return [.. members.Where((_, n) => isListening[n])];
    }

    /// <exception cref="IOException">The folder cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public static void Write(NodeHome home, IEnumerable<Address> members)
    {
        string path = PathOf(home);
        // A node that is killed meanwhile leaves the old list whole.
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

    private static string PathOf(NodeHome home) => Path.Combine(home.Folder, $"{home.Alias}.members");

    private static Address? Parse(string line) =>
        ActorPath.TryParseAddress(line, out Address? address) ? address : null;
}

/// <summary>Keeps <see cref="MemberFile"/> as the cluster is.</summary>
internal sealed class MemberFileActor : ReceiveActor
{
    private readonly NodeHome _home;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public MemberFileActor(NodeHome home)
    {
        _home = home;
        Receive<ClusterEvent.IMemberEvent>(_ => OnChanged());
    }

    protected override void PreStart() => _cluster.Subscribe(
        Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    private void OnChanged()
    {
        // Whoever leaves sees all others go.
        if (_cluster.IsTerminated) return;
        try
        {
            MemberFile.Write(_home, _cluster.State.Members
                .Where(member => member.Status == MemberStatus.Up && !member.Address.Equals(_cluster.SelfAddress))
                .Select(member => member.Address));
        }
        catch (Exception unwritten) when (unwritten is IOException or UnauthorizedAccessException)
        {
            _log.Warning("Who is in the cluster cannot be written down: {0}", unwritten.Message);
        }
    }
}
