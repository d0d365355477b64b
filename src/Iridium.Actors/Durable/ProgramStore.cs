using System.Collections.Immutable;
using System.Data.Common;
using Google.Protobuf;
using Iridium.Actors.Records;
using Microsoft.Data.Sqlite;
using Npgsql;

namespace Iridium.Actors;

/// <summary>
/// The tables beside journal and snapshots: which programs there are, what they are made of, where they live, and which
/// of them have something to do.
/// </summary>
internal sealed class ProgramStore
{
    private const string Tables = """
        CREATE TABLE IF NOT EXISTS iridium_image (hash TEXT PRIMARY KEY, bytes BLOB NOT NULL);
        CREATE TABLE IF NOT EXISTS iridium_program (
            name TEXT PRIMARY KEY, group_name TEXT NOT NULL, is_counted INTEGER NOT NULL,
            definition BLOB NOT NULL, image TEXT NOT NULL,
            since BIGINT NOT NULL, life BIGINT NOT NULL, home TEXT, place TEXT,
            due BIGINT, ended BIGINT, state INTEGER NOT NULL, code INTEGER NOT NULL, instructions BIGINT NOT NULL,
            restarts INTEGER NOT NULL DEFAULT 0);
        CREATE INDEX IF NOT EXISTS iridium_program_due ON iridium_program (due);
        CREATE INDEX IF NOT EXISTS iridium_program_ended ON iridium_program (ended) WHERE ended IS NOT NULL;
        CREATE INDEX IF NOT EXISTS iridium_program_image ON iridium_program (image);
        CREATE INDEX IF NOT EXISTS iridium_program_group ON iridium_program (group_name, is_counted);
        CREATE INDEX IF NOT EXISTS iridium_program_since ON iridium_program (since);
        CREATE TABLE IF NOT EXISTS iridium_store (one INTEGER PRIMARY KEY, id TEXT NOT NULL, holder TEXT NOT NULL, renewed BIGINT NOT NULL);
        """;

    private readonly DbDataSource _database;
    private readonly bool _isPostgres;
    private readonly string _location;
    private readonly SemaphoreSlim _writers;

    public ProgramStore(string location)
    {
        _isPostgres = IsPostgres(location);
        _location = location;
        _writers = new SemaphoreSlim(_isPostgres ? 8 : 1);
        DbProviderFactory provider = _isPostgres ? NpgsqlFactory.Instance : SqliteFactory.Instance;
        _database = provider.CreateDataSource(ConnectionString(location));
    }

    public static bool IsPostgres(string location) => location.Contains("Host=", StringComparison.OrdinalIgnoreCase);

    public static string ConnectionString(string location) => IsPostgres(location)
        // A node that stands still within a transaction would hold up the next life. What the location says is
        // stronger.
        ? $"Options=-c idle_in_transaction_session_timeout=5000;Maximum Pool Size=12;{location}"
        : new SqliteConnectionStringBuilder { DataSource = location }.ToString();

    /// <summary>Writes when its turn has come. SQLite has one writer, and each that waits there holds a thread: a
    /// thousand programs that fall asleep together would leave none for the heartbeats.</summary>
    public async Task<T> InTurn<T>(Func<Task<T>> write)
    {
        await _writers.WaitAsync().ConfigureAwait(false);
        try
        {
            return await Task.Run(write).ConfigureAwait(false);
        }
        finally
        {
            _writers.Release();
        }
    }

    /// <summary>Makes the tables, if this is the first node that comes.</summary>
    public async Task Create()
    {
        string tables = Tables + StoreConfig.Tables(_isPostgres);
        // PostgreSQL looks and makes in two steps, so nodes that come together take turns.
        await Run(_isPostgres
            ? $"SELECT pg_advisory_xact_lock(hashtext('iridium')); {tables.Replace("BLOB", "BYTEA")}"
            : $"PRAGMA journal_mode = WAL; {tables}");
    }

