using System.Text;
using System.Text.Json;
using Iridium.Actors.Persistence.Sql;
using Iridium.Palladium.Host;

namespace Iridium.Actors.Persistence;

/// <summary>Identifies a row of a program's host call. One call can have an approval, a start and a callback.</summary>
internal readonly record struct HostCallRow(long Instance, long Number, string Id);

/// <param name="IsSettled">Whether the program has stopped waiting for the call. An approval is then used up.</param>
/// <param name="IsSuspended">Whether the program has been moved, and so would never get a decision.</param>
internal sealed record StoredPendingCall(HostCallRow Row, bool IsSettled, bool IsSuspended, PendingCall Call);

/// <param name="Result">For a callback that is completed, its result in JSON.</param>
internal sealed record PendingCallDecision(PendingCallStatus Status, string DecidedBy, string? Message, byte[]? Result);

/// <summary>Pending calls, and the marks of host calls that run at most once.</summary>
/// <remarks>
/// A row leaves the status <see cref="PendingCallStatus.Pending"/> once, in a conditional update. So of a decision, the
/// expiry and a cancellation, exactly one wins. The commit in which the program stops waiting settles the row.
/// </remarks>
internal sealed class PendingCallTable(SqlDatabase database)
{
    /// <summary>The kind and the status of a row that marks a start. Such a row is never shown.</summary>
    public const int Started = 2;

    /// <summary>A result up to this size is stored even if the tenant is over its limit.</summary>
    private const int SmallResultBytes = 4 << 10;

    private const string OfRow = "instance = $1 AND number = $2 AND id = $3";

    private const string Select = """
        SELECT c.instance, c.number, c.id, c.is_settled, p.suspension, p.status, t.name, p.name, c.kind, c.status,
            c.function, c.arguments, c.description, c.created_at, c.expires_at, c.call_key, c.decided_by, c.decided_at,
            c.message
        FROM iridium_pending c CROSS JOIN iridium_program p CROSS JOIN iridium_origin o CROSS JOIN iridium_tenant t
        WHERE p.instance = c.instance AND o.id = p.origin AND o.deleted_by IS NULL AND t.id = c.tenant
        """;

    /// <summary>Closes the rows of host calls that a program no longer waits for, within its commit.</summary>
    /// <remarks>
    /// The mark of a start stays unless the journal has the call's outcome. A retry makes a call again that its program
    /// has given up on, and only the mark then keeps the function from starting a second time.
    /// </remarks>
    public static void Settle(SqlTransaction transaction, ProgramCommit commit, StoreOptions options)
    {
        const string OfCalls = "instance = $1 AND number {in $2}";
        long instance = commit.Program.Instance;
        long[] numbers = [.. commit.SettledHostCalls];
        long[] answered = [.. commit.AnsweredHostCalls];
        transaction.Add($"DELETE FROM iridium_pending WHERE {OfCalls} AND kind = {Started}", instance, answered);
        transaction.Add(
            $"""
            UPDATE iridium_pending SET is_settled = 1, purge_at = $4, result = NULL,
                status = CASE WHEN status <> 0 THEN status WHEN expires_at <= $3 THEN {(int)PendingCallStatus.Expired}
                    ELSE {(int)PendingCallStatus.Cancelled} END
            WHERE {OfCalls} AND is_settled = 0 AND kind <> {Started}
            """,
            instance,
            numbers,
            commit.SettledAt,
            PurgeTime(commit.SettledAt, options)
        );
    }

    public static void DeleteAll(SqlTransaction transaction, long instance) =>
        transaction.Add("DELETE FROM iridium_pending WHERE instance = $1", instance);

    /// <summary>Adds the mark that a host call has started, unless it exists under any number.</summary>
    public static SqlStatement InsertStart(SqlTransaction transaction, HostCallRow row) =>
        transaction.Add(
            $$"""
            INSERT INTO iridium_pending (instance, number, id, tenant, kind, status)
            SELECT p.instance, $2, $3, p.tenant, {{Started}}, {{Started}} FROM iridium_program p
            WHERE p.instance = $1 AND NOT EXISTS (
                SELECT 1 FROM iridium_pending c {index iridium_pending_id}
                WHERE c.tenant = p.tenant AND c.id = $3 AND c.instance = $1)
            ON CONFLICT DO NOTHING
            """,
            row.Instance,
            row.Number,
            row.Id
        );

