using System.Text;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Simulator.World;

/// <summary>
/// The database server: SQLite in memory, with the real schema. A transaction takes effect at one moment between its
/// request and its reply, either of which can be lost or late.
/// </summary>
internal sealed class SimulatedStore : IDisposable
{
    /// <summary>How long an operation that meets a silent outage can hold its connection.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(30);

    private readonly Timeline _timeline;
    private readonly Random _random;
    private readonly RunLog _log;
    private readonly SqliteSession _session = new(":memory:", canCreate: true, TimeSpan.Zero, CancellationToken.None);
    private readonly SqliteConnection _backup = new("Data Source=:memory:;Pooling=False");
    private readonly List<(string Program, string Text)> _changes = [];
    private readonly List<(string Program, long Instance, long Epoch, long Sequence)> _foreignEntries = [];
    private readonly List<(TimeSpan BackupAt, TimeSpan RestoredAt)> _rewinds = [];
    private readonly List<(TimeSpan BeganAt, TimeSpan EndedAt)> _longOutages = [];
    private readonly List<(SimulatedNode Node, Task Reply)> _writes = [];
    private readonly List<(SimulatedNode Node, Task Reply)> _hanging = [];
    private readonly Dictionary<(SimulatedNode, string Program), TimeSpan> _latestCommits = [];
    private TimeSpan _outageChangedAt;
    private SimulatedNode? _writer;
    private TimeSpan _backupAt;

    public SimulatedStore(Timeline timeline, Random random, RunLog log)
    {
        _timeline = timeline;
        _random = random;
        _log = log;
        _backup.Open();
        SqliteConnection connection = _session.Connection;
        // The expression for the current time rounds down, and must not land just below a whole millisecond.
        connection.CreateFunction("unixepoch", (string _) => (Now.ToUnixTimeMilliseconds() + 0.5) / 1000);
        connection.CreateFunction("elapsed", () => _timeline.Now.Ticks);
        connection.CreateFunction("random", () => _random.NextInt64());
        connection.CreateFunction("randomblob", (int length) => _random.GetItems<byte>([1, 2, 3, 4], length));
        connection.CreateFunction<string, long, long, long?, long, bool>("appended", NoteAppended);
        connection.CreateFunction<string, long, bool, bool>("shortened", NoteShortRun);
        connection.CreateFunction<string, long?, string, bool>("changed", NoteChanged);
        connection.CreateFunction<long, long, bool>("revoked", CheckRevocation);
        connection.CreateFunction<long, bool, bool>("removed", NoteRemoved);
    }

    /// <summary>How a node fails to reach the store.</summary>
    public enum Outage
    {
        None,

        /// <summary>Its requests fail at once.</summary>
        Refused,

        /// <summary>Its requests get no reply.</summary>
        Silent,
    }

    /// <summary>Occurs inside the transaction in which a node appends an entry to a journal.</summary>
    public event Action<SimulatedNode>? Appended;

    /// <summary>Occurs inside the transaction that removes a node, with its uid and whether it had a lease.</summary>
    public event Action<long, bool>? Removed;

    /// <summary>Occurs inside the transaction in which a node revokes the lease of the node with an id.</summary>
    public event Action<long>? Revoked;

    /// <summary>Returns whether the port of the node with an id may have refused a connection.</summary>
    public required Func<long, bool> MayHaveRefused { get; init; }

    /// <summary>How long each write waits before it takes effect, as it does for a slow synchronous replica.</summary>
    public TimeSpan CommitDelay { get; set; }

    /// <summary>The longest round trip of a healthy connection, in seconds.</summary>
    public double MaxLatency { get; init; }

    /// <summary>The probability of each way in which a single transaction can fail.</summary>
    public double FaultRate { get; set; }

    /// <summary>The outage of all nodes.</summary>
    public Outage GeneralOutage
    {
        get;
        set
        {
            if (field != Outage.None && _timeline.Now - _outageChangedAt > Settings.Lease)
                _longOutages.Add((_outageChangedAt, _timeline.Now));
            _outageChangedAt = _timeline.Now;
            field = value;
        }
    }

    /// <summary>No transaction runs before this time. They all wait, and then run.</summary>
    public TimeSpan StalledUntil { get; set; }

    /// <summary>How far the database's clock is from the true time.</summary>
    public TimeSpan ClockError { get; set; }

    public long Transactions { get; private set; }

