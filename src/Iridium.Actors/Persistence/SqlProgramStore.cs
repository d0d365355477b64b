using Iridium.Actors.Persistence.Sql;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// The store on SQLite or PostgreSQL. <see cref="StoreMigrations"/> has the schema, and <see cref="CommitBatch"/> the
/// fencing.
/// </summary>
internal sealed class SqlProgramStore : IProgramStore
{
    private readonly SqlDatabase _database;
    private readonly CommitWriter _writer;
    private readonly NameLookups _names;
    private readonly HistoryReader _history;
    private readonly Sweeper _sweeper;
    private readonly StoreOptions _options;
    private readonly ILogger _logger;

    /// <exception cref="StoreUnavailableException">
    /// The location is invalid. The database is not contacted yet.
    /// </exception>
    public SqlProgramStore(StoreOptions options, ILogger logger)
        : this(SqlDatabase.Create(StoreLocation.Parse(options.Location), logger), options, logger) { }

    public SqlProgramStore(SqlDatabase database, StoreOptions options, ILogger logger)
    {
        _database = database;
        _writer = new CommitWriter(database, options, logger);
        _names = new NameLookups(database);
        _history = new HistoryReader(database, logger);
        _options = options;
        _logger = logger;
        _sweeper = new Sweeper(database, options);
        Leases = new LeaseTable(database);
        Jobs = new JobTable(database);
        DeletionJobs = new DeletionJobs(database);
        Batches = new BatchTable(database);
        Secrets = new SecretTable(database);
        PendingCalls = new PendingCallTable(database);
    }

    public string Description => _database.Location.ToString();

    public LeaseTable Leases { get; }

    public JobTable Jobs { get; }

    public DeletionJobs DeletionJobs { get; }

    public BatchTable Batches { get; }

    public SecretTable Secrets { get; }

    public PendingCallTable PendingCalls { get; }

    public long Generation => _database.Generation;

    public bool HasGoneBack => _database.HasGoneBack;

    public Task AcceptRewindAsync() => _database.AcceptRewindAsync();

    public SqlDatabase Database => _database;

    public async Task<string> OpenAsync()
    {
        string id = await _database.OpenAsync().ConfigureAwait(false);
        await ObsoletePrograms.DeleteAsync(_database, _logger).ConfigureAwait(false);
        if (_database.LatestDeletion.Value is null)
            await DeletionLog.ReadLatestAsync(_database).ConfigureAwait(false);
        return id;
    }

    public Task<CommitOutcome> CommitAsync(ProgramCommit commit) =>
        commit.Kind == CommitKind.Create ? CreateAsync(commit) : _writer.CommitAsync(commit);

    public Task<bool> TryCommitTogetherAsync(IReadOnlyList<ProgramCommit> commits) =>
        _writer.TryCommitTogetherAsync(commits);

    public async Task<ProgramRecord?> FindProgramAsync(ProgramId id) =>
        (
            await _database
                .ReadAsync(transaction => ValueTask.FromResult(CatalogTable.Find(transaction, id)))
                .ConfigureAwait(false)
        ).Rows.SingleOrDefault(program => !program.IsStaged);

    public Task<NameLookup> FindNameAsync(ProgramId id) => _names.FindAsync(id);

    public Task<IReadOnlyList<long>> FindInstancesAsync(long[] instances) =>
        CatalogQueries.FindInstancesAsync(_database, instances);

    public Task<IReadOnlyList<long>> FindSendingAsync(string tenant, long[] senders) =>
        CatalogQueries.FindSendingAsync(_database, tenant, senders);

    public Task<IReadOnlyList<ProgramRecord>> ListProgramsAsync(string tenant, ProgramQuery query, int limit) =>
        _database.ReadAsync(transaction => CatalogQueries.ListAsync(transaction, tenant, query, limit));

    public Task<IReadOnlyList<ProgramRecord>> ListUnionAsync(
        string tenant,
        ProgramQuery first,
        ProgramQuery second,
        int limit
    ) => _database.ReadAsync(transaction => CatalogQueries.ListUnionAsync(transaction, tenant, first, second, limit));

    public Task<StoredProgram> LoadAsync(long instance) => _history.LoadAsync(instance);

    public Task<StoredHistory> LoadHistoryAsync(long instance, bool allowsDamage = false) =>
        _history.LoadAllAsync(instance, allowsDamage);

    public Task<IReadOnlyList<OutputChunk>> ReadOutputAsync(long instance, long offset, int maxCharacters) =>
        OutputTable.ReadAsync(_database, instance, offset, maxCharacters);

    public Task<StoredResult?[]> FindResultsAsync(long instance, IReadOnlyList<string> keys, DateTimeOffset now) =>
        ResultTable.FindAsync(_database, instance, keys, now);

    public Task<IReadOnlyList<ulong>> HashResultKeysAsync(long instance, int limit) =>
        ResultTable.HashKeysAsync(_database, instance, limit);

    public Task SetPreferredNodeAsync(long instance, string? alias) =>
        _database.ExecuteAsync(
            "move",
            "UPDATE iridium_program SET preferred_node = $2 WHERE instance = $1",
            instance,
            alias
        );

    public Task<ProgramRecord?> DeleteProgramAsync(long instance, bool isReplacement = false) =>
        Deletions.DeleteProgramAsync(_database, instance, isReplacement);

    public Task<bool> PurgeProgramAsync(long instance) => Deletions.PurgeProgramAsync(_database, instance);