    /// <summary>Deletes one page of the rows whose retention has ended.</summary>
    /// <returns>Whether the page was full.</returns>
    public static async Task<bool> SweepAsync(SqlDatabase database, DateTimeOffset now, int limit)
    {
        const string Due = "FROM iridium_pending WHERE purge_at <= $1";
        if ((await database.QueryAsync($"SELECT 1 {Due} LIMIT 1", _ => true, now).ConfigureAwait(false)).Count == 0)
            return false;
        SqlStatement deletion = await database
            .DeleteAsync(transaction =>
                ValueTask.FromResult(transaction.Add($$"""DELETE {{Due}} AND {rows {{Due}} LIMIT $2}""", now, limit))
            )
            .ConfigureAwait(false);
        return deletion.Changes == limit;
    }

    /// <summary>Returns when a row that is no longer needed at a time can be deleted.</summary>
    public static DateTimeOffset PurgeTime(DateTimeOffset time, StoreOptions options) =>
        options.EndedRetention < DateTimeOffset.MaxValue - time
            ? time + options.EndedRetention
            : DateTimeOffset.MaxValue;

    /// <summary>Commits that a host call starts.</summary>
    /// <returns>False if it has started before.</returns>
    /// <exception cref="StoreUnavailableException">The node does not own the program, or the store fails.</exception>
    public Task<bool> MarkStartedAsync(HostCallRow row, long owner) =>
        database.WriteAsync("pending", async transaction =>
        {
            SqlStatement owned = LockIfOwned(transaction, row, owner);
            SqlStatement insert = InsertStart(transaction, row);
            await transaction.FlushAsync().ConfigureAwait(false);
            return owned.Count > 0 ? insert.Changes > 0 : throw NotOwned();
        });

    /// <summary>Returns whether <see cref="MarkStartedAsync"/> has marked a call that is not settled yet.</summary>
    public async Task<bool> HasStartedAsync(HostCallRow row)
    {
        IReadOnlyList<bool> marks = await database
            .QueryAsync($"SELECT 1 FROM iridium_pending WHERE {OfRow}", _ => true, row.Instance, row.Number, row.Id)
            .ConfigureAwait(false);
        return marks.Count > 0;
    }

    /// <summary>Returns the numbers of all such calls of a program.</summary>
    public Task<IReadOnlyList<long>> ListStartedAsync(long instance) =>
        database.QueryAsync(
            $"SELECT number FROM iridium_pending WHERE instance = $1 AND kind = {Started}",
            row => row.Long(),
            instance
        );

    /// <summary>Returns whether a program has an approved call that has neither ended nor a callback.</summary>
    public async Task<bool> HasApprovedCallAsync(long instance)
    {
        IReadOnlyList<bool> calls = await database
            .QueryAsync(
                $"""
                SELECT 1 FROM iridium_pending a WHERE a.instance = $1 AND a.is_settled = 0
                    AND a.kind = {(int)PendingCallKind.Approval} AND a.status = {(int)PendingCallStatus.Completed}
                    AND NOT EXISTS (SELECT 1 FROM iridium_pending c
                        WHERE c.instance = $1 AND c.number = a.number AND c.kind = {(int)PendingCallKind.Callback})
                LIMIT 1
                """,
                _ => true,
                instance
            )
            .ConfigureAwait(false);
        return calls.Count > 0;
    }

    /// <summary>Adds a pending call unless its row exists.</summary>
    /// <returns>The row, which may have been decided already.</returns>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    /// <exception cref="StoreUnavailableException">The node does not own the program, or the store fails.</exception>
    public Task<StoredPendingCall> OpenAsync(NewPendingCall call, long owner, long? maxStoredBytes) =>
        database.WriteAsync("pending", async transaction =>
        {
            SqlStatement owned = LockIfOwned(transaction, call.Row, owner);
            SqlStatement insert = transaction.Add(
                """
                INSERT INTO iridium_pending (instance, number, id, tenant, kind, status, created_at, expires_at,
                    purge_at, call_key, function, description, arguments)
                SELECT instance, $2, $3, tenant, $4, 0, $5, $6, $7, $8, $9, $10, $11
                FROM iridium_program WHERE instance = $1 ON CONFLICT DO NOTHING
                """,
                call.Row.Instance,
                call.Row.Number,
                call.Row.Id,
                (long)call.Kind,
                call.CreatedAt,
                call.ExpiresAt,
                call.PurgeAt,
                EncodeOrNull(call.CallKey),
                ColumnCodec.Encode(call.Draft.Function),
                ColumnCodec.Encode(call.Draft.Description),
                Encoding.UTF8.GetBytes(call.Draft.Arguments.GetRawText())
            );
            SqlQuery<StoredPendingCall> stored = Find(transaction, call.Row, call.CreatedAt);
            await transaction.FlushAsync().ConfigureAwait(false);
            if (owned.Count == 0 || stored.Rows is not [var found])
                throw NotOwned();
            if (insert.Changes > 0)
                await TenantTable
                    .RequireRoomAsync(transaction, found.Call.Tenant, maxStoredBytes, "The pending call")
                    .ConfigureAwait(false);
            return found;
        });