    /// <summary>Whether a node that can reach the store waits for a lost write, with other commits behind it.</summary>
    public bool HasHangingWrite =>
        _hanging.Exists(one =>
            !one.Reply.IsCompleted && one.Node is { StoreOutage: Outage.None, Process.HasEnded: false }
        );

    private DateTimeOffset Now => SimulatedProcess.Origin + _timeline.Now + ClockError;

    /// <param name="lanes">How many batches of commits it has in flight. They can overtake each other.</param>
    public SqlDatabase Connect(SimulatedNode node, NodeEnvironment environment, int lanes) =>
        new Connection(this, node, lanes) { Environment = environment };

    /// <summary>Starts to follow the catalog, journals and runs. A node must have created the schema.</summary>
    public void Observe()
    {
        // Unlike a list in memory, a table is rolled back with the transaction that has written to it.
        _session.Add(
            $"CREATE TEMP TABLE observed_run (at, tenant, number, program, event, handler, status, cause, outcome)"
        );
        foreach (string change in (string[])["INSERT", "UPDATE"])
        {
            _session.Add(
                $"""
                CREATE TEMP TRIGGER observe_run_{SqlText.Raw(change)} AFTER {SqlText.Raw(
                    change
                )} ON main.iridium_run BEGIN
                    INSERT INTO observed_run SELECT elapsed(), name, NEW.number, NEW.program, NEW.event, NEW.handler,
                        NEW.status, NEW.cause, NEW.outcome
                    FROM iridium_tenant WHERE id = NEW.tenant AND name IS NOT NULL;
                END
                """
            );
        }
        _session.Add(
            $"""
            CREATE TEMP TRIGGER observe_journal AFTER INSERT ON main.iridium_journal BEGIN
                SELECT appended(name, instance, epoch, owner, NEW.sequence) FROM iridium_program
                WHERE instance = NEW.instance AND NOT EXISTS (
                    SELECT 1 FROM iridium_run WHERE short_owner IS NOT NULL AND instance = NEW.instance);
            END
            """
        );
        _session.Add(
            $"""
            CREATE TEMP TRIGGER observe_short AFTER UPDATE OF short_journal ON main.iridium_run
            WHEN COALESCE(NEW.short_owner, OLD.short_owner) IS NOT NULL BEGIN
                SELECT shortened(NEW.program, COALESCE(OLD.short_owner, NEW.short_owner),
                    COALESCE(NEW.short_journal, NEW.packed_instance) IS NULL);
            END
            """
        );
        _session.Add(
            $"""
            CREATE TEMP TRIGGER observe_catalog AFTER UPDATE OF epoch ON main.iridium_program
            WHEN NEW.epoch <> OLD.epoch OR NEW.owner IS NOT OLD.owner BEGIN
                SELECT changed(NEW.name, NEW.owner, NEW.status);
            END
            """
        );
        _session.Add(
            $"""
            CREATE TEMP TRIGGER observe_leases AFTER UPDATE OF is_revoked ON main.iridium_node
            WHEN NEW.is_revoked > OLD.is_revoked AND NEW.is_removed = FALSE BEGIN
                SELECT revoked(OLD.id, OLD.renewed_at);
            END
            """
        );
        _session.Add(
            $"""
            CREATE TEMP TRIGGER observe_removals AFTER UPDATE OF is_removed ON main.iridium_node
            WHEN NEW.is_removed > OLD.is_removed BEGIN
                SELECT removed(COALESCE(OLD.uid, 0), OLD.is_revoked = FALSE);
            END
            """
        );
    }

    /// <summary>Returns the number that a query selects from what is committed now.</summary>
    /// <param name="arguments">The values of <c>$1</c>, <c>$2</c> and so on.</param>
    public long Read(string sql, params SqlValue[] arguments) =>
        _session.Add<long>(SqlText.Raw(sql, arguments)).Rows.SingleOrDefault();

    /// <summary>Returns the rows that a query selects from what is committed now.</summary>
    public List<T> List<T>(SqlText sql, Func<SqlRow, T> read) => _session.Add(sql, read).Rows;

    /// <summary>Returns when a node has last added to the journal of a program; zero if it never has.</summary>
    public TimeSpan LatestCommit(SimulatedNode node, string program) =>
        _latestCommits.GetValueOrDefault((node, program));

    /// <summary>Waits for the writes that a node has given up or left behind to arrive.</summary>
    public async Task DrainAsync(SimulatedNode node)
    {
        var late = _writes.FindAll(one => one.Node == node && (one.Reply.IsCompleted || node.Process.HasEnded));
        while (late.Exists(_writes.Contains))
            await _timeline.DelayAsync(TimeSpan.FromMilliseconds(200));
    }