    public async Task<BlobHash> PutBlobAsync(ReadOnlyMemory<byte> blob, BlobOwner owner) =>
        (await PutBlobsAsync([blob], owner, maxStoredBytes: null).ConfigureAwait(false))[0];

    public Task<BlobHash[]> PutBlobsAsync(ReadOnlyMemory<byte>[] blobs, BlobOwner owner, long? maxStoredBytes) =>
        BlobTable.PutAsync(_database, blobs, owner, maxStoredBytes);

    public Task ReleaseBlobsAsync(BlobOwner owner) => BlobTable.ReleaseAsync(_database, owner);

    public Task<byte[]> GetBlobAsync(BlobHash hash) => BlobTable.GetAsync(_database, hash);

    public Task<bool> AddDeploymentAsync(DeploymentRecord deployment) =>
        DeploymentTable.AddAsync(_database, deployment, _options.KeptVersions);

    public Task<bool> SetCanaryAsync(DeploymentRecord deployment, int? percent) =>
        DeploymentTable.SetCanaryAsync(_database, deployment, percent);

    public Task<DeploymentRecord?> FindDeploymentAsync(string tenant, string name, int? version = null) =>
        DeploymentTable.FindAsync(_database, tenant, name, version);

    public Task<IReadOnlyList<DeploymentRecord>> ListVersionsAsync(string tenant, string name) =>
        DeploymentTable.ListVersionsAsync(_database, tenant, name);

    public Task<IReadOnlyList<int>> ListUsedVersionsAsync(string tenant, string name) =>
        DeploymentTable.ListUsedVersionsAsync(_database, tenant, name);

    public Task<IReadOnlyList<VersionUsage>> CountInstancesAsync(string tenant, string name, int rejectedVersion) =>
        DeploymentTable.CountInstancesAsync(_database, tenant, name, rejectedVersion);

    public Task<IReadOnlyList<DeploymentRecord>> ListDeploymentsAsync(string tenant, string? after, int limit) =>
        DeploymentTable.ListAsync(_database, tenant, after, limit);

    public Task<TenantDescription?> FindTenantAsync(string tenant) => TenantTable.FindAsync(_database, tenant);

    public Task<IReadOnlyList<TenantDescription>> ListTenantsAsync(string? after, int limit) =>
        TenantTable.ListAsync(_database, after, limit);

    public Task UpdateTenantAsync(string tenant, TenantChange change) =>
        TenantTable.UpdateAsync(_database, tenant, change);

    public Task AddUsageAsync(string tenant, long calls, long fuel) =>
        TenantTable.AddUsageAsync(_database, tenant, calls, fuel);

    public Task AddTokenAsync(TokenRecord token) => TokenTable.AddAsync(_database, token);

    public Task<TokenRecord?> FindTokenAsync(string id) => TokenTable.FindAsync(_database, id);

    public Task<IReadOnlyList<TokenRecord>> ListTokensAsync(string? after, int limit) =>
        TokenTable.ListAsync(_database, after, limit);

    public Task RevokeTokenAsync(string id) => TokenTable.RevokeAsync(_database, id);

    public Task AddWatchAsync(WatchRecord watch, long? caller = null, long? maxStoredBytes = null) =>
        WatchTable.AddAsync(_database, watch, caller, maxStoredBytes);

    public Task<IReadOnlyList<string>> ListTenantsWithDueWatchesAsync() => WatchTable.ListDueTenantsAsync(_database);

    public Task<IReadOnlyList<DueWatch>> ListDueWatchesAsync(string tenant, string? after, int limit) =>
        WatchTable.ListDueAsync(_database, tenant, after, limit);

    public Task<WatchRecord?> FindWatchAsync(string key) => WatchTable.FindAsync(_database, key);

    public Task<IReadOnlyList<WatchRecord>> ListWatchesAsync(ProgramId target, int limit) =>
        WatchTable.ListAsync(_database, target, limit);

    public Task RemoveWatchAsync(string key) => WatchTable.RemoveAsync(_database, key);

    public Task<IReadOnlyList<DueProgram>> ListDueProgramsAsync(
        DateTimeOffset until,
        DueProgram? after,
        int limit,
        string? tenant = null
    ) => CatalogQueries.ListDueAsync(_database, until, after, limit, tenant);

    public Task<IReadOnlyList<string>> ListTenantsWithDueProgramsAsync(DateTimeOffset until) =>
        CatalogQueries.ListDueTenantsAsync(_database, until);

    public Task ProbeAsync(long node) => Leases.ProbeAsync(node);

    public Task<IReadOnlyList<(long Instance, ProgramId Id)>> ListOwnedAsync(long node) => Leases.ListOwnedAsync(node);

    public Task<bool> SweepAsync(DateTimeOffset now, DateTimeOffset? storeNow = null) =>
        _sweeper.SweepAsync(now, storeNow);

    public async ValueTask DisposeAsync()
    {
        await _writer.DrainAsync().ConfigureAwait(false);
        await _database.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// A program of a deleted deployment keeps its name until its job reaches it, or the name is needed.
    /// </summary>
    private async Task<CommitOutcome> CreateAsync(ProgramCommit commit)
    {
        CommitOutcome outcome = await _writer.CommitAsync(commit).ConfigureAwait(false);
        if (outcome != CommitOutcome.Fenced)
            return outcome;
        bool isFreed = await Deletions.FreeNameAsync(_database, commit.Program.Id).ConfigureAwait(false);
        return isFreed ? await _writer.CommitAsync(commit).ConfigureAwait(false) : outcome;
    }
}
