using System.Globalization;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

internal sealed record RecipeVersion(string Name, int Version)
{
    /// <summary>Reads what <see cref="ToString"/> has returned.</summary>
    public static RecipeVersion Parse(string text)
    {
        int separator = text.LastIndexOf('=');
        return new(text[..separator], int.Parse(text[(separator + 1)..], CultureInfo.InvariantCulture));
    }

    public override string ToString() => $"{Name}={Version}";
}

/// <summary>A node that runs programs or soon may, and the recipes of its application.</summary>
internal sealed record NodeRecipes(string Alias, IReadOnlyList<RecipeVersion> Recipes)
{
    /// <returns>0 if it lacks the recipe.</returns>
    public int VersionOf(string recipe) => Recipes.FirstOrDefault(one => one.Name == recipe)?.Version ?? 0;
}

/// <summary>The latest version of a tenant's deployment of a recipe.</summary>
/// <param name="Offer">The highest version of the recipe that it has, or that a rollout has failed to give it.</param>
/// <param name="HasProblem">Whether that rollout has failed.</param>
/// <param name="IsPaused">
/// Whether it or its tenant is paused, or it has a canary. A rollout leaves it for later.
/// </param>
internal sealed record Installation(
    long TenantId,
    string Tenant,
    int Version,
    BlobHash Template,
    int Offer,
    bool HasProblem,
    bool IsPaused
);

/// <summary>Which tenants have installed a recipe, and which nodes have it.</summary>
/// <remarks>
/// An installation is <i>due</i> while its offer is below the recipe's version. Each attempt raises the offer, whether
/// it succeeds or fails, so every rollout ends. Any other new version of the deployment, such as a corrected setting,
/// starts with the offer of its own code, and is therefore tried again.
/// </remarks>
internal sealed class RecipeTable(SqlDatabase database)
{
    /// <summary>A disabled deployment is not paused: it must not start on old code when it is turned on.</summary>
    private static readonly SqlText IsPaused = $"""
        (d.canary_percent > 0 OR {PauseTable.OfVersion} IS NOT NULL OR {PauseTable.IsSuspended($"d.tenant")}
            OR {DeploymentStates.Of($"d.tenant", $"d.name")} IS NOT DISTINCT FROM 'paused')
        """;

    private static readonly SqlText Select = $"""
        SELECT t.id AS tenant_id, t.name AS tenant, d.version, d.template, d.recipe_offer AS offer,
            d.recipe_problem IS NOT NULL AS has_problem, {IsPaused} AS is_paused
        """;

    /// <summary>Keeps the offer only in a deployment's latest version. Call it after adding a version.</summary>
    public static void ForgetEarlierOffers(SqlTransaction transaction, long tenant, string name)
    {
        SqlText isDeployment = $"tenant = {tenant} AND name = {name}";
        transaction.Add(
            $"""
            UPDATE iridium_deployment SET recipe_offer = NULL, recipe_problem = NULL
            WHERE {isDeployment} AND +recipe_offer > 0
                AND version < (SELECT MAX(version) FROM iridium_deployment WHERE {isDeployment})
            """
        );
    }

    /// <summary>Returns those of some recipes that have a due installation which is not paused.</summary>
    public async Task<RecipeVersion[]> FindDueAsync(IReadOnlyList<RecipeVersion> recipes)
    {
        IEnumerable<SqlText> queries = recipes.Select(
            SqlText (recipe) => $"SELECT CAST({recipe.Name} AS TEXT) WHERE EXISTS (SELECT 1 {Due(recipe)})"
        );
        IReadOnlyList<string> due = await database
            .QueryAsync<string>(SqlText.Join(" UNION ALL ", queries))
            .ConfigureAwait(false);
        return [.. recipes.Where(recipe => due.Contains(recipe.Name))];
    }

    /// <summary>Reads a page of the due installations that are not paused, ordered by tenant.</summary>
    public Task<IReadOnlyList<Installation>> ListDueAsync(RecipeVersion recipe, string? after, int limit) =>
        database.QueryAsync<Installation>(
            $"{Select} {Due(recipe)} AND {Db.Unindexed("t.name")} > {after ?? ""} ORDER BY 2 LIMIT {limit}"
        );

    /// <summary>Reads a page of the installations that have an earlier version, ordered by tenant.</summary>
    public Task<IReadOnlyList<Installation>> ListBehindAsync(RecipeVersion recipe, string? after, int limit) =>
        database.QueryAsync<Installation>(
            $"""
            {Select} {Installed(recipe.Name)} AND (d.recipe_offer < {recipe.Version} OR d.recipe_problem IS NOT NULL)
                AND {Db.Unindexed("t.name")} > {after ?? ""} ORDER BY 2 LIMIT {limit}
            """
        );

