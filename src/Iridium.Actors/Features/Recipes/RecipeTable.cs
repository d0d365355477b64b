using System.Globalization;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Features.Recipes;

internal sealed record RecipeVersion(string Name, int Version)
{
    /// <summary>Reads what <see cref="ToString"/> has returned.</summary>
    public static RecipeVersion Parse(string text)
    {
        int separator = text.LastIndexOf('=');
        return new(text[..separator], int.Parse(text[(separator + 1)..], CultureInfo.InvariantCulture));
    }

    /// <summary>Reads what <see cref="Format"/> has returned.</summary>
    public static RecipeVersion[] ParseAll(string text) =>
        [.. text.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Parse)];

    /// <remarks>No name has a slash.</remarks>
    public static string Format(IEnumerable<RecipeVersion> recipes) => string.Join('/', recipes);

    public override string ToString() => $"{Name}={Version}";
}

/// <summary>A node that runs programs or soon may, and the recipes of its application.</summary>
internal sealed record NodeRecipes(string Alias, IReadOnlyList<RecipeVersion> Recipes)
{
    /// <summary>How long ago it has registered.</summary>
    public TimeSpan Age { get; init; }

    /// <returns>0 if it lacks the recipe.</returns>
    public int VersionOf(string recipe) => Recipes.FirstOrDefault(one => one.Name == recipe)?.Version ?? 0;
}

/// <summary>The latest version of a tenant's deployment of a recipe.</summary>
/// <param name="Offer">The highest version of the recipe that it has, or that it has rejected.</param>
/// <param name="HasProblem">Whether its latest update has failed.</param>
/// <param name="RetryAt">When to try that update again; null unless it has failed without a verdict.</param>
/// <param name="IsPaused">Whether it or its tenant is paused. A rollout leaves it for later.</param>
internal sealed record Installation(
    long TenantId,
    string Tenant,
    int Version,
    BlobHash Template,
    int Offer,
    bool HasProblem,
    DateTimeOffset? RetryAt,
    bool IsPaused
);

/// <summary>Which tenants have installed a recipe, and which nodes have it.</summary>
/// <remarks>
/// An installation is <i>due</i> while its offer is below the recipe's version. Each attempt raises the offer or sets a
/// time for the next, so every rollout ends. Any other new version of the deployment, such as a corrected setting,
/// starts with the offer of its own code, and is therefore tried again.
/// </remarks>
internal sealed class RecipeTable(SqlDatabase database)
{
    /// <summary>A disabled deployment is not paused: it must not start on old code when it is turned on.</summary>
    private static readonly SqlText IsPaused = $"""
        ({PauseTable.OfVersion} IS NOT NULL OR {PauseTable.IsSuspended($"d.tenant")}
            OR {DeploymentStates.Of($"d.tenant", $"d.name")} IS NOT DISTINCT FROM 'paused')
        """;

    private static readonly SqlText Select = $"""
        SELECT t.id AS tenant_id, t.name AS tenant, d.version, d.template, d.recipe_offer AS offer,
            d.recipe_problem IS NOT NULL AS has_problem, d.recipe_retry_at AS retry_at, {IsPaused} AS is_paused
        """;

    private static readonly SqlText SelectStopped = $"SELECT stopped_recipes FROM iridium_store";

    /// <summary>Keeps the offer only in a deployment's latest version. Call it after adding a version.</summary>
    public static void ForgetEarlierOffers(SqlTransaction transaction, long tenant, string name)
    {
        SqlText isDeployment = $"tenant = {tenant} AND name = {name}";
        transaction.Add(
            $"""
            UPDATE iridium_deployment SET recipe_offer = NULL, recipe_problem = NULL, recipe_retry_at = NULL
            WHERE {isDeployment} AND +recipe_offer > 0
                AND version < (SELECT MAX(version) FROM iridium_deployment WHERE {isDeployment})
            """
        );
    }