    /// <summary>Returns the pending calls of one host call.</summary>
    public Task<IReadOnlyList<StoredPendingCall>> FindAsync(long instance, long number, DateTimeOffset now) =>
        database.QueryAsync(
            $"{Select} AND c.instance = $1 AND c.number = $2 AND c.kind <> {Started}",
            row => Read(row, now),
            instance,
            number
        );

    public Task<StoredPendingCall?> FindAsync(string tenant, string id, DateTimeOffset now) =>
        database.FindAsync(
            $"{Select} AND c.tenant = {TenantTable.IdByName} AND c.id = $2 AND c.kind <> {Started}",
            row => Read(row, now),
            tenant,
            id
        );

    /// <returns>The result of a callback in JSON; null if the row has none.</returns>
    public Task<byte[]?> ReadResultAsync(HostCallRow row) =>
        database.FindAsync(
            $"SELECT result FROM iridium_pending WHERE {OfRow} AND result IS NOT NULL",
            found => found.Bytes(),
            row.Instance,
            row.Number,
            row.Id
        );

    /// <summary>Reads one page of the calls that can be decided, the oldest first.</summary>
    public Task<IReadOnlyList<StoredPendingCall>> ListAsync(
        string tenant,
        PendingCallQuery query,
        DateTimeOffset now,
        int limit
    )
    {
        // The unary plus keeps SQLite from reading all of the tenant's calls in order to find those of one program.
        string scope = query.Program is null
            ? $"c.status = 0 AND c.tenant = {TenantTable.IdByName} AND $2 = ''"
            : "+c.status = 0 AND c.instance = "
                + $"(SELECT instance FROM iridium_program WHERE tenant = {TenantTable.IdByName} AND name = $2)";
        string start = query.After is null
            ? "$3 = ''"
            : "(c.created_at, c.id) > ((SELECT MIN(created_at) FROM iridium_pending "
                + $"WHERE tenant = {TenantTable.IdByName} AND id = $3 AND kind <> {Started}), $3)";
        return database.QueryAsync(
            $"""
            {Select} AND {scope} AND {start} AND c.expires_at > $4
                AND p.suspension IS NULL AND p.status < {StoredStatus.FirstFinal}
            ORDER BY c.created_at, c.id LIMIT $5
            """,
            row => Read(row, now),
            tenant,
            query.Program ?? "",
            query.After ?? "",
            now,
            limit
        );
    }

    /// <summary>Ends a call whose time has passed, unless a decision has come first.</summary>
    /// <returns>The row afterward; null if it no longer exists.</returns>
    public Task<StoredPendingCall?> ExpireAsync(HostCallRow row, DateTimeOffset now) =>
        database.WriteAsync("pending", async transaction =>
        {
            transaction.Add(
                $"UPDATE iridium_pending SET status = {(int)PendingCallStatus.Expired} WHERE {OfRow} AND status = 0",
                row.Instance,
                row.Number,
                row.Id
            );
            SqlQuery<StoredPendingCall> stored = Find(transaction, row, now);
            await transaction.FlushAsync().ConfigureAwait(false);
            return stored.Rows.SingleOrDefault();
        });

