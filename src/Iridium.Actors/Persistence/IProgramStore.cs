namespace Iridium.Actors.Persistence;

/// <summary>
/// The database behind named programs: catalog, journal, snapshots, results, output, deployments, tenants and leases.
/// </summary>
/// <remarks>
/// All members are thread-safe and never block the calling thread. Database errors are
/// <see cref="StoreUnavailableException"/>; after one, the outcome of a write is unknown. Corrupt or missing data is
/// <see cref="InvalidDataException"/>.
/// </remarks>
internal interface IProgramStore : IAsyncDisposable
{
    /// <summary>The location without credentials, for messages.</summary>
    string Description { get; }

    LeaseTable Leases { get; }

    JobTable Jobs { get; }

    DeletionJobs DeletionJobs { get; }

    BatchTable Batches { get; }

    SecretTable Secrets { get; }

    PendingCallTable PendingCalls { get; }

    /// <inheritdoc cref="Sql.SqlDatabase.Generation"/>
    long Generation { get; }

    /// <inheritdoc cref="Sql.SqlDatabase.HasGoneBack"/>
    bool HasGoneBack { get; }

    /// <inheritdoc cref="Sql.SqlDatabase.AcceptRewindAsync"/>
    Task AcceptRewindAsync();

    /// <summary>
    /// The database, for the operations that work on whole tables: exports, imports and verification.
    /// </summary>
    Sql.SqlDatabase Database { get; }

    /// <summary>
    /// Creates or migrates the schema if necessary, and returns the store's unique id. It can be retried after a
    /// failure.
    /// </summary>
    Task<string> OpenAsync();

    /// <summary>Writes one commit, in one transaction with the commits of other programs that are waiting.</summary>
    /// <remarks>
    /// A commit with a snapshot also applies the history's retention, and one with output the output's. A commit with a
    /// <see cref="ProgramCommit.State"/> updates the tenant's stored bytes, and makes the program's watches due if it
    /// has ended.
    /// </remarks>
    Task<CommitOutcome> CommitAsync(ProgramCommit commit);

    /// <summary>Writes the commits of several existing programs, either all or none.</summary>
    /// <returns>False if one of them was rejected, or its program was being written.</returns>
    Task<bool> TryCommitTogetherAsync(IReadOnlyList<ProgramCommit> commits);

    Task<ProgramRecord?> FindProgramAsync(ProgramId id);

    /// <summary>
    /// Reads from one snapshot which program has a name, even if its import has not been published, and which deletions
    /// a new one would come after.
    /// </summary>
    Task<NameLookup> FindNameAsync(ProgramId id);

    /// <summary>Returns those of the instances that have not been deleted.</summary>
    Task<IReadOnlyList<long>> FindInstancesAsync(long[] instances);

    /// <summary>Returns those of a tenant's programs that may have a message to another program outstanding.</summary>
    /// <param name="senders">The ids under which the programs send.</param>
    Task<IReadOnlyList<long>> FindSendingAsync(string tenant, long[] senders);

    /// <summary>
    /// Reads one page of the catalog, in the query's order. Names are compared by their UTF-8 bytes. The status filter
    /// applies to the stored status.
    /// </summary>
    Task<IReadOnlyList<ProgramRecord>> ListProgramsAsync(string tenant, ProgramQuery query, int limit);

    /// <summary>Reads one page of the rows that either of two queries with the same order finds.</summary>
    /// <remarks>Both read one snapshot, so a program that is activated or passivated meanwhile is not missed.</remarks>
    Task<IReadOnlyList<ProgramRecord>> ListUnionAsync(
        string tenant,
        ProgramQuery first,
        ProgramQuery second,
        int limit
    );

    /// <summary>
    /// Reads what recovery needs, consistently. If the latest snapshot is corrupt, the previous one is used.
    /// </summary>
    Task<StoredProgram> LoadAsync(long instance);

