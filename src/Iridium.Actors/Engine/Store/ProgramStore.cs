using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Batches;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Failures;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Recipes;
using Iridium.Actors.Features.Runs;
using Iridium.Actors.Features.Schedules;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Features.Tokens;
using Iridium.Actors.Features.Webhooks;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Store;

/// <summary>
/// The tables behind named programs, on SQLite or PostgreSQL. <see cref="StoreMigrations"/> has the schema, and
/// <see cref="CommitBatch"/> the fencing.
/// </summary>
/// <remarks>
/// All members and tables are thread-safe and never block the calling thread. Database errors are
/// <see cref="StoreUnavailableException"/>; after one, the outcome of a write is unknown. Corrupt or missing data is
/// <see cref="InvalidDataException"/>.
/// </remarks>
internal sealed class ProgramStore(SqlDatabase database, StoreOptions options, ILogger logger) : IAsyncDisposable
{
    private readonly ILogger _logger = logger;

    /// <exception cref="StoreUnavailableException">
    /// The location is invalid. The database is not contacted yet.
    /// </exception>
    public ProgramStore(StoreOptions options, ILogger logger)
        : this(
            SqlDatabase.Create(StoreLocation.Parse(options.Location), logger, options.ConfigureDataSource),
            options,
            logger
        ) { }

    public SqlDatabase Database => database;

    /// <summary>The location without credentials, for messages.</summary>
    public string Description => database.Location.ToString();

    public CommitWriter Writer { get; } = new(database, options, logger);

    public CatalogQueries Catalog { get; } = new(database);

    public NameLookups Names { get; } = new(database);

    public HistoryReader History { get; } = new(database, logger);

    public OutputTable Output { get; } = new(database);

    public ResultTable Results { get; } = new(database);

    public RunTable Runs { get; } = new(database);

    public PackedInstanceTable PackedInstances { get; } = new(database);

    public ShortRunTable ShortRuns { get; } = new(database);

    public InboxTable Inbox { get; } = new(database);

    public Notices Notices { get; } = new(database);

    public EventRouter Router { get; } = new(database);

    public EventLog Events { get; } = new(database) { Retention = options.HistoryRetention };

    public PendingCallTable PendingCalls { get; } = new(database);

    public RateLimitTable RateLimits { get; } = new(database);

    public BlobTable Blobs { get; } = new(database);

    public DeploymentTable Deployments { get; } = new(database, options);

    public DraftTable Drafts { get; } = new(database);

    public RecipeTable Recipes { get; } = new(database);

    public TenantTable Tenants { get; } = new(database);

    public TokenTable Tokens { get; } = new(database);

    public SecretTable Secrets { get; } = new(database);

    public WebhookTable Webhooks { get; } = new(database);

    public LeaseTable Leases { get; } = new(database);

    public MessageTable Messages { get; } = new(database);

    public JobTable Jobs { get; } = new(database);

    public BatchTable Batches { get; } = new(database);

    public Deletions Deletions { get; } = new(database);

    public DeletionJobs DeletionJobs { get; } = new(database);

    public PauseTable Pauses { get; } = new(database);

    public DeploymentStates States { get; } = new(database);

    public ScheduleTable Schedules => new(database, Events);

    public FailureInbox FailureInbox { get; } = new(database);

    public FailureTable Failures { get; } = new(database);

    public HealthNotices HealthNotices { get; } = new(database);

    /// <summary>The <c>MaxStoredBytes</c> of a tenant that has none of its own; null without a node.</summary>
    public long? DefaultMaxStoredBytes { get; set; }

    public HealthSweep Health => new(this, _logger);

    public StallSweep Stalls => field ??= new(this);

    public ClockCorrection ClockCorrection => new(database, _logger);

    public UsageSamples Usage { get; } = new(database);

    public Sweeper Sweeper => new(this, options);

