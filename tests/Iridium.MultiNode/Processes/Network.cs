using System.Net;
using System.Net.Sockets;
using Google.Protobuf;

namespace Iridium.MultiNode.Processes;

/// <summary>
/// A network between real nodes that can be partitioned. Each node advertises a proxy's port as its own.
/// </summary>
internal sealed class Network
{
    private volatile Outage _outage = new((_, _) => false, Task.CompletedTask);

    /// <param name="Blocks">Takes the public ports of the node that has opened a connection, and of the other.</param>
    private sealed record Outage(Func<int, int, bool> Blocks, Task Healed);

    /// <summary>Isolates the node with this public port until the task completes.</summary>
    public Task Cut(int port, Task until) => Block((from, to) => from == port || to == port, until);

    /// <summary>Breaks the link between two nodes until the task completes.</summary>
    /// <param name="isOneWay">Whether the connections that the second node opens still work.</param>
    public Task Cut(int one, int other, bool isOneWay, Task until) =>
        Block((from, to) => (from, to) == (one, other) || (!isOneWay && (from, to) == (other, one)), until);

    /// <summary>
    /// Forwards connections until the node exits. Then they are refused, as its host would refuse them.
    /// </summary>
    public async Task Serve(int publicPort, int port, Task ended)
    {
        using var listener = new TcpListener(IPAddress.Loopback, publicPort);
        listener.Start();
        while (listener.AcceptTcpClientAsync() is var next && await Task.WhenAny(next, ended) == next)
            _ = Connect(await next, publicPort, port);
    }

    private Task Block(Func<int, int, bool> blocks, Task until) => (_outage = new Outage(blocks, until)).Healed;

    // A failure here closes both connections, which the nodes handle.
    private async Task Connect(TcpClient accepted, int publicPort, int port)
    {
        using TcpClient from = accepted,
            to = new() { NoDelay = true };
        from.NoDelay = true;
        byte[] length = new byte[sizeof(int)];
        await from.GetStream().ReadExactlyAsync(length);
        byte[] handshake = new byte[BitConverter.ToInt32(length)];
        await from.GetStream().ReadExactlyAsync(handshake);
        // Akka.Remote's first frame has the sender's address: its host, the tag of the next field, its port.
        int at = handshake.AsSpan().IndexOf("127.0.0.1"u8) + "127.0.0.1".Length + 1;
        int origin = new CodedInputStream(handshake[at..]).ReadInt32();
        await Open();
        await to.ConnectAsync(IPAddress.Loopback, port);
        await to.GetStream().WriteAsync((byte[])[.. length, .. handshake]);
        await Task.WhenAny(Copy(from.GetStream(), to.GetStream()), Copy(to.GetStream(), from.GetStream()));
        await Open();

        Task Open() => _outage is var outage && outage.Blocks(origin, publicPort) ? outage.Healed : Task.CompletedTask;

        async Task Copy(Stream source, Stream target)
        {
            byte[] buffer = new byte[64 << 10];
            while (await source.ReadAsync(buffer) is > 0 and var bytes)
            {
                await Open();
                await target.WriteAsync(buffer.AsMemory(0, bytes));
            }
        }
    }
}