    /// <summary>Reads the retained history, without the damaged segments before the latest snapshot.</summary>
    /// <param name="allowsDamage">
    /// Whether to read each segment up to its first damage instead, even if the program cannot be recovered.
    /// </param>
    Task<StoredHistory> LoadHistoryAsync(long instance, bool allowsDamage = false);

    /// <summary>
    /// Reads the chunks that end after an offset, in order, until about <paramref name="maxCharacters"/> are reached.
    /// </summary>
    Task<IReadOnlyList<OutputChunk>> ReadOutputAsync(long instance, long offset, int maxCharacters);

    /// <summary>
    /// Reads the retained result of each key. It is null if there is none, or if it had expired at
    /// <paramref name="now"/>.
    /// </summary>
    /// <returns>
    /// The results of the first keys, as far as they fit into <see cref="ResultTable.MaxReadBytes"/>.
    /// </returns>
    Task<StoredResult?[]> FindResultsAsync(long instance, IReadOnlyList<string> keys, DateTimeOffset now);

    /// <summary>Returns the <see cref="ResultTable.HashOf"/> of the keys of a program's retained results.</summary>
    Task<IReadOnlyList<ulong>> HashResultKeysAsync(long instance, int limit);

    Task SetPreferredNodeAsync(long instance, string? alias);

    /// <summary>
    /// Frees a program's name, fences its activation, updates its tenant and makes its watches due, in one transaction.
    /// Its data is left for <see cref="PurgeProgramAsync"/> or <see cref="SweepAsync"/>. A durable script's deployment
    /// is deleted with it.
    /// </summary>
    /// <param name="isReplacement">Whether the program has ended, and a request needs its name.</param>
    /// <returns>The row as it was; null if it does not exist.</returns>
    Task<ProgramRecord?> DeleteProgramAsync(long instance, bool isReplacement = false);

    /// <summary>Removes the data of a deleted program, and the sources that only it used.</summary>
    /// <returns>Whether it has also deleted children of the program.</returns>
    Task<bool> PurgeProgramAsync(long instance);

    /// <summary>
    /// Stores a blob if it is new, and protects it from the sweep for a day or until its owner is deleted.
    /// </summary>
    Task<BlobHash> PutBlobAsync(ReadOnlyMemory<byte> blob, BlobOwner owner);

    /// <summary>Stores all blobs as <see cref="PutBlobAsync"/> does, or none.</summary>
    /// <exception cref="QuotaExceededException">
    /// One is new to the tenant, which would store more than it may.
    /// </exception>
    Task<BlobHash[]> PutBlobsAsync(ReadOnlyMemory<byte>[] blobs, BlobOwner owner, long? maxStoredBytes);

    /// <summary>Ends the protection of the blobs that were stored for an owner.</summary>
    Task ReleaseBlobsAsync(BlobOwner owner);

    Task<byte[]> GetBlobAsync(BlobHash hash);

    /// <summary>Adds a version if it directly follows the latest one, and creates the tenant if necessary.</summary>
    /// <returns>Whether it was added.</returns>
    Task<bool> AddDeploymentAsync(DeploymentRecord deployment);

    /// <summary>Changes the size of a canary, or with null gives its version to all keys.</summary>
    /// <returns>False if the version is no longer the latest, or cannot be limited because all keys have it.</returns>
    Task<bool> SetCanaryAsync(DeploymentRecord deployment, int? percent);

    /// <param name="version">Null for the latest.</param>
    Task<DeploymentRecord?> FindDeploymentAsync(string tenant, string name, int? version = null);

    /// <summary>Reads all versions, the oldest first.</summary>
    Task<IReadOnlyList<DeploymentRecord>> ListVersionsAsync(string tenant, string name);

    /// <summary>
    /// Returns the versions that programs which have not ended are on, in ascending order, without counting the
    /// programs.
    /// </summary>
    Task<IReadOnlyList<int>> ListUsedVersionsAsync(string tenant, string name);

