using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// A server's connections, by whom they belong to. A connection is anonymous until one of its requests is admitted, and
/// then belongs to that request's tenant. It is thread-safe.
/// </summary>
/// <remarks>
/// A new connection is never rejected, because it may be a health probe. It takes the place of the oldest connection of
/// the address that has the most. In the same way, tenants that have few connections displace those that have many.
/// </remarks>
internal sealed class ConnectionTable
{
    /// <summary>The default limit of requests, and the anonymous connections.</summary>
    private const int MaxConnections = 10_000;

    /// <summary>Keeps connections from taking the file descriptors that the rest of the process needs.</summary>
    private const int MaxReservedFiles = 5000;

    /// <summary>A client that opens as many connections as a tenant may have requests loses none.</summary>
    private const int MaxAnonymous = 2000;

    /// <summary>
    /// Between requests, Kestrel keeps a connection's latest headers, for which no request pays any more.
    /// </summary>
    private const int MaxIdle = 2500;

    /// <summary>
    /// It covers a handshake, the headers, and the 10 seconds that a token's check waits for the store.
    /// </summary>
    private static readonly TimeSpan AnonymousLifetime = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly Share _anonymous;
    private readonly Share _identified;

    /// <summary>Those of <see cref="_identified"/> that wait for their next request.</summary>
    private readonly Share _idle = new(MaxIdle, entry => entry.IdleNode);

    /// <param name="openFiles">
    /// The process's limit. Up to half of it is left for assemblies, the store, workers and other nodes, because .NET
    /// ends the process when it cannot open a file that it needs.
    /// </param>
    public ConnectionTable(long openFiles, TimeProvider time)
    {
        int capacity = (int)Math.Min(MaxConnections, openFiles - Math.Min(MaxReservedFiles, openFiles / 2));
        _time = time;
        _anonymous = new Share(Math.Min(MaxAnonymous, capacity / 2), entry => entry.Node);
        _identified = new Share(capacity - _anonymous.Capacity, entry => entry.Node);
    }

    /// <summary>The process's limit of open files. .NET has raised it as far as it can.</summary>
    public static long OpenFileLimit =>
        !OperatingSystem.IsWindows()
        && GetResourceLimit(OperatingSystem.IsLinux() ? 7 : 8, out ResourceLimit limit) == 0
            ? (long)Math.Min(limit.Current, int.MaxValue)
            : int.MaxValue;

    /// <summary>Adds a connection that has just been accepted, and closes another if there is no room.</summary>
    public void Add(ConnectionContext connection)
    {
        var entry = new Entry(this, connection);
        connection.Features.Set(entry);
        Entry? displaced;
        lock (_lock)
            displaced = _anonymous.Add(entry, NetworkOf(connection.RemoteEndPoint));
        displaced?.Close();
        connection.ConnectionClosed.UnsafeRegister(static closed => ((Entry)closed!).Remove(), entry);
    }

    /// <summary>One machine can have all addresses of an IPv6 network.</summary>
    private static string NetworkOf(EndPoint? remote) =>
        (remote as IPEndPoint)?.Address switch
        {
            { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false } address => Convert.ToHexString(
                address.GetAddressBytes().AsSpan(0, 8)
            ),
            var address => $"{address}",
        };

    [DllImport("libc", EntryPoint = "getrlimit")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetResourceLimit(int resource, out ResourceLimit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ResourceLimit(nuint Current, nuint Maximum);

    /// <summary>One connection. It is a feature of the connection, and so of each of its requests.</summary>
    public sealed class Entry
    {
        private readonly ConnectionTable _table;
        private readonly ConnectionContext _connection;
        private readonly ITimer _expiry;

        public Entry(ConnectionTable table, ConnectionContext connection)
        {
            _table = table;
            _connection = connection;
            Node = new LinkedListNode<Entry>(this);
            IdleNode = new LinkedListNode<Entry>(this);
            _expiry = table._time.CreateTimer(
                static late => ((Entry)late!).Close(),
                this,
                AnonymousLifetime,
                Timeout.InfiniteTimeSpan
            );
        }

        public LinkedListNode<Entry> Node { get; }

        public LinkedListNode<Entry> IdleNode { get; }

        /// <summary>Its address while it is anonymous, and then its tenant.</summary>
        public string Owner { get; set; } = "";

        public bool IsAnonymous { get; private set; } = true;

        /// <summary>Whether one of its admitted requests is being served.</summary>
        public bool IsBusy
        {
            get;
            set
            {
                Entry? displaced;
                lock (_table._lock)
                {
                    field = value;
                    displaced = UpdateIdle();
                }
                displaced?.Close();
            }
        }

        /// <summary>A proxy's connection serves many tenants, and stays with the first.</summary>
        public void AssignTo(string tenant)
        {
            if (!IsAnonymous)
                return;
            Entry? displaced;
            Entry? displacedIdle;
            lock (_table._lock)
            {
                if (!IsAnonymous || !_table._anonymous.Remove(this))
                    return;
                IsAnonymous = false;
                displaced = _table._identified.Add(this, tenant);
                displacedIdle = UpdateIdle();
            }
            _expiry.Dispose();
            displaced?.Close();
            displacedIdle?.Close();
        }

        public void Close() =>
            _connection.Abort(new ConnectionAbortedException("The connection is over Iridium's limits."));

        public void Remove()
        {
            _expiry.Dispose();
            lock (_table._lock)
            {
                (IsAnonymous ? _table._anonymous : _table._identified).Remove(this);
                _table._idle.Remove(this);
            }
        }

        /// <returns>The idle connection that has lost its place to this one; null if there was room.</returns>
        private Entry? UpdateIdle()
        {
            _table._idle.Remove(this);
            bool isIdle = !IsBusy && !IsAnonymous && Node.List is not null;
            return isIdle ? _table._idle.Add(this, Owner) : null;
        }
    }

    /// <summary>A number of places, with the connections of each owner from the oldest to the newest.</summary>
    private sealed class Share(int capacity, Func<Entry, LinkedListNode<Entry>> nodeOf)
    {
        private readonly Dictionary<string, LinkedList<Entry>> _owners = [];
        private int _count;

        public int Capacity => capacity;

        /// <returns>The connection that has lost its place; null if there was room.</returns>
        public Entry? Add(Entry entry, string owner)
        {
            Entry? displaced = null;
            if (_count >= capacity)
            {
                LinkedList<Entry> most = _owners.Values.MaxBy(entries => entries.Count)!;
                displaced = most.FirstOrDefault(one => !one.IsBusy) ?? most.First!.Value;
                Remove(displaced);
            }
            entry.Owner = owner;
            if (!_owners.TryGetValue(owner, out LinkedList<Entry>? own))
                _owners.Add(owner, own = []);
            own.AddLast(nodeOf(entry));
            _count++;
            return displaced;
        }

        /// <returns>False if it had already lost its place.</returns>
        public bool Remove(Entry entry)
        {
            if (nodeOf(entry).List is not { } own)
                return false;
            own.Remove(nodeOf(entry));
            if (own.Count == 0)
                _owners.Remove(entry.Owner);
            _count--;
            return true;
        }
    }
}
