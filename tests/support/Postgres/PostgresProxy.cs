using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Npgsql;

namespace Iridium.Tests;

/// <summary>
/// A network between one client and PostgreSQL or PgBouncer that is slow or fails on request. It follows the wire
/// protocol, so it can fail at a chosen statement and count what passes.
/// </summary>
/// <remarks>
/// A <i>silent</i> connection passes nothing more in either direction, not even its end. That is how a host that has
/// lost power, or a firewall that has forgotten the connection, looks from the other side.
/// </remarks>
internal sealed class PostgresProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly NpgsqlConnectionStringBuilder _settings;
    private readonly ConcurrentDictionary<Connection, bool> _connections = [];
    private readonly ConcurrentDictionary<string, long> _statements = [];
    private readonly ManualResetEventSlim _isFlowing = new(initialState: true);
    private volatile Admission _admission;
    private Trap? _trap;
    private long _roundTrips;

    /// <param name="connectionString">Names a server on the loopback interface.</param>
    public PostgresProxy(string connectionString)
    {
        _settings = new NpgsqlConnectionStringBuilder(connectionString);
        TargetPort = _settings.Port;
        _listener.Start();
        _settings.Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        StartThread(Accept);
    }

    private enum Admission
    {
        Forward,
        Refuse,
        Silence,
    }

    private enum TrapKind
    {
        StallAfterStatement,
        StallBeforeCommit,
        CutAfterCommit,
        SilenceAfterCommit,
    }

    /// <summary>The connection string that leads through the proxy.</summary>
    public string ConnectionString => _settings.ConnectionString;

    /// <summary>The port to which new connections lead. A failover changes it.</summary>
    public int TargetPort { get; set; }

    /// <summary>The time that is added to each round trip, in whole milliseconds.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>The number of times that a client has waited for the server, not counting logins.</summary>
    public long RoundTrips => Interlocked.Read(ref _roundTrips);

    /// <summary>How often each statement has been sent, by its text.</summary>
    public IReadOnlyDictionary<string, long> Statements => _statements;

    /// <summary>The number of connections that are open and not silent.</summary>
    public int OpenConnections => _connections.Keys.Count(connection => !connection.IsSilent);

    /// <summary>Returns the number of statements so far that match a regular expression.</summary>
    public long Count(string pattern) =>
        _statements.Where(pair => Regex.IsMatch(pair.Key, pattern, RegexOptions.Singleline)).Sum(pair => pair.Value);

    public void ResetCounts()
    {
        _statements.Clear();
        Interlocked.Exchange(ref _roundTrips, 0);
    }

    /// <summary>Closes both sides of all existing connections, including the silent ones.</summary>
    public void Cut()
    {
        foreach (Connection connection in _connections.Keys)
            connection.Close();
    }

    /// <summary>Makes all existing connections silent. New connections work.</summary>
    public void Silence()
    {
        foreach (Connection connection in _connections.Keys)
            connection.IsSilent = true;
    }

    /// <summary>Closes all connections, and each new one at once, until <see cref="Heal"/>.</summary>
    public void Refuse()
    {
        _admission = Admission.Refuse;
        Cut();
    }

    /// <summary>Makes all connections silent, and also each that is opened before <see cref="Heal"/>.</summary>
    public void Blackhole()
    {
        _admission = Admission.Silence;
        Silence();
    }

    /// <summary>
    /// Holds all traffic back until <see cref="Heal"/>. It is then delivered, even if its sender has given up.
    /// </summary>
    public void Pause() => _isFlowing.Reset();

    /// <summary>Ends a refusal, a black hole or a pause. Silent connections stay silent.</summary>
    public void Heal()
    {
        _admission = Admission.Forward;
        _isFlowing.Set();
    }

    /// <summary>
    /// Makes a connection silent in the middle of a batch, after the next statement that matches. The backend keeps its
    /// locks and stays <c>active</c>, so none of PostgreSQL's idle timeouts applies to it.
    /// </summary>
    /// <param name="pattern">A regular expression for the statement's text.</param>
    /// <param name="skip">The number of matching transactions to let pass first.</param>
    /// <returns>A task that completes when the fault has happened.</returns>
    public Task StallAfter(string pattern, int skip = 0) => Arm(TrapKind.StallAfterStatement, pattern, skip);

    /// <summary>
    /// Makes a connection silent after the last statement of the next transaction that has a matching statement.
    /// </summary>
    /// <inheritdoc cref="StallAfter"/>
    public Task StallBeforeCommit(string pattern, int skip = 0) => Arm(TrapKind.StallBeforeCommit, pattern, skip);

    /// <summary>Lets the next transaction that has a matching statement commit, and loses the reply.</summary>
    /// <param name="silently">Whether the connection becomes silent. Otherwise it is closed.</param>
    /// <inheritdoc cref="StallAfter"/>
    public Task LoseCommitReply(string pattern, int skip = 0, bool silently = false) =>
        Arm(silently ? TrapKind.SilenceAfterCommit : TrapKind.CutAfterCommit, pattern, skip);

    public void Dispose()
    {
        _listener.Dispose();
        Refuse();
        _isFlowing.Set();
    }

    // Threads keep short delays exact, and keep running while the thread pool is busy with a test's load.
    private static void StartThread(Action work) =>
        new Thread(() =>
        {
            try
            {
                work();
            }
            catch (Exception error) when (error is SocketException or ObjectDisposedException)
            {
                // The socket was closed, which is how these threads end.
            }
        })
        {
            IsBackground = true,
            Name = "PostgreSQL proxy",
        }.Start();

    private Task Arm(TrapKind kind, string pattern, int skip)
    {
        var trap = new Trap(kind, new Regex(pattern, RegexOptions.Singleline), skip);
        Volatile.Write(ref _trap, trap);
        return trap.Sprung.Task;
    }

    private void Accept()
    {
        Socket listener = _listener.Server;
        while (true)
        {
            var connection = new Connection(this, listener.Accept());
            // It is registered first, so that a fault that begins at this moment cannot miss it.
            _connections[connection] = true;
            Admission admission = _admission;
            if (admission == Admission.Silence)
                connection.IsSilent = true;
            if (admission == Admission.Refuse)
                connection.Close();
            else
                StartThread(connection.Run);
        }
    }

    /// <summary>A fault that waits for a statement, and happens once.</summary>
    private sealed class Trap(TrapKind kind, Regex pattern, int skip)
    {
        private int _remaining = skip + 1;

        public TrapKind Kind => kind;

        public TaskCompletionSource Sprung { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool Matches(string statement) => _remaining > 0 && pattern.IsMatch(statement);

        /// <summary>Counts a matching transaction, and returns whether it is the one that fails.</summary>
        public bool Claim() => Interlocked.Decrement(ref _remaining) == 0;
    }

    private sealed class Connection(PostgresProxy proxy, Socket client)
    {
        private const int HeaderBytes = 5;
        private const int SslRequest = 80877103;
        private const int GssRequest = 80877104;

        private readonly Socket _server = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly Dictionary<string, string> _prepared = [];
        private volatile bool _isSilent;

        /// <summary>The trap that has claimed the current transaction.</summary>
        private volatile Trap? _trap;
        private volatile bool _isLosingReply;
        private bool _hasMatched;
        private bool _hasExecuted;
        private bool _isInBlock;
        private bool _isRoundTripOpen;

        /// <summary>Returns whether a message is forwarded.</summary>
        private delegate bool Filter(char type, ReadOnlySpan<byte> body);

        public bool IsSilent
        {
            get => _isSilent;
            set => _isSilent = value;
        }

        public void Close()
        {
            proxy._connections.TryRemove(this, out _);
            client.Dispose();
            _server.Dispose();
        }

        public void Run() =>
            CloseAfter(() =>
            {
                client.NoDelay = true;
                _server.NoDelay = true;
                if (ReadStartup() is not { } startup)
                    return;
                _server.Connect(IPAddress.Loopback, proxy.TargetPort);
                _server.Send(startup);
                StartThread(() => CloseAfter(() => Pump(_server, client, PassReply)));
                Pump(client, _server, PassRequest);
            });

        private static string ReadString(ref ReadOnlySpan<byte> body)
        {
            int end = body.IndexOf((byte)0);
            string text = Encoding.UTF8.GetString(body[..end]);
            body = body[(end + 1)..];
            return text;
        }

        private static bool IsCommit(string statement) => statement.StartsWith("COMMIT", StringComparison.Ordinal);

        private void CloseAfter(Action work)
        {
            try
            {
                work();
            }
            finally
            {
                proxy._isFlowing.Wait();
                if (!IsSilent)
                    Close();
            }
        }

        /// <summary>Declines encryption, and returns the first other message. Null if there is none.</summary>
        private byte[]? ReadStartup()
        {
            byte[] buffer = new byte[10_000];
            while (client.Receive(buffer) is >= 8 and var length)
            {
                proxy._isFlowing.Wait();
                if (IsSilent)
                    return null;
                if (BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(4)) is not (SslRequest or GssRequest))
                    return buffer[..length];
                client.Send("N"u8);
            }
            return null;
        }

        /// <summary>Forwards whole messages. Once the filter has rejected one, it must reject all later ones.</summary>
        private void Pump(Socket from, Socket to, Filter passes)
        {
            byte[] buffer = new byte[64 << 10];
            int filled = 0;
            while (from.Receive(buffer.AsSpan(filled)) is > 0 and var received)
            {
                proxy._isFlowing.Wait();
                if (IsSilent)
                    continue;
                filled += received;
                int parsed = 0;
                int passed = 0;
                while (filled - parsed >= HeaderBytes)
                {
                    int end = parsed + 1 + BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(parsed + 1));
                    if (end > filled)
                        break;
                    if (!IsSilent && passes((char)buffer[parsed], buffer.AsSpan((parsed + HeaderBytes)..end)))
                        passed = end;
                    parsed = end;
                }
                to.Send(buffer.AsSpan(0, passed));
                if (IsSilent)
                    _trap?.Sprung.TrySetResult();
                buffer.AsSpan(parsed..filled).CopyTo(buffer);
                filled -= parsed;
                if (filled == buffer.Length)
                    Array.Resize(ref buffer, 2 * filled);
            }
        }

        private bool PassRequest(char type, ReadOnlySpan<byte> body)
        {
            if (!_isRoundTripOpen && type is ('P' or 'B' or 'Q'))
                BeginRoundTrip();
            switch (type)
            {
                case 'P': // Parse
                    string name = ReadString(ref body);
                    _prepared[name] = ReadString(ref body);
                    return true;
                case 'B': // Bind
                    ReadString(ref body);
                    return PassStatement(_prepared.GetValueOrDefault(ReadString(ref body), ""));
                case 'E': // Execute
                    if (_trap?.Kind == TrapKind.StallAfterStatement)
                        IsSilent = true;
                    return true;
                case 'Q': // Query
                    return PassStatement(ReadString(ref body)) && PassSync();
                case 'S': // Sync
                    return PassSync();
                default:
                    return true;
            }
        }

        private void BeginRoundTrip()
        {
            _isRoundTripOpen = true;
            Interlocked.Increment(ref proxy._roundTrips);
            if (proxy.Latency > TimeSpan.Zero)
                Thread.Sleep(proxy.Latency);
        }

        private bool PassStatement(string statement)
        {
            proxy._statements.AddOrUpdate(statement, 1, (_, count) => count + 1);
            _hasExecuted = true;
            if (statement.StartsWith("BEGIN", StringComparison.Ordinal))
                _isInBlock = true;
            if (!_hasMatched && Volatile.Read(ref proxy._trap) is { } trap && trap.Matches(statement))
            {
                _hasMatched = true;
                if (trap.Claim())
                    _trap = trap;
            }
            bool endsTransaction = IsCommit(statement) || statement == "ROLLBACK";
            return !endsTransaction || PassEndOfTransaction();
        }

        /// <summary>Outside a transaction block, the end of a batch commits its statements.</summary>
        private bool PassSync()
        {
            _isRoundTripOpen = false;
            return _isInBlock || !_hasExecuted || PassEndOfTransaction();
        }

        private bool PassEndOfTransaction()
        {
            _isInBlock = false;
            _hasExecuted = false;
            _hasMatched = false;
            if (_trap?.Kind is TrapKind.CutAfterCommit or TrapKind.SilenceAfterCommit)
                _isLosingReply = true;
            else if (_trap is not null)
                IsSilent = true;
            return !IsSilent;
        }

        private bool PassReply(char type, ReadOnlySpan<byte> body)
        {
            if (!_isLosingReply)
                return true;
            // ReadyForQuery shows that the server has finished the commit.
            if (type == 'Z')
            {
                IsSilent = true;
                if (_trap!.Kind == TrapKind.CutAfterCommit)
                    Close();
                _trap.Sprung.TrySetResult();
            }
            return false;
        }
    }
}