    /// <summary>Counts the programs that have not ended, by version. It reads an index entry for each.</summary>
    /// <param name="rejectedVersion">The version whose rejections are counted.</param>
    Task<IReadOnlyList<VersionUsage>> CountInstancesAsync(string tenant, string name, int rejectedVersion);

    /// <summary>Reads one page of latest versions, ordered by name.</summary>
    Task<IReadOnlyList<DeploymentRecord>> ListDeploymentsAsync(string tenant, string? after, int limit);

    Task<TenantDescription?> FindTenantAsync(string tenant);

    Task<IReadOnlyList<TenantDescription>> ListTenantsAsync(string? after, int limit);

    /// <summary>Creates the tenant if necessary, and changes its settings.</summary>
    Task UpdateTenantAsync(string tenant, TenantChange change);

    /// <summary>Adds the usage of an unnamed script.</summary>
    Task AddUsageAsync(string tenant, long calls, long fuel);

    Task AddTokenAsync(TokenRecord token);

    Task<TokenRecord?> FindTokenAsync(string id);

    Task<IReadOnlyList<TokenRecord>> ListTokensAsync(string? after, int limit);

    Task RevokeTokenAsync(string id);

    /// <summary>
    /// Adds a watch unless its key exists. It is due at once if the watched program has ended or does not exist.
    /// </summary>
    /// <param name="caller">The named program that asks for it. If that has been deleted, nothing is added.</param>
    /// <exception cref="QuotaExceededException">The tenant would store more than it may.</exception>
    Task AddWatchAsync(WatchRecord watch, long? caller = null, long? maxStoredBytes = null);

    /// <summary>Returns the tenants that have due watches, and are not suspended.</summary>
    Task<IReadOnlyList<string>> ListTenantsWithDueWatchesAsync();

    /// <summary>Reads the due watches of a tenant, ordered by key. A suspended tenant has none.</summary>
    Task<IReadOnlyList<DueWatch>> ListDueWatchesAsync(string tenant, string? after, int limit);

    Task<WatchRecord?> FindWatchAsync(string key);

    /// <summary>Reads the watches that will call a program, as far as their arguments fit into a megabyte.</summary>
    Task<IReadOnlyList<WatchRecord>> ListWatchesAsync(ProgramId target, int limit);

    Task RemoveWatchAsync(string key);

    /// <summary>
    /// Reads programs whose <see cref="CatalogState.WakeAt"/> is at or before a time, ordered by that time and
    /// instance, except those of suspended tenants.
    /// </summary>
    /// <param name="tenant">Null for all.</param>
    Task<IReadOnlyList<DueProgram>> ListDueProgramsAsync(
        DateTimeOffset until,
        DueProgram? after,
        int limit,
        string? tenant = null
    );

    /// <summary>Returns the tenants that have such programs, without reading more than one program of each.</summary>
    Task<IReadOnlyList<string>> ListTenantsWithDueProgramsAsync(DateTimeOffset until);

    /// <summary>Writes to the journal as a commit does, and removes what it wrote in the same transaction.</summary>
    Task ProbeAsync(long node);

    /// <summary>Reads all programs whose rows name a node as their owner.</summary>
    Task<IReadOnlyList<(long Instance, ProgramId Id)>> ListOwnedAsync(long node);

    /// <summary>
    /// Does a bounded amount of housekeeping: purges deleted programs' data and expired results; deletes programs that
    /// ended <see cref="StoreOptions.EndedRetention"/> ago and have neither owner nor timers; applies the age limit to
    /// history and output; removes unused versions, old jobs and unreferenced blobs; and returns free space to the file
    /// system.
    /// </summary>
    /// <returns>Whether more work is waiting.</returns>
    /// <param name="storeNow">
    /// The database's time, if the programs have another. It dates the holds on blobs, so after a jump of a test's
    /// clock a deploy would otherwise lose the image that it has just stored.
    /// </param>
    Task<bool> SweepAsync(DateTimeOffset now, DateTimeOffset? storeNow = null);
}