    /// <summary>Returns whether a journal contains a text.</summary>
    /// <param name="program">Null for the journal of any program.</param>
    public bool HasJournaled(string text, string? program = null) =>
        Read(
            """
            SELECT 1 FROM iridium_journal WHERE instr(data, CAST($1 AS BLOB)) > 0
                AND ($2 IS NULL OR instance IN (SELECT instance FROM iridium_program WHERE name = $2)) LIMIT 1
            """,
            text,
            program
        ) == 1
        || List($"SELECT s.short_journal {ShortRunTable.All} AND COALESCE(s.program = {program}, TRUE)", ReadShortRun)
            .SelectMany(run => run.Entries)
            .Any(entry => entry.Data.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0);

    /// <summary>Counts the programs and the short runs that name a node as their owner.</summary>
    public long CountOwned(SimulatedNode node) =>
        Read("SELECT COUNT(*) FROM iridium_program WHERE owner = $1", node.Id)
        + Read("SELECT COUNT(*) FROM iridium_run WHERE short_owner = $1", node.Id);

    public List<ProgramId> ListFaulted() =>
        _session
            .Add(
                $"""
                SELECT t.name AS tenant, p.name FROM iridium_program p JOIN iridium_tenant t ON t.id = p.tenant WHERE p.status = 'faulted' AND t.deleted_by IS NULL
                    AND NOT EXISTS (SELECT 1 FROM iridium_pause z WHERE z.tenant = t.id)
                """,
                row => new ProgramId(row.Text("tenant"), row.Text("name"))
            )
            .Rows;

    /// <summary>Whether any program has been stored as faulted. Its node can crash before it logs that.</summary>
    public bool HasQuarantined { get; private set; }

    public void BackUp()
    {
        _backupAt = _timeline.Now;
        _session.Connection.BackupDatabase(_backup);
    }

    /// <summary>Returns to the backup, as a failover to a replica that lags does.</summary>
    public void Rewind()
    {
        _rewinds.Add((_backupAt, _timeline.Now));
        _backup.BackupDatabase(_session.Connection);
    }

    /// <summary>Returns whether a rewind may have taken back some of an operation's commits.</summary>
    /// <param name="ended">When all of them were known to have happened; null if that is not known.</param>
    public bool MayHaveLost(TimeSpan began, TimeSpan? ended = null) =>
        _rewinds.Exists(rewind => began <= rewind.RestoredAt && !(ended < rewind.BackupAt));

    public void Dispose()
    {
        _session.Dispose();
        _backup.Dispose();
    }

    private bool NoteAppended(string program, long instance, long epoch, long? owner, long sequence)
    {
        _changes.Add((program, $"commits entry {sequence}"));
        if (owner != _writer!.Id && sequence > 1)
            _foreignEntries.Add((program, instance, epoch, sequence));
        _latestCommits[(_writer, program)] = _timeline.Now;
        Appended?.Invoke(_writer);
        return true;
    }

    private static PackedInstance ReadShortRun(SqlRow row) => PackedInstance.FromStored(row.Bytes("short_journal"))!;

    private bool NoteShortRun(string program, long owner, bool isPromoted)
    {
        _changes.Add((program, isPromoted ? "promotes it" : "commits to its short run"));
        if (!isPromoted)
        {
            _log.Check(owner == _writer!.Id, program, $"Only its owner commits to a short run, but {_writer} has.");
            _latestCommits[(_writer, program)] = _timeline.Now;
        }
        Appended?.Invoke(_writer!);
        return true;
    }

    private bool NoteChanged(string program, long? owner, string status)
    {
        _changes.Add((program, $"{(owner is null ? "releases" : "claims")} it as {status}"));
        HasQuarantined |= status == "faulted";
        return true;
    }

    private bool NoteRemoved(long uid, bool hadLease)
    {
        Removed?.Invoke(uid, hadLease);
        return true;
    }

    /// <remarks>Nodes can miss a short outage, and the edges of a long one, so half a lease is enough here.</remarks>
    private bool CheckRevocation(long node, long renewedTicks)
    {
        if (node == _writer!.Id)
            return true;
        Revoked?.Invoke(node);
        if (MayHaveRefused(node))
            return true;
        TimeSpan renewedAt = DateTimeOffset.UnixEpoch.AddTicks(renewedTicks) - SimulatedProcess.Origin;
        TimeSpan available = _timeline.Now - renewedAt;
        foreach ((TimeSpan beganAt, TimeSpan endedAt) in _longOutages.Where(outage => outage.EndedAt > renewedAt))
            available -= endedAt - (beganAt > renewedAt ? beganAt : renewedAt);
        _log.Check(
            available > Settings.Lease / 2 || ClockError != TimeSpan.Zero,
            null,
            $"No node loses its programs because of a general outage, but {_writer} has revoked a lease "
                + $"whose node has had only {available.TotalSeconds:0.0} s to renew it."
        );
        return true;
    }

