using System.Text;
using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Palladium.Host;

namespace Iridium.Actors.Features.PendingCalls;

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
    /// <summary>About what a row takes besides its arguments and its result.</summary>
    private const int RowBytes = 500;

    /// <summary>A result up to this size is stored even if the tenant is over its limit.</summary>
    private const int SmallResultBytes = 4 << 10;

    private static SqlText OfRow(HostCallRow row) =>
        $"{Owned.By(row.Instance)} AND number = {row.Number} AND id = {row.Id}";

    private static SqlText OfProgram(long instance) =>
        $"c.tenant = {Owned.TenantOf(instance)} AND c.instance = {instance}";

    private static readonly SqlText From = $"""
        FROM iridium_pending c CROSS JOIN iridium_program p CROSS JOIN iridium_origin o CROSS JOIN iridium_tenant t
        WHERE p.instance = c.instance AND o.id = p.origin AND o.deleted_by IS NULL AND t.id = c.tenant
        """;

    private static readonly SqlText Select = $"""
        SELECT c.instance, c.number, c.id, c.is_settled, c.kind, c.status, c.function, c.arguments, c.description,
            c.created_at, c.expires_at, c.call_key, c.decided_by, c.decided_at, c.message,
            t.name AS tenant, p.name AS program, p.status AS program_status, {PauseTable.OfProgram} AS pause,
            {CommitPage.AreLeft} AS has_surplus {From}
        """;

    /// <summary>Closes the rows of host calls that a program no longer waits for, within its commit.</summary>
    /// <remarks>
    /// The mark of a start stays unless the journal has the call's outcome. A retry makes a call again that its program
    /// has given up on, and only the mark then keeps the function from starting a second time.
    /// </remarks>
    public static void Settle(SqlTransaction transaction, ProgramCommit commit, StoreOptions options)
    {
        long instance = commit.Program.Instance;
        long[] numbers = [.. commit.SettledHostCalls];
        long[] answered = [.. commit.AnsweredHostCalls];
        transaction.Add(
            $"""
            DELETE FROM iridium_pending WHERE {Owned.By(instance)} AND number IN {answered}
                AND kind = 'start'
            """
        );
        transaction.Add(
            $"""
            UPDATE iridium_pending SET is_settled = TRUE, purge_at = {PurgeTime(commit.SettledAt, options)},
                result = NULL,
                status = CASE WHEN status <> 'pending' THEN status
                    WHEN expires_at <= {commit.SettledAt} THEN 'expired'
                    ELSE 'cancelled' END
            WHERE {Owned.By(instance)} AND number IN {numbers} AND is_settled = FALSE AND kind <> 'start'
            """
        );
    }

    public static RowChange DeletionOf(long instance) => new("iridium_pending", SqlText.Empty, Owned.By(instance));

    /// <summary>Adds the mark that a host call has started, unless it exists under any number.</summary>
    public static SqlStatement InsertStart(SqlTransaction transaction, HostCallRow row) =>
        transaction.Add(
            $"""
            INSERT INTO iridium_pending (instance, number, id, tenant, kind)
            SELECT p.instance, {row.Number}, {row.Id}, p.tenant, 'start'
            FROM iridium_program p
            WHERE p.instance = {row.Instance} AND NOT EXISTS (
                SELECT 1 FROM iridium_pending c {Db.Index("iridium_pending_id")}
                WHERE c.tenant = p.tenant AND c.id = {row.Id} AND c.instance = {row.Instance})
            ON CONFLICT DO NOTHING
            """
        );

    /// <summary>Returns when a row that is no longer needed at a time can be deleted.</summary>
    public static DateTimeOffset PurgeTime(DateTimeOffset time, StoreOptions options) =>
        options.EndedRetention < DateTimeOffset.MaxValue - time
            ? time + options.EndedRetention
            : DateTimeOffset.MaxValue;

    /// <summary>Commits that a host call starts.</summary>
    /// <returns>False if it has started before.</returns>
    /// <exception cref="StoreUnavailableException">The node does not own the program, or the store fails.</exception>
    public Task<bool> MarkStartedAsync(string tenant, HostCallRow row, long owner) =>
        database.WriteAsync(tenant, "pending", async transaction =>
        {
            SqlStatement owned = LockIfOwned(transaction, row, owner);
            SqlStatement insert = InsertStart(transaction, row);
            await transaction.FlushAsync();
            return owned.Count > 0 ? insert.Changes > 0 : throw NotOwned();
        });

    /// <summary>Returns whether a row exists. The mark of a start does until its call is settled.</summary>
    public Task<bool> ExistsAsync(string tenant, HostCallRow row) =>
        database.FindAsync<bool>(tenant, $"SELECT 1 FROM iridium_pending WHERE {OfRow(row)}");

    /// <summary>Returns the numbers of a program's host calls that have that mark.</summary>
    public Task<IReadOnlyList<long>> ListStartedAsync(ProgramRecord program) =>
        database.QueryAsync<long>(
            program.Id.Tenant,
            $"SELECT number FROM iridium_pending WHERE {Owned.By(program.Instance)} AND kind = 'start'"
        );

    /// <summary>Returns whether a program has an approved call that has neither ended nor a callback.</summary>
    public Task<bool> HasApprovedCallAsync(ProgramRecord program) =>
        database.FindAsync<bool>(
            program.Id.Tenant,
            $"""
            SELECT 1 FROM iridium_pending a WHERE {Owned.By(program.Instance)} AND a.is_settled = FALSE
                AND a.kind = 'approval'
                AND a.status = 'completed'
                AND NOT EXISTS (SELECT 1 FROM iridium_pending c
                    WHERE {Owned.By(program.Instance)} AND c.number = a.number
                    AND c.kind = 'callback')
            LIMIT 1
            """
        );

    /// <summary>Adds a pending call unless its row exists.</summary>
    /// <returns>The row, which may have been decided already.</returns>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    /// <exception cref="StoreUnavailableException">The node does not own the program, or the store fails.</exception>
    public async Task<StoredPendingCall> OpenAsync(string tenant, NewPendingCall call, long owner, long? maxStoredBytes)
    {
        byte[] arguments = Encoding.UTF8.GetBytes(call.Draft.Arguments.GetRawText());
        long bytes = RowBytes + arguments.Length;
        try
        {
            await database
                .Storage.RequireRoomAsync(tenant, bytes, maxStoredBytes, "The pending call", StorageNeed.Progress)
                .ConfigureAwait(false);
        }
        catch (QuotaExceededException)
        {
            // A call that is opened again after a recovery needs no room.
            if (!await ExistsAsync(tenant, call.Row).ConfigureAwait(false))
                throw;
        }
        StoredPendingCall opened = await InsertAsync(tenant, call, arguments, owner).ConfigureAwait(false);
        database.Storage[tenant].Add(bytes);
        return opened;
    }

    private Task<StoredPendingCall> InsertAsync(string tenant, NewPendingCall call, byte[] arguments, long owner) =>
        database.WriteAsync(tenant, "pending", async transaction =>
        {
            SqlStatement owned = LockIfOwned(transaction, call.Row, owner);
            transaction.Add(
                $"""
                INSERT INTO iridium_pending (instance, number, id, tenant, kind, status, created_at, expires_at,
                    purge_at, call_key, function, description, arguments)
                SELECT instance, {call.Row.Number}, {call.Row.Id}, tenant, {call.Kind}, 'pending', {call.CreatedAt},
                    {call.ExpiresAt}, {call.PurgeAt}, {call.CallKey:encoded}, {call.Draft.Function:encoded},
                    {call.Draft.Description:encoded}, {arguments}
                FROM iridium_program WHERE instance = {call.Row.Instance} ON CONFLICT DO NOTHING
                """
            );
            SqlQuery<StoredPendingCall> stored = Find(transaction, call.Row, call.CreatedAt);
            await transaction.FlushAsync();
            if (owned.Count == 0 || stored.Rows is not [var found])
                throw NotOwned();
            return found;
        });

    /// <summary>Returns the pending calls of one host call.</summary>
    public Task<IReadOnlyList<StoredPendingCall>> FindAsync(ProgramRecord program, long number, DateTimeOffset now) =>
        QueryAsync(
            program.Id.Tenant,
            $"{Select} AND {OfProgram(program.Instance)} AND c.number = {number} AND c.kind <> 'start'",
            now
        );

    public async Task<StoredPendingCall?> FindAsync(string tenant, string id, DateTimeOffset now)
    {
        SqlText query = $"{Select} AND c.tenant = {TenantTable.IdOf(tenant)} AND c.id = {id} AND c.kind <> 'start'";
        return await QueryAsync(tenant, query, now).ConfigureAwait(false) is [var found, ..] ? found : null;
    }

    /// <remarks>A call that its program has withdrawn looks pending until the surplus is written.</remarks>
    private async Task<IReadOnlyList<StoredPendingCall>> QueryAsync(string tenant, SqlText query, DateTimeOffset now)
    {
        var rows = await database
            .QueryAsync(tenant, query, row => (Call: Read(row, now), IsStale: row.Bool("has_surplus")))
            .ConfigureAwait(false);
        if (rows.FirstOrDefault(row => row.IsStale).Call is not { } stale)
            return [.. rows.Select(row => row.Call)];
        await new Deletions(database).FinishClosuresAsync(tenant, stale.Row.Instance).ConfigureAwait(false);
        return await QueryAsync(tenant, query, now).ConfigureAwait(false);
    }

    /// <returns>The result of a callback in JSON; null if the row has none.</returns>
    public Task<byte[]?> ReadResultAsync(string tenant, HostCallRow row) =>
        database.FindAsync<byte[]>(
            tenant,
            $"SELECT result FROM iridium_pending WHERE {OfRow(row)} AND result IS NOT NULL"
        );

    /// <summary>Reads one page of the calls that can be decided, the oldest first.</summary>
    public Task<IReadOnlyList<StoredPendingCall>> ListAsync(
        string tenant,
        PendingCallQuery query,
        DateTimeOffset now,
        int limit
    )
    {
        // The index of open calls would read all of the tenant's calls in order to find those of one program.
        SqlText ofTenant = $"tenant = {TenantTable.IdOf(tenant)}";
        SqlText program = $"(SELECT instance FROM iridium_program WHERE {ofTenant} AND name = {query.Program})";
        SqlText scope = SqlText.If(
            query.Program is null,
            $"c.status = 'pending' AND c.{ofTenant}",
            $"{Db.Unindexed("c.status")} = 'pending' AND c.{ofTenant} AND c.instance = {program}"
        );
        SqlText follows = $"""
            AND (c.created_at, c.id) > ((SELECT MIN(created_at) FROM iridium_pending
                WHERE {ofTenant} AND id = {query.After} AND kind <> 'start'), {query.After})
            """;
        SqlText next = $"""
            {From} AND {scope} {SqlText.If(query.After is not null, follows)} AND c.expires_at > {now}
                AND {PauseTable.OfProgram} IS NULL AND {StoredStatus.IsAlive("p")}
            ORDER BY c.created_at, c.id
            """;
        SqlText page = $"{Select} AND {Db.Page("iridium_pending", "c", next, limit)} ORDER BY c.created_at, c.id";
        return QueryAsync(tenant, page, now);
    }

    /// <summary>Ends a call whose time has passed, unless a decision has come first.</summary>
    /// <returns>The row afterward; null if it no longer exists.</returns>
    public Task<StoredPendingCall?> ExpireAsync(string tenant, HostCallRow row, DateTimeOffset now) =>
        database.WriteAsync(tenant, "pending", async transaction =>
        {
            transaction.Add(
                $"""
                UPDATE iridium_pending SET status = 'expired'
                WHERE {OfRow(row)} AND status = 'pending'
                """
            );
            SqlQuery<StoredPendingCall> stored = Find(transaction, row, now);
            await transaction.FlushAsync();
            return stored.Rows.SingleOrDefault();
        });

    /// <summary>Stores a decision, together with the due watch that tells the program about it.</summary>
    /// <returns>False if the call no longer waits for one.</returns>
    /// <exception cref="QuotaExceededException">The tenant has no room for a large result.</exception>
    public async Task<bool> DecideAsync(
        StoredPendingCall pending,
        PendingCallDecision decision,
        DateTimeOffset now,
        long? maxStoredBytes
    )
    {
        int bytes = decision.Result?.Length ?? 0;
        if (bytes > SmallResultBytes)
            await database
                .Storage.RequireRoomAsync(
                    pending.Call.Tenant,
                    bytes,
                    maxStoredBytes,
                    "The result",
                    StorageNeed.Progress
                )
                .ConfigureAwait(false);
        await new Deletions(database)
            .FinishClosuresAsync(pending.Call.Tenant, pending.Row.Instance)
            .ConfigureAwait(false);
        bool isDecided = await WriteDecisionAsync(pending, decision, now).ConfigureAwait(false);
        database.Storage[pending.Call.Tenant].Add(bytes);
        return isDecided;
    }

    private Task<bool> WriteDecisionAsync(
        StoredPendingCall pending,
        PendingCallDecision decision,
        DateTimeOffset now
    ) => database.WriteAsync(pending.Call.Tenant, "pending", async transaction =>
        {
            // A decision is kept until the program has received it, however long that takes.
            SqlText update = $"""
                UPDATE iridium_pending SET status = {decision.Status}, decided_at = {now}, purge_at = NULL,
                    decided_by = {decision.DecidedBy:encoded}, message = {decision.Message:encoded},
                    result = {decision.Result}
                WHERE {OfRow(pending.Row)} AND status = 'pending' AND expires_at > {now}
                """;
            if (await transaction.ExecuteAsync(update) == 0)
                return false;
            var program = new ProgramId(pending.Call.Tenant, pending.Call.Program);
            Notices.Put(transaction, Notice.OfDecision(program, pending.Row), isDue: true);
            return true;
        });

    /// <summary>Only the program's owner adds rows. A node that has lost the program may not know it yet.</summary>
    private static SqlQuery<long> LockIfOwned(SqlTransaction transaction, HostCallRow row, long owner) =>
        transaction.Add<long>(
            $"SELECT instance FROM iridium_program WHERE instance = {row.Instance} AND owner = {owner} {Db.Lock}"
        );

    private static StoreUnavailableException NotOwned() =>
        new("The program has been deleted, or another node has taken it over.");

    private static SqlQuery<StoredPendingCall> Find(SqlTransaction transaction, HostCallRow row, DateTimeOffset now) =>
        transaction.Add(
            $"{Select} AND {OfProgram(row.Instance)} AND c.number = {row.Number} AND c.id = {row.Id}",
            found => Read(found, now)
        );

    private static StoredPendingCall Read(SqlRow row, DateTimeOffset now)
    {
        var key = new HostCallRow(row.Long("instance"), row.Long("number"), row.Text("id"));
        bool isSettled = row.Bool("is_settled");
        bool isSuspended = row.LongOrNull("pause") is not null;
        bool hasProgramEnded = row.Named<ProgramStatus>("program_status").IsFinal;
        string tenant = row.Text("tenant");
        string program = row.Text("program");
        var kind = row.Named<PendingCallKind>("kind");
        var status = row.Named<PendingCallStatus>("status");
        var call = new PendingCall
        {
            Id = key.Id,
            Tenant = tenant,
            Program = program,
            Kind = kind,
            Function = row.Decoded("function"),
            Arguments = JsonElement.Parse(row.Bytes("arguments")),
            Description = row.Decoded("description"),
            CreatedAt = row.Time("created_at"),
            ExpiresAt = row.Time("expires_at"),
            CallId = row.DecodedOrNull("call_key") is { } callKey ? new CallId(program, callKey).ToString() : null,
            DecidedBy = row.DecodedOrNull("decided_by"),
            DecidedAt = row.TimeOrNull("decided_at"),
            Message = row.DecodedOrNull("message"),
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