    /// <summary>
    /// Creates or migrates the schema if necessary, and returns the store's unique id. It can be retried after a
    /// failure.
    /// </summary>
    public async Task<string> OpenAsync()
    {
        database.Storage.MaxEventIds = options.MaxEventIds;
        string id = await database.OpenAsync().ConfigureAwait(false);
        if (database.LatestDeletion.Value is null)
            await DeletionLog.ReadLatestAsync(database).ConfigureAwait(false);
        return id;
    }

    /// <inheritdoc cref="SqlDatabase.AcceptRewindAsync" path="/summary"/>
    public Task AcceptRewindAsync() => database.AcceptRewindAsync(InboxTable.WakeBlocked);

    /// <summary>Writes one commit, in one transaction with the commits of other programs that are waiting.</summary>
    /// <remarks>
    /// A commit with a snapshot also applies the history's retention, and one with output the output's. A commit with a
    /// <see cref="ProgramCommit.State"/> makes the program's watches due if it has ended.
    /// </remarks>
    public async Task<CommitOutcome> CommitAsync(ProgramCommit commit)
    {
        CommitOutcome outcome = await Writer.CommitAsync(commit).ConfigureAwait(false);
        ProgramCommit written = commit;
        if (outcome == CommitOutcome.Fenced && await MakeWayAsync(commit).ConfigureAwait(false) is { } again)
            outcome = await Writer.CommitAsync(written = again).ConfigureAwait(false);
        await FinishClosureAsync(written).ConfigureAwait(false);
        commit.HasWokenNotices = written.HasWokenNotices || written.HasStoredClosure;
        return outcome;
    }

    /// <summary>Changes the rows that a commit has left to its <see cref="Closure"/>, if there are any.</summary>
    public async Task FinishClosureAsync(ProgramCommit commit)
    {
        if (!commit.HasStoredClosure)
            return;
        (string tenant, long instance) = (commit.Program.Id.Tenant, commit.Program.Instance);
        await Deletions.FinishClosuresAsync(tenant, instance).ConfigureAwait(false);
        var failures = await database
            .QueryAsync(tenant, RunRepairs.StateOf(instance), RunRepairs.Read)
            .ConfigureAwait(false);
        commit.FailuresAfter = failures is [var state] ? state : null;
    }

    /// <remarks>It promotes a short run and finishes a commit, so the caller finds all rows of the program.</remarks>
    public async Task<ProgramRecord?> FindProgramAsync(ProgramId id, bool finishesCommit = true)
    {
        await ShortRuns.PromoteAsync(id).ConfigureAwait(false);
        ProgramRecord? found;
        do found = await database
            .FindAsync(id.Tenant, CatalogTable.ByName(id), row => CatalogTable.Read(row, id.Tenant))
            .ConfigureAwait(false);
        while (finishesCommit && await CommitPage.FinishAsync(database, found).ConfigureAwait(false));
        return found;
    }

    /// <summary>Also finds an instance that is <see cref="ProgramRecord.Packed"/>, for those who only read.</summary>
    public async Task<ProgramRecord?> FindWithPackedAsync(ProgramId id, bool finishesCommit = true) =>
        await FindProgramAsync(id, finishesCommit).ConfigureAwait(false)
        ?? await PackedInstances.FindAsync(id).ConfigureAwait(false);

    /// <summary>Returns the key that seals links. The first node that needs it makes it.</summary>
    public async Task<byte[]> GetLinkKeyAsync()
    {
        while (true)
        {
            SqlText stored = $"SELECT link_key FROM iridium_store WHERE link_key IS NOT NULL";
            if (await database.FindAsync<byte[]>(NodeTask.Settings, stored).ConfigureAwait(false) is { } key)
                return key;
            byte[] made = database.Environment.NewSecret(32);
            await database
                .ExecuteAsync(
                    NodeTask.Settings,
                    "link key",
                    $"UPDATE iridium_store SET link_key = {made} WHERE link_key IS NULL"
                )
                .ConfigureAwait(false);
        }
    }

    /// <returns>How many open failures the program had.</returns>
    public Task<long> DismissAsync(ProgramRecord program) => DismissInPagesAsync(program.Id.Tenant, async transaction =>
        {
            List<LockedProgram> locked = await CatalogTable.LockAsync(transaction, [program.Instance]);
            return locked is [var one] ? await RunRepairs.DismissPageAsync(transaction, one, changes: null) : 0;
        });