    /// <summary>Reads the installations of some tenants. Those that have been edited or deleted are missing.</summary>
    public Task<IReadOnlyList<Installation>> ReadAsync(string recipe, long[] tenants) =>
        database.QueryAsync<Installation>($"{Select} {Installed(recipe)} AND d.tenant IN {tenants} ORDER BY 2");

    /// <summary>Returns any installation that has exactly this version; null if there is none.</summary>
    public Task<Installation?> FindCurrentAsync(RecipeVersion recipe) =>
        database.FindAsync<Installation>(
            $"""
            {Select} {Installed(recipe.Name)} AND d.recipe_offer = {recipe.Version} AND d.recipe_problem IS NULL LIMIT 1
            """
        );

    /// <summary>
    /// Records why an installation stays behind, unless its deployment has changed since it was read.
    /// </summary>
    /// <param name="problem">It must not quote an event or name a subject, because no erasure looks here.</param>
    /// <returns>Whether it was recorded.</returns>
    public Task<bool> HoldBackAsync(RecipeVersion recipe, Installation installation, string problem) =>
        database.WriteAsync("deploy", async transaction => await transaction.ExecuteAsync(
                $"""
                UPDATE iridium_deployment SET recipe_offer = {recipe.Version}, recipe_problem = {problem:encoded}
                WHERE tenant = {installation.TenantId} AND name = {recipe.Name} AND version = {installation.Version}
                    AND +recipe_offer < {recipe.Version}
                """
            ) == 1);

    /// <summary>Starts the job that deploys a recipe's version, unless it is running or nothing is due.</summary>
    public Task StartRolloutAsync(RecipeVersion recipe, DateTimeOffset now) =>
        database.WriteAsync("job", async transaction =>
        {
            transaction.Lock(AdvisoryLock.Recipes);
            long due = await transaction.FindAsync<long>($"SELECT COUNT(*) {Due(recipe)}");
            long id = database.Environment.NewAscendingId();
            var job = JobRecord.New(id, JobAction.RollOut, JobRecord.AllTenants, recipe.Name, rate: null, due, now);
            if (due == 0 || await JobTable.JoinAsync(transaction, job, $"{recipe}") is not null)
                return false;
            JobTable.Insert(transaction, job, $"{recipe}");
            return true;
        });

    /// <summary>
    /// Cancels a rollout. Its installations must stop being due, or the next job would start at once.
    /// </summary>
    public Task CancelRolloutAsync(JobRecord job, DateTimeOffset now) => database.WriteAsync("job", async transaction =>
        {
            transaction.Lock(AdvisoryLock.Recipes);
            SqlStatement ending = JobTable.End(transaction, job, JobStatus.Cancelled, error: null, now);
            await transaction.FlushAsync();
            if (ending.Changes == 0)
                return false;
            (string name, int version) = job.Recipe;
            string problem = $"An operator has stopped the update to version {version}.";
            transaction.Add(
                $"""
                UPDATE iridium_deployment SET recipe_offer = {version}, recipe_problem = {problem:encoded}
                WHERE name = {name} AND recipe_offer < {version}
                """
            );
            return true;
        });

    /// <summary>Reads the nodes that have written their rows within a time, and have not stopped.</summary>
    /// <param name="trustsLeases">
    /// Whether a lease also counts, however overdue it is. Only lease holders revoke leases, so a node that has none
    /// would wait for ever for its own dead predecessor.
    /// </param>
    public Task<IReadOnlyList<NodeRecipes>> ListNodesAsync(TimeSpan maxAge, bool trustsLeases) =>
        database.QueryAsync(
            $"""
            SELECT alias, recipes FROM iridium_node WHERE NOT is_removed AND NOT has_crashed
                AND (renewed_at > {Db.NowPlus(-maxAge)} OR (NOT is_revoked AND {trustsLeases})) ORDER BY alias
            """,
            row => new NodeRecipes(
                row.Text("alias"),
                [.. row.Text("recipes").Split('/', StringSplitOptions.RemoveEmptyEntries).Select(RecipeVersion.Parse)]
            )
        );

    private static SqlText Installed(string recipe) =>
        $"""
            FROM iridium_deployment d {Db.Index("iridium_deployment_recipe")} CROSS JOIN iridium_tenant t
            WHERE d.name = {recipe} AND d.recipe_offer IS NOT NULL AND t.id = d.tenant AND t.deleted_by IS NULL
                AND {ImportTable.IsPublished("d")}
            """;

    private static SqlText Due(RecipeVersion recipe) =>
        $"{Installed(recipe.Name)} AND d.recipe_offer < {recipe.Version} AND NOT {IsPaused}";
}