    /// <summary>Returns those of some recipes that need a rollout now.</summary>
    public async Task<RecipeVersion[]> FindDueAsync(IReadOnlyList<RecipeVersion> recipes, DateTimeOffset now)
    {
        IEnumerable<SqlText> queries = recipes.Select(
            SqlText (recipe) =>
                $"""
                    SELECT CAST({recipe.Name} AS TEXT) AS name, stopped_recipes FROM iridium_store
                    WHERE EXISTS (SELECT 1 {Due(recipe, now)})
                    """
        );
        IReadOnlyList<(string Name, string Stopped)> due = await database
            .QueryAsync(NodeTask.Polling, SqlText.Join(" UNION ALL ", queries), row =>
                (row.Text("name"), row.Text("stopped_recipes"))
            )
            .ConfigureAwait(false);
        return [.. recipes.Where(recipe => due.Any(one => one.Name == recipe.Name && !IsAmong(recipe, one.Stopped)))];
    }

    /// <summary>Returns whether an operator has cancelled the rollout of this version.</summary>
    public async Task<bool> IsStoppedAsync(RecipeVersion recipe) =>
        IsAmong(
            recipe,
            (await database.FindAsync<string>(NodeTask.Administration, SelectStopped).ConfigureAwait(false))!
        );

    /// <summary>Reads a page of the due installations that are not paused, ordered by tenant.</summary>
    public Task<IReadOnlyList<Installation>> ListDueAsync(
        RecipeVersion recipe,
        DateTimeOffset now,
        string? after,
        int limit
    ) =>
        database.QueryAsync<Installation>(
            NodeTask.Administration,
            $"{Select} {Due(recipe, now)} AND {Db.Unindexed("t.name")} > {after ?? ""} ORDER BY 2 LIMIT {limit}"
        );

    /// <summary>Reads a page of the installations that have an earlier version, ordered by tenant.</summary>
    public Task<IReadOnlyList<Installation>> ListBehindAsync(RecipeVersion recipe, string? after, int limit) =>
        database.QueryAsync<Installation>(
            NodeTask.Administration,
            $"""
            {Select} {Installed(recipe.Name)} AND (d.recipe_offer < {recipe.Version} OR d.recipe_problem IS NOT NULL)
                AND {Db.Unindexed("t.name")} > {after ?? ""} ORDER BY 2 LIMIT {limit}
            """
        );

    /// <summary>Reads the installations of some tenants. Those that have been edited or deleted are missing.</summary>
    public Task<IReadOnlyList<Installation>> ReadAsync(string recipe, long[] tenants) =>
        database.QueryAsync<Installation>(
            NodeTask.Administration,
            $"{Select} {Installed(recipe)} AND d.tenant IN {tenants} ORDER BY 2"
        );

    /// <summary>Returns any installation that has exactly this version; null if there is none.</summary>
    public Task<Installation?> FindCurrentAsync(RecipeVersion recipe) =>
        database.FindAsync<Installation>(
            NodeTask.Administration,
            $"""
            {Select} {Installed(recipe.Name)} AND d.recipe_offer = {recipe.Version} AND d.recipe_problem IS NULL LIMIT 1
            """
        );

    /// <summary>
    /// Records why an installation stays behind, unless its deployment has changed since it was read.
    /// </summary>
    /// <param name="problem">It must not quote an event or name a subject, because no erasure looks here.</param>
    /// <param name="retryAt">Null if it has rejected the version, which is then not offered again.</param>
    /// <returns>Whether it was recorded.</returns>
    public Task<bool> HoldBackAsync(
        RecipeVersion recipe,
        Installation installation,
        string problem,
        DateTimeOffset? retryAt
    )
    {
        int offer = retryAt is null ? recipe.Version : installation.Offer;
        SqlText update = $"""
            UPDATE iridium_deployment SET recipe_offer = {offer}, recipe_problem = {problem:encoded},
                recipe_retry_at = {retryAt}
            WHERE tenant = {installation.TenantId} AND name = {recipe.Name} AND version = {installation.Version}
                AND +recipe_offer = {installation.Offer}
            """;
        return database.WriteAsync(NodeTask.Administration, "deploy", async transaction =>
            await transaction.ExecuteAsync(update) == 1
        );
    }