    /// <returns>How many open failures were left to the name.</returns>
    public Task<long> DismissLeftAsync(ProgramId name) =>
        DismissInPagesAsync(name.Tenant, transaction => RunRepairs.DismissLeftAsync(transaction, name));

    /// <inheritdoc cref="Redeliveries.RefuseAsync"/>
    public Task<bool> RefuseCallAsync(InboxRow call, Failed refusal) =>
        database.WriteAsync(call.Target.Tenant, "inbox", transaction =>
            Redeliveries.RefuseAsync(transaction, call, refusal, database.Environment.Time.GetUtcNow(), options)
        );

    public Task SetPreferredNodeAsync(ProgramRecord program, string? alias) =>
        database.ExecuteAsync(
            program.Id.Tenant,
            "move",
            $"UPDATE iridium_program SET preferred_node = {alias} WHERE instance = {program.Instance}"
        );

    /// <summary>
    /// Changes the row of a program that is not active, and fences any activation that may still exist.
    /// </summary>
    /// <param name="results">What to store for the program in the same commit.</param>
    /// <returns>False if the row has changed since it was read.</returns>
    public Task<bool> OverwriteAsync(ProgramRecord record, CatalogState state, params StoredResult[] results) =>
        ReplaceAsync(record, record.WithNewEpoch(database.Environment.Random) with { State = state }, results);

    /// <summary>Like <see cref="OverwriteAsync"/>, for a caller that continues with the new row's epoch.</summary>
    public async Task<bool> ReplaceAsync(ProgramRecord record, ProgramRecord next, params StoredResult[] results) =>
        await CommitAsync(
                new ProgramCommit(next, CommitKind.Activate)
                {
                    PreviousEpoch = record.Epoch,
                    PreviousFuel = record.State.Fuel,
                    State = next.State,
                    Results = results,
                    StoppedBy = AuditScope.Current.Caller,
                    WakesEvents = next.State.Status.IsFinal || record.State.Status == ProgramStatus.Faulted,
                    Failures = NewFailures(record, next),
                }
            )
            .ConfigureAwait(false) == CommitOutcome.Committed;

    public async ValueTask DisposeAsync()
    {
        await Writer.DrainAsync().ConfigureAwait(false);
        await database.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<long> DismissInPagesAsync(string tenant, Func<SqlTransaction, ValueTask<int>> dismissPage)
    {
        long total = 0;
        for ((int Count, bool IsFull) page = (0, true); page.IsFull; total += page.Count)
            page = await database
                .WriteAsync(tenant, "dismiss", async write => (await dismissPage(write), write.Size!.HasChangedPage))
                .ConfigureAwait(false);
        return total;
    }

    /// <summary>A fault is recorded without an activation, which would otherwise add it to its group.</summary>
    private static FailureOccurrence[] NewFailures(ProgramRecord before, ProgramRecord after) =>
        after.State.LastFailure is { } failure && failure != before.State.LastFailure
            ? [FailureOccurrence.Of(failure, after.Origin.Version, failure.Time)]
            : [];

    /// <summary>Removes what may have fenced a commit, and returns the one to repeat; null if it is fenced.</summary>
    private async Task<ProgramCommit?> MakeWayAsync(ProgramCommit commit)
    {
        ProgramRecord program = commit.Program;
        // A program of a deleted deployment keeps its name until its job reaches it, or the name is needed.
        if (commit.Kind == CommitKind.Create)
            return await Deletions.FreeNameAsync(program.Id).ConfigureAwait(false) ? commit : null;
        // An instance with many watchers keeps its row, which its closure needs.
        if (commit is { Packing: not null, State.Status.IsFinal: true })
            return commit with { Packing = null };
        bool hadClosure =
            commit.Kind == CommitKind.Activate
            && await Deletions.FinishClosuresAsync(program.Id.Tenant, program.Instance).ConfigureAwait(false);
        return hadClosure ? commit : null;
    }
}
