using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Archives;
using Iridium.Actors.Features.Tokens;
using Microsoft.Extensions.Logging.Abstractions;

namespace Iridium.Actors;

/// <summary>
/// Prepares a store's schema ahead of time, so that nodes can use a database role that cannot create tables.
/// </summary>
/// <remarks>A node that has the rights migrates the store itself when it starts.</remarks>
public static class IridiumStore
{
    /// <summary>
    /// Creates the store's tables, or migrates them to this release's version. It does nothing if they are current.
    /// </summary>
    /// <param name="location">The store, as in <see cref="StoreOptions.Location"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The migration then happens entirely or not at all.</param>
    /// <exception cref="StoreUnavailableException">
    /// The location is invalid or cannot be reached, the role lacks rights, or the store has a schema that this release
    /// cannot migrate.
    /// </exception>
    public static async Task MigrateAsync(string location, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(location);
        var database = SqlDatabase.Create(StoreLocation.Parse(location), NullLogger.Instance);
        await using (database.ConfigureAwait(false))
        {
            await database.OpenAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Creates a token with the role <see cref="IridiumRoles.Admin"/> without a node: before the first one starts, or
    /// to regain access.
    /// </summary>
    /// <param name="location">
    /// The store, as in <see cref="StoreOptions.Location"/>. It is migrated if necessary.
    /// </param>
    /// <param name="name">Who uses the token; see <see cref="IIridiumTokens.CreateAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="StoreUnavailableException">The store cannot be reached or migrated.</exception>
    public static async Task<IssuedToken> CreateAdminTokenAsync(
        string location,
        string name,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(location);
        var store = new ProgramStore(new StoreOptions { Location = location }, NullLogger.Instance);
        await using (store.ConfigureAwait(false))
        {
            return await new IridiumTokens(store, TimeProvider.System)
                .CreateAsync(name, IridiumRoles.Admin, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Reads a store's schema version and its nodes. It changes nothing, and needs no running node.</summary>
    /// <param name="location">The store, as in <see cref="StoreOptions.Location"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="StoreUnavailableException">
    /// The location is invalid or cannot be reached, or this release cannot use the schema.
    /// </exception>
    internal static async Task<StoreReport> InspectAsync(string location, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(location);
        var parsed = StoreLocation.Parse(location);
        if (parsed.Dialect == SqlDialect.Sqlite && !File.Exists(parsed.Target))
            return new StoreReport($"{parsed}", 0, []);
        var database = SqlDatabase.Create(parsed, NullLogger.Instance);
        await using (database.ConfigureAwait(false))
        {
            return await database
                .InspectAsync(async transaction =>
                {
                    int version = await StoreSchema.ReadVersionAsync(transaction, parsed);
                    return new StoreReport(
                        $"{parsed}",
                        version,
                        version < StoreSchema.Version ? [] : [.. await LeaseTable.DescribeAsync(transaction)]
                    )
                    {
                        Problem = await StoreSettings.FindProblemAsync(transaction, parsed),
                        OldestSnapshot =
                            parsed.Dialect == SqlDialect.PostgreSql
                                ? await PostgreSqlMonitor.FindOldestSnapshotAsync(transaction)
                                : null,
                    };
                })
                .WaitAsync(cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Exports from a store without a node, as <see cref="IIridiumAdmin.ExportAsync"/> does. None of the store's
    /// programs runs, so this is the way to take programs from a restored backup.
    /// </summary>
    /// <param name="location">The store, as in <see cref="StoreOptions.Location"/>.</param>
    /// <param name="tenant">The tenant to export from.</param>
    /// <param name="destination">Receives the archive as it is written.</param>
    /// <param name="options">What to export; <see langword="null"/> for the whole tenant.</param>
    /// <param name="cancellationToken">Cancels the export.</param>
    /// <exception cref="StoreUnavailableException">The store does not exist or cannot be reached.</exception>
    /// <exception cref="ProgramNotFoundException">There is no such tenant, deployment or program.</exception>
    /// <exception cref="IridiumException">A program is damaged in the store.</exception>
    public static async Task<ArchiveSummary> ExportAsync(
        string location,
        string tenant,
        Stream destination,
        ExportOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(destination);
        ProgramStore store = await OpenExistingAsync(location, cancellationToken).ConfigureAwait(false);
        await using (store.ConfigureAwait(false))
        {
            return await new Exporter(store, tenant, options ?? new ExportOptions(), destination, cancellationToken)
                .RunAsync(TimeProvider.System.GetUtcNow(), _ => Task.CompletedTask)
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Verifies a store, as <c>IridiumCluster.VerifyStoreAsync</c> does. Nodes may be running, but none is
    /// needed.
    /// </summary>
    /// <param name="location">The store, as in <see cref="StoreOptions.Location"/>.</param>
    /// <param name="options">What to check and whether to repair; <see langword="null"/> to check everything.</param>
    /// <param name="cancellationToken">Cancels the verification.</param>
    /// <exception cref="StoreUnavailableException">The store does not exist or cannot be reached.</exception>
    /// <exception cref="ProgramNotFoundException">There is no such tenant.</exception>
    internal static async Task<StoreVerification> VerifyAsync(
        string location,
        VerifyOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        ProgramStore store = await OpenExistingAsync(location, cancellationToken).ConfigureAwait(false);
        await using (store.ConfigureAwait(false))
        {
            return await new StoreVerifier(store.Database, options ?? new VerifyOptions(), cancellationToken)
                .RunAsync()
                .ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Returns whether a location names a PostgreSQL database, which nodes on several machines can share. It is not
    /// contacted.
    /// </summary>
    /// <param name="location">The store, as in <see cref="StoreOptions.Location"/>.</param>
    /// <exception cref="StoreUnavailableException">The location is invalid.</exception>
    public static bool IsPostgreSql(string location)
    {
        ArgumentNullException.ThrowIfNull(location);
        return StoreLocation.Parse(location).Dialect == SqlDialect.PostgreSql;
    }

    /// <summary>
    /// Returns the SQL that <see cref="MigrateAsync"/> would run on an empty database, for an administrator to review
    /// and run.
    /// </summary>
    /// <remarks>The script for PostgreSQL skips the versions that are already applied.</remarks>
    /// <param name="location">
    /// The store, as in <see cref="StoreOptions.Location"/>. It selects the SQL dialect, and is not contacted.
    /// </param>
    /// <exception cref="StoreUnavailableException">The location is invalid.</exception>
    public static string GetMigrationScript(string location)
    {
        ArgumentNullException.ThrowIfNull(location);
        return StoreSchema.GetScript(StoreLocation.Parse(location).Dialect);
    }

    /// <summary>Opens a store without creating one, so that a misspelled location is an error.</summary>
    private static async Task<ProgramStore> OpenExistingAsync(string location, CancellationToken cancellationToken)
    {
        StoreReport report = await InspectAsync(location, cancellationToken).ConfigureAwait(false);
        return report.SchemaVersion > 0
            ? new ProgramStore(new StoreOptions { Location = location }, NullLogger.Instance)
            : throw new StoreUnavailableException($"There is no store at {report.Description}. Check its location.");
    }
}