    private T Execute<T>(SimulatedNode node, Func<SqlTransaction, ValueTask<T>> body, bool isWrite)
    {
        Transactions++;
        _writer = node;
        _changes.Clear();
        _foreignEntries.Clear();
        T result = _session.InTransaction(body, isWrite);
        foreach ((string program, string text) in _changes)
            _log.Write($"{node}", text, program);
        // A node that does not own a program can write to its journal only by taking it, with a new epoch.
        foreach ((string program, long instance, long epoch, long sequence) in _foreignEntries)
        {
            _log.Check(
                Read("SELECT epoch FROM iridium_program WHERE instance = $1", instance) != epoch,
                program,
                $"Only one activation can commit, but {node} wrote entry {sequence} without owning the program."
            );
        }
        return result;
    }

    private TimeSpan Latency() => _random.Between(0.00005, MaxLatency / 2);

    private Task<T> RunAsync<T>(SimulatedNode node, Func<SqlTransaction, ValueTask<T>> body, bool isWrite)
    {
        var reply = new TaskCompletionSource<T>();
        Outage outage = GeneralOutage != Outage.None ? GeneralOutage : node.StoreOutage;
        if (outage == Outage.Refused || _random.Chance(FaultRate))
            Fail(Latency(), new IOException("the connection was refused"));
        else if (outage == Outage.Silent)
            Hang(_random.Between(5, MaxSilence.TotalSeconds));
        else if (_random.Chance(FaultRate))
            RunLate();
        else
            Send(Latency() + (isWrite ? CommitDelay : TimeSpan.Zero));
        return reply.Task;

        void Fail(TimeSpan delay, Exception error) => node.Process.Post(delay, () => reply.TrySetException(error));

        void Hang(TimeSpan timeout)
        {
            _hanging.RemoveAll(one => one.Reply.IsCompleted);
            if (isWrite)
                _hanging.Add((node, reply.Task));
            Fail(timeout, new TimeoutException());
        }

        // The node has given up, but the request is still on its way.
        void RunLate()
        {
            TimeSpan timeout = _random.Between(0.01, 5);
            Hang(timeout);
            Send(timeout + _random.Between(0.001, 5));
        }

        void Send(TimeSpan delay)
        {
            if (isWrite)
                _writes.Add((node, reply.Task));
            _timeline.Schedule(delay, Arrive);
        }

        void Arrive()
        {
            if (StalledUntil > _timeline.Now)
            {
                _timeline.Schedule(StalledUntil - _timeline.Now + Latency(), Arrive);
                return;
            }
            _writes.Remove((node, reply.Task));
            try
            {
                T result = Execute(node, body, isWrite);
                if (_random.Chance(FaultRate))
                    Fail(_random.Between(0.001, 5), new IOException("the connection was reset"));
                else
                    node.Process.Post(Latency(), () => reply.TrySetResult(result));
            }
            catch (Exception error)
            {
                _log.Check(error is not SqliteException, null, $"A statement of {node} has failed: {error.Message}");
                Fail(Latency(), error);
            }
        }
    }

    private sealed class Connection(SimulatedStore store, SimulatedNode node, int lanes)
        : SqlDatabase(StoreLocation.Parse(":memory:"), NullLogger.Instance)
    {
        public override int Lanes => lanes;

        /// <summary>As on PostgreSQL, the transactions of one account can overtake each other.</summary>
        protected override int Turns => 10;

        public override bool IsRejection(Exception? cause) => false;

        public override ValueTask DisposeAsync() => default;

        protected internal override Task<T> RunAsync<T>(Func<SqlTransaction, ValueTask<T>> body, bool isWrite) =>
            store.RunAsync(node, body, isWrite);

        protected override void ReportOversized(string report) =>
            store._log.Fail(null, $"Every transaction is bounded, but one of {node} is not. {report}");

        protected internal override Task ConfigureAsync() => Task.CompletedTask;

        protected internal override Task<bool> VacuumAsync() => Task.FromResult(false);

        protected internal override string? Advise(Exception error) => null;
    }
}