    /// <summary>Says that the cluster of this node has the store.</summary>
    /// <returns>The store's own id.</returns>
    /// <exception cref="StoreTakenException">Another cluster has it.</exception>
    public async Task<string> Claim(string node, IReadOnlyCollection<string> members)
    {
        // Connections that are open would go on writing, to a file that nobody finds again.
        if (!_isPostgres && !File.Exists(_location))
            throw new FileNotFoundException($"{_location} was deleted: durable programs will not outlive their nodes");
        await Run(
            "INSERT INTO iridium_store VALUES (1, @id, @node, 0) ON CONFLICT DO NOTHING",
            ("id", $"{Guid.NewGuid():N}"), ("node", node));
        StoreLease lease = (await Read(
            "SELECT id, holder, renewed FROM iridium_store",
            row => new StoreLease(
                row.GetString(0), row.GetString(1), DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(2)))))[0];
        if (!lease.IsFor(members, DateTimeOffset.UtcNow)) throw new StoreTakenException(lease.Holder);
        // If somebody was faster, it is asked again before long.
        await Run(
            "UPDATE iridium_store SET holder = @node, renewed = @now WHERE holder = @holder AND renewed = @renewed",
            ("node", node), ("now", Now), ("holder", lease.Holder),
            ("renewed", lease.Renewed.ToUnixTimeMilliseconds()));
        return lease.Id;
    }

    /// <summary>A cluster ends in order: the next one need not wait until its lease has run out.</summary>
    public Task Disclaim(string node) =>
        Run("UPDATE iridium_store SET renewed = 0 WHERE holder = @node", ("node", node));

    /// <summary>Adds a program, which then has something to do, unless there is one of this name.</summary>
    /// <returns>The program that has the name now.</returns>
    /// <param name="place">The alias of the node where it shall live; null for any.</param>
    /// <param name="mostInGroup">How many programs its group may have that have not ended.</param>
    /// <exception cref="InvalidDataException">It has them.</exception>
    public async Task<StoredProgram> Add(
        string name, Definition definition, byte[] image, string? place = null, int mostInGroup = int.MaxValue)
    {
        string group = ProgramName.GroupOf(name);
        // In its own group the host starts as many as it likes; its programs do not.
        bool isCounted = group.Length > 0 || definition.Module.Length > 0;
        if (group.Length == 0) group = "default";
        await Run(
            """
            INSERT INTO iridium_program
                (name, group_name, is_counted, definition, image, since, life, place, due, state, code, instructions)
            SELECT @name, @group, @counted, @definition, @image, @now, 0, CAST(@place AS TEXT), @now, 0, 0, 0
            WHERE @counted = 0 OR @most > (
                SELECT COUNT(*) FROM iridium_program WHERE ended IS NULL AND group_name = @group AND is_counted = 1)
            ON CONFLICT DO NOTHING
            """,
            ("name", name), ("definition", definition.ToByteArray()), ("image", HashOf(definition)), ("place", place),
            ("now", Now), ("group", group), ("counted", isCounted ? 1 : 0), ("most", mostInGroup));
        StoredProgram program = await Find(name) ?? throw new InvalidDataException(isCounted
            ? $"{group} may have {mostInGroup} programs (iridium.node.max-programs-in-group)"
            : $"{name} was removed while it was added.");
        // After the program, or the end of another one that was made of it could delete it in between.
        if (program.Definition.Image.Equals(definition.Image)
            && await Read(
                "SELECT 1 FROM iridium_image WHERE hash = @hash", _ => true, ("hash", HashOf(definition))) is [])
        {
            await Run(
                "INSERT INTO iridium_image VALUES (@hash, @bytes) ON CONFLICT DO NOTHING",
                ("hash", HashOf(definition)), ("bytes", image));
        }
        return program;
    }

    public async Task<StoredProgram?> Find(string name) => (await Read(
        "SELECT definition, life, home, place, since FROM iridium_program WHERE name = @name",
        row => new StoredProgram(
            name, Definition.Parser.ParseFrom((byte[])row[0]), row.GetInt64(1), row[2] as string, row[3] as string,
            DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(4))),
        ("name", name))).FirstOrDefault();

    /// <exception cref="InvalidDataException">It is not there.</exception>
    public async Task<byte[]> ImageOf(StoredProgram program) => (await Read(
        "SELECT bytes FROM iridium_image WHERE hash = @hash", row =>
            (byte[])row[0], ("hash", HashOf(program.Definition))))
        .FirstOrDefault() ?? throw new InvalidDataException($"The store has lost the image of {program.Name}.");

    /// <summary>A node takes a program up. From now on it is woken wherever it is, until it sleeps or ends.</summary>
    /// <returns>False if another node did so meanwhile.</returns>
    public async Task<bool> Begin(StoredProgram program, string home) => await Run(
        """
        UPDATE iridium_program SET life = life + 1, home = @home, due = @now, state = 0
        WHERE name = @name AND since = @since AND life = @life
        """,
        [.. KeyOf(program), ("home", home), ("now", Now)]) == 1;

    /// <summary>A life has failed. Another one may begin anywhere.</summary>
    public Task Release(StoredProgram program) => Run(
        "UPDATE iridium_program SET home = NULL WHERE name = @name AND since = @since AND life = @life",
        KeyOf(program));

    /// <summary>From now on the program begins its lives at the node of this alias.</summary>
    public Task Place(string name, string place) =>
        Run("UPDATE iridium_program SET place = @place WHERE name = @name", ("name", name), ("place", place));

    /// <summary>A life is over, in order. What another life has written since stays as it is.</summary>
    /// <param name="due">When the program has something to do, so that it goes on then, here or elsewhere; null: never
    /// by itself.</param>
    /// <param name="state">How it stands while it is at no node.</param>
    public Task Close(StoredProgram program, DateTimeOffset? due, ProgramState state, DurableRun run) => Run(
        """
        UPDATE iridium_program SET home = NULL, due = @due, ended = COALESCE(ended, @ended), state = @state, code = @code,
            instructions = @instructions, restarts = @restarts
        WHERE name = @name AND since = @since AND life = @life
        """,
        [
            .. KeyOf(program), ("due", due?.ToUnixTimeMilliseconds()),
            ("ended", state == ProgramState.Sleeping ? null : Now), ("state", (int)state), ("code", run.State.Code),
            ("instructions", run.Instructions), ("restarts", run.RecentRestarts.Count),
        ]);

    /// <summary>The latest programs that are at no node, and how many there are.</summary>
    /// <param name="homes">The nodes that there are.</param>
    public async Task<(List<ProgramRow> Rows, int All)> AtRest(IEnumerable<string> homes, int most)
    {
        (string, object?)[] members = [.. homes.Select((home, index) => ($"home{index}", (object?)home))];
        string isAtRest = $"""
            (home IS NULL OR home NOT IN ({string.Join(", ", members.Select(member => $"@{member.Item1}"))}))
            """;
        List<ProgramRow> rows = await Read(
            $"""
            SELECT name, definition, state, code, instructions, since, home, restarts FROM iridium_program WHERE {isAtRest}
            ORDER BY since DESC LIMIT @most
            """,
            row => new ProgramRow(
                new Pid(NodePrograms.NoNode, 0), Definition.Parser.ParseFrom((byte[])row[1]).File,
                Convert.ToInt32(row[2]) == 0
                    ? ProgramState.Stalled : (ProgramState)Convert.ToInt32(row[2]), Convert.ToInt32(row[3]),
                row.GetInt64(4), Convert.ToInt32(row[7]), TimeSpan.FromMilliseconds(Now - row.GetInt64(5)))
            {
                Name = row.GetString(0),
                Detail = row[6] is string ? "its node has gone, and another one takes it up"
                    : Convert.ToInt32(row[2]) == 0 ? "a node is about to take it up" : null,
            },
            [("most", most), .. members]);
        if (rows.Count < most) return (rows, rows.Count);
        List<int> all = await Read(
            $"SELECT COUNT(*) FROM iridium_program WHERE {isAtRest}", row => Convert.ToInt32(row[0]), members);
        return (rows, all[0]);
    }

    /// <summary>Programs that ended before this time.</summary>
    public Task<List<string>> EndedBefore(DateTimeOffset time) => Read(
        "SELECT name FROM iridium_program WHERE ended < @time LIMIT 100", row => row.GetString(0),
        ("time", time.ToUnixTimeMilliseconds()));

    /// <summary>The programs that have something to do.</summary>
    public Task<List<string>> Due() =>
        Read("SELECT name FROM iridium_program WHERE due <= @now", row => row.GetString(0), ("now", Now));

    /// <summary>Deletes what is too old, but for the first record of each life: its number refuses whatever the life
    /// before may still write.</summary>
    /// <param name="needed">The snapshot from which the program may have to go on.</param>
    /// <param name="former">The same when this was done last. What lies between was for safety, and one of both is
    /// enough for the debugger.</param>
    /// <param name="options">How much of the past is kept.</param>
    public async Task Clean(StoredProgram program, long needed, long former, StoreOptions options)
    {
        await Run(
            $"""
            DELETE FROM {StoreConfig.SnapshotTable}
            WHERE persistence_id = @id AND sequence_number > @former AND sequence_number < @needed
            """,
            ("id", program.PersistenceId), ("former", former), ("needed", needed));
        // Each with the records up to the next.
        List<(long Number, long Ticks, long Bytes)> past = await Read(
            $"""
            SELECT sequence_number, created, LENGTH(snapshot) + (
                SELECT COALESCE(SUM(LENGTH(message)), 0) FROM {StoreConfig.JournalTable} AS record
                WHERE record.persistence_id = @id AND record.sequence_number >= one.sequence_number AND record.sequence_number < (
                    SELECT MIN(sequence_number) FROM {StoreConfig.SnapshotTable} AS next
                    WHERE next.persistence_id = @id AND next.sequence_number > one.sequence_number))
            FROM {StoreConfig.SnapshotTable} AS one
            WHERE persistence_id = @id AND sequence_number < @needed ORDER BY sequence_number DESC
            """,
            row => (row.GetInt64(0), row.GetInt64(1), Convert.ToInt64(row[2])), ("id", program.PersistenceId),
            ("needed", needed));
        long bytes = 0, oldest = needed;
        foreach ((long number, long ticks, long length) in past)
        {
            bytes += length;
            if (bytes > options.HistoryBytes || DateTime.UtcNow.Ticks - ticks > options.HistoryAge.Ticks)
            {
                await DeleteBefore(program, oldest);
                return;
            }
            oldest = number;
        }
    }

    private async Task DeleteBefore(StoredProgram program, long snapshot)
    {
        (string, object?)[] older = [("id", program.PersistenceId), ("snapshot", snapshot)];
        await Run(
            $"DELETE FROM {StoreConfig.SnapshotTable} WHERE persistence_id = @id AND sequence_number < @snapshot",
            older);
        await Run(
            $"""
            DELETE FROM {StoreConfig.JournalTable}
            WHERE persistence_id = @id AND sequence_number < @snapshot AND manifest <> '{RecordSerializer.LifeManifest}'
            """,
            older);
    }

    /// <summary>What is kept of a program's past, in order: from a snapshot on, unless everything is there.</summary>
    /// <exception cref="InvalidDataException">A record is damaged.</exception>
    public async Task<ImmutableArray<StoredEvent>> EventsOf(StoredProgram program)
    {
        // In this order: what is deleted or added meanwhile leaves no gap then.
        List<StoredEvent> records = await Read(
            $"SELECT sequence_number, manifest, message FROM {StoreConfig.JournalTable} WHERE persistence_id = @id ORDER BY sequence_number",
            EventIn, ("id", program.PersistenceId));
        if (records.Find(record => record.Message is Damaged) is { Message: Damaged damaged } bad)
            throw new InvalidDataException($"record {bad.Number} is damaged: {damaged.Reason}");
        long latest = records.Count == 0 ? 0 : records[^1].Number;
        List<StoredEvent> snapshots = await Read(
            $"SELECT sequence_number, manifest, snapshot FROM {StoreConfig.SnapshotTable} WHERE persistence_id = @id ORDER BY sequence_number",
            EventIn, ("id", program.PersistenceId));
        snapshots.RemoveAll(snapshot => snapshot.Message is Damaged || snapshot.Number > latest);
        bool isWhole = records.Count == latest;
        if (!isWhole && snapshots.Count > 0) records.RemoveAll(record => record.Number <= snapshots[0].Number);
        return [.. records.Concat(snapshots).OrderBy(one => one.Number)];

        static StoredEvent EventIn(DbDataReader row) =>
            new(row.GetInt64(0), RecordSerializer.Read((byte[])row[2], row.GetString(1)));
    }

    /// <summary>Deletes a program and all that it left.</summary>
    public async Task Remove(StoredProgram program)
    {
        await Run("DELETE FROM iridium_program WHERE name = @name AND since = @since", KeyOf(program));
        await RemoveRecords(program.PersistenceId);
        await Run(
            "DELETE FROM iridium_image WHERE hash = @hash AND NOT EXISTS (SELECT 1 FROM iridium_program WHERE image = @hash)",
            ("hash", HashOf(program.Definition)));
    }

    public async Task RemoveRecords(string persistenceId)
    {
        await Run($"DELETE FROM {StoreConfig.SnapshotTable} WHERE persistence_id = @id", ("id", persistenceId));
        await Run($"DELETE FROM {StoreConfig.JournalTable} WHERE persistence_id = @id", ("id", persistenceId));
    }

    /// <summary>The name alone may be another program's by now.</summary>
    private static (string, object?)[] KeyOf(StoredProgram program) =>
        [("name", program.Name), ("since", program.Since.ToUnixTimeMilliseconds()), ("life", program.Life)];

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private static string HashOf(Definition definition) => Convert.ToHexStringLower(definition.Image.Span);

    private Task<int> Run(string sql, params (string Name, object? Value)[] parameters) => InTurn(async () =>
    {
        // Or its driver sleeps 150 ms whenever another one writes. The journal gets the same connections from the pool.
        await using DbCommand command = Command(_isPostgres ? sql : $"PRAGMA busy_timeout = 1000; {sql}", parameters);
        return await command.ExecuteNonQueryAsync();
    });

    // SQLite waits on the caller's thread, whatever its methods are called.
    private Task<List<T>> Read<T>(
        string sql, Func<DbDataReader, T> read, params (string Name, object? Value)[] parameters) =>
        Task.Run(async () =>
        {
            await using DbCommand command = Command(sql, parameters);
            await using DbDataReader rows = await command.ExecuteReaderAsync();
            var all = new List<T>();
            while (await rows.ReadAsync()) all.Add(read(rows));
            return all;
        });

    private DbCommand Command(string sql, (string Name, object? Value)[] parameters)
    {
        DbCommand command = _database.CreateCommand(sql);
        foreach ((string name, object? value) in parameters)
        {
            DbParameter parameter = command.CreateParameter();
            (parameter.ParameterName, parameter.Value) = (name, value ?? DBNull.Value);
            command.Parameters.Add(parameter);
        }
        return command;
    }
}