    /// <summary>Stores a decision, together with the due watch that tells the program about it.</summary>
    /// <returns>False if the call no longer waits for one.</returns>
    /// <exception cref="QuotaExceededException">The tenant has no room for a large result.</exception>
    public Task<bool> DecideAsync(
        StoredPendingCall pending,
        PendingCallDecision decision,
        DateTimeOffset now,
        long? maxStoredBytes
    ) => database.WriteAsync("pending", async transaction =>
        {
            // A decision is kept until the program has received it, however long that takes.
            SqlStatement update = transaction.Add(
                $"""
                UPDATE iridium_pending SET status = $4, decided_at = $5, decided_by = $6, message = $7, result = $8,
                    purge_at = NULL
                WHERE {OfRow} AND status = 0 AND expires_at > $5
                """,
                pending.Row.Instance,
                pending.Row.Number,
                pending.Row.Id,
                (long)decision.Status,
                now,
                ColumnCodec.Encode(decision.DecidedBy),
                EncodeOrNull(decision.Message),
                decision.Result
            );
            await transaction.FlushAsync().ConfigureAwait(false);
            if (update.Changes == 0)
                return false;
            var program = new ProgramId(pending.Call.Tenant, pending.Call.Program);
            WatchTable.Put(transaction, WatchRecord.OfDecision(program, pending.Row), isDue: true);
            if (decision.Result?.Length > SmallResultBytes)
                await TenantTable
                    .RequireRoomAsync(transaction, program.Tenant, maxStoredBytes, "The result")
                    .ConfigureAwait(false);
            return true;
        });

    /// <summary>Only the program's owner adds rows. A node that has lost the program may not know it yet.</summary>
    private static SqlQuery<bool> LockIfOwned(SqlTransaction transaction, HostCallRow row, long owner) =>
        transaction.Add(
            "SELECT instance FROM iridium_program WHERE instance = $1 AND owner = $2 {lock}",
            _ => true,
            row.Instance,
            owner
        );

    private static StoreUnavailableException NotOwned() =>
        new("The program has been deleted, or another node has taken it over.");

    private static SqlQuery<StoredPendingCall> Find(SqlTransaction transaction, HostCallRow row, DateTimeOffset now) =>
        transaction.Add(
            $"{Select} AND c.instance = $1 AND c.number = $2 AND c.id = $3",
            found => Read(found, now),
            row.Instance,
            row.Number,
            row.Id
        );

    private static byte[]? EncodeOrNull(string? text) => text is null ? null : ColumnCodec.Encode(text);

    private static string? DecodeOrNull(byte[]? bytes) => bytes is null ? null : ColumnCodec.DecodeText(bytes);

    private static StoredPendingCall Read(SqlRow row, DateTimeOffset now)
    {
        var key = new HostCallRow(row.Long(), row.Long(), row.Text());
        bool isSettled = row.Bool();
        bool isSuspended = row.LongOrNull() is not null;
        bool hasProgramEnded = ((ProgramStatus)row.Int()).IsFinal;
        string tenant = row.Text();
        string program = row.Text();
        var kind = (PendingCallKind)row.Int();
        var status = (PendingCallStatus)row.Int();
        var call = new PendingCall
        {
            Id = key.Id,
            Tenant = tenant,
            Program = program,
            Kind = kind,
            Function = ColumnCodec.DecodeText(row.Bytes()),
            Arguments = JsonElement.Parse(row.Bytes()),
            Description = ColumnCodec.DecodeText(row.Bytes()),
            CreatedAt = row.Time(),
            ExpiresAt = row.Time(),
            CallId = DecodeOrNull(row.BytesOrNull()) is { } callKey ? new CallId(program, callKey).ToString() : null,
            DecidedBy = DecodeOrNull(row.BytesOrNull()),
            DecidedAt = row.TimeOrNull(),
            Message = DecodeOrNull(row.BytesOrNull()),
        };
        // A program that is lost or cannot run does not update its rows.
        if (status == PendingCallStatus.Pending && hasProgramEnded)
            status = PendingCallStatus.Cancelled;
        else if (status == PendingCallStatus.Pending && call.ExpiresAt <= now)
            status = PendingCallStatus.Expired;
        return new StoredPendingCall(key, isSettled, isSuspended, call with { Status = status });
    }
}

/// <param name="CallKey">The call to the program that has made the host call; null if there is none.</param>
/// <param name="PurgeAt">When the row is deleted if the program never settles it.</param>
internal sealed record NewPendingCall(
    HostCallRow Row,
    PendingCallKind Kind,
    PendingCallDraft Draft,
    string? CallKey,
    DateTimeOffset CreatedAt,
    DateTimeOffset PurgeAt
)
{
    public DateTimeOffset ExpiresAt => CreatedAt + Draft.Timeout;
}