    /// <summary>Starts the job that deploys a recipe's version, unless it is running or stopped.</summary>
    public Task StartRolloutAsync(RecipeVersion recipe, DateTimeOffset now) =>
        database.WriteAsync(NodeTask.Administration, "job", async transaction =>
        {
            transaction.Lock(AdvisoryLock.Recipes);
            if (IsAmong(recipe, (await transaction.FindAsync<string>(SelectStopped))!))
                return false;
            long due = await transaction.FindAsync<long>($"SELECT COUNT(*) {Due(recipe, now)}");
            long id = database.Environment.NewAscendingId();
            var job = JobRecord.New(id, JobAction.RollOut, JobRecord.AllTenants, recipe.Name, rate: null, due, now);
            if (due == 0 || await JobTable.JoinAsync(transaction, job, $"{recipe}") is not null)
                return false;
            JobTable.Insert(transaction, job, $"{recipe}");
            return true;
        });

    /// <summary>Cancels a rollout, and keeps any other of that version from starting.</summary>
    public Task CancelRolloutAsync(JobRecord job, DateTimeOffset now) =>
        database.WriteAsync(NodeTask.Administration, "job", async transaction =>
        {
            transaction.Lock(AdvisoryLock.Recipes);
            SqlStatement ending = JobTable.End(transaction, job, JobStatus.Cancelled, error: null, now);
            RecipeVersion[] stopped = RecipeVersion.ParseAll((await transaction.FindAsync<string>(SelectStopped))!);
            if (ending.Changes == 0)
                return false;
            string list = RecipeVersion.Format([.. stopped.Where(one => one.Name != job.Recipe.Name), job.Recipe]);
            transaction.Add($"UPDATE iridium_store SET stopped_recipes = {list}");
            return true;
        });

    /// <summary>Reads the nodes that have written their rows within a time, and have not stopped.</summary>
    /// <param name="trustsLeases">
    /// Whether a lease also counts, however overdue it is. Only lease holders revoke leases, so a node that has none
    /// would wait for ever for its own dead predecessor.
    /// </param>
    public Task<IReadOnlyList<NodeRecipes>> ListNodesAsync(TimeSpan maxAge, bool trustsLeases) =>
        database.QueryAsync(
            NodeTask.Administration,
            $"""
            SELECT alias, recipes, registered_at, {Db.Now} AS now FROM iridium_node
            WHERE NOT is_removed AND NOT has_crashed
                AND (renewed_at > {Db.NowPlus(-maxAge)} OR (NOT is_revoked AND {trustsLeases})) ORDER BY alias
            """,
            row => new NodeRecipes(row.Text("alias"), RecipeVersion.ParseAll(row.Text("recipes")))
            {
                Age = row.Time("now") - row.Time("registered_at"),
            }
        );

    private static SqlText Installed(string recipe) =>
        $"""
            FROM iridium_deployment d {Db.Index("iridium_deployment_recipe")} CROSS JOIN iridium_tenant t
            WHERE d.name = {recipe} AND d.recipe_offer IS NOT NULL AND t.id = d.tenant AND t.deleted_by IS NULL
                AND NOT t.is_importing
            """;

    private static SqlText Due(RecipeVersion recipe, DateTimeOffset now) =>
        $"""
            {Installed(recipe.Name)} AND d.recipe_offer < {recipe.Version} AND NOT {IsPaused}
                AND (d.recipe_retry_at IS NULL OR d.recipe_retry_at <= {now})
            """;

    private static bool IsAmong(RecipeVersion recipe, string list) => RecipeVersion.ParseAll(list).Contains(recipe);
}
