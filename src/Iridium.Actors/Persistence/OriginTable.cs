using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>The part of a <see cref="ProgramOrigin"/> that many programs share.</summary>
internal sealed record OriginKey(
    string Tenant,
    string Deployment,
    int Version,
    BlobHash Template,
    BlobHash Image,
    ProgramKind Kind
)
{
    public static OriginKey Of(ProgramRecord program)
    {
        ProgramOrigin origin = program.Origin;
        return new OriginKey(
            program.Id.Tenant,
            origin.Deployment,
            origin.Version,
            origin.Template,
            origin.Image,
            origin.Kind
        );
    }

    /// <inheritdoc cref="ProgramCommit.IsFromDeployment"/>
    public bool IsFromDeployment { get; init; }

    /// <summary>Whether a new program gets the origin, which a suspended deployment does not allow.</summary>
    public bool IsForCreation { get; init; }

    /// <summary>
    /// The first seven arguments of a statement that uses <see cref="OriginTable.ByKey"/>. The last is for the column
    /// <c>is_durable</c>; see <see cref="ObsoletePrograms"/>.
    /// </summary>
    public SqlValue[] ToArguments() => [Tenant, Deployment, Version, Template.Hex, Image.Hex, (long)Kind, true];
}

/// <summary>
/// Interns origins, so that a catalog row holds one small integer in their place.
/// </summary>
internal static class OriginTable
{
    /// <summary>Selects the origin <c>o</c> with the key of <see cref="OriginKey.ToArguments"/>.</summary>
    public const string ByKey = """
        FROM iridium_tenant t JOIN iridium_origin o ON o.tenant = t.id WHERE t.name = $1 AND o.deployment = $2
            AND o.version = $3 AND o.template = $4 AND o.image = $5 AND o.kind = $6 AND o.is_durable = $7
        """;

    private const string HasPrograms = "EXISTS (SELECT 1 FROM iridium_program p WHERE p.origin = iridium_origin.id)";

    /// <summary>
    /// While its version exists, the history of a program that has left an origin may need the origin's blobs.
    /// </summary>
    private const string HasVersion = """
        EXISTS (SELECT 1 FROM iridium_deployment d
            WHERE d.tenant = iridium_origin.tenant AND d.name = iridium_origin.deployment
                AND d.version = iridium_origin.version)
        """;

    /// <summary>
    /// Adds an origin if it is new and its version is deployed. One without a deployment adds its tenant.
    /// </summary>
    public static SqlStatement Intern(SqlTransaction transaction, OriginKey key)
    {
        if (key.Deployment.Length == 0)
            TenantTable.Create(transaction, key.Tenant);
        return transaction.Add(
            $$"""
            INSERT INTO iridium_origin (tenant, deployment, version, template, image, kind, is_durable)
            SELECT t.id, $2, $3, $4, $5, $6, $7 FROM iridium_tenant t
            WHERE t.name = $1 AND NOT EXISTS (SELECT 1 {{ByKey}}) AND {{IsDeployed(key)}} {share}
            ON CONFLICT DO NOTHING
            """,
            key.ToArguments()
        );
    }

    /// <summary>
    /// Returns an origin's id if its version is deployed. The origin, the version and the tenant then cannot be deleted
    /// until the transaction has ended.
    /// </summary>
    public static SqlQuery<long> Hold(SqlTransaction transaction, OriginKey key) =>
        transaction.Add(
            $$"""SELECT o.id {{ByKey}} AND {{IsDeployed(key)}} {share}""",
            row => row.Long(),
            key.ToArguments()
        );

    /// <summary>
    /// Like <see cref="Intern"/> and <see cref="Hold"/>, for an import. It needs no version, because the programs that
    /// a script has started outlive the script's deployment.
    /// </summary>
    public static SqlQuery<long> AddAndHold(SqlTransaction transaction, OriginKey key)
    {
        transaction.Add(
            """
            INSERT INTO iridium_origin (tenant, deployment, version, template, image, kind, is_durable)
            SELECT id, $2, $3, $4, $5, $6, $7 FROM iridium_tenant WHERE name = $1 ON CONFLICT DO NOTHING
            """,
            key.ToArguments()
        );
        return transaction.Add($$"""SELECT o.id {{ByKey}} {share}""", row => row.Long(), key.ToArguments());
    }

    /// <summary>Gives a program an origin that the transaction holds.</summary>
    public static void Assign(SqlTransaction transaction, OriginKey key, long instance) =>
        transaction.Add(
            $"UPDATE iridium_program SET origin = (SELECT o.id {ByKey}) WHERE instance = $8",
            [.. key.ToArguments(), instance]
        );

    /// <summary>Returns the origins that have programs.</summary>
    public static ValueTask<List<long>> ListAsync(
        SqlTransaction transaction,
        string tenant,
        string deployment,
        int? version
    ) =>
        transaction.QueryAsync(
            $"SELECT id FROM iridium_origin WHERE tenant = {TenantTable.IdByName} AND deployment = $2 AND "
                + $"version BETWEEN $3 AND $4 AND {HasPrograms}",
            row => row.Long(),
            tenant,
            deployment,
            version ?? 0,
            version ?? int.MaxValue
        );

    public static void DeleteUnused(SqlTransaction transaction, long[] origins) =>
        DeleteUnused(transaction, "id {in $1}", [origins]);

    public static void DeleteUnused(SqlTransaction transaction, long tenant, string deployment) =>
        DeleteUnused(transaction, "tenant = $1 AND deployment = $2", [tenant, deployment]);

    private static string IsDeployed(OriginKey key) =>
        $$"""
            ($2 = '' OR EXISTS (SELECT 1 FROM iridium_deployment d WHERE d.tenant = t.id AND d.name = $2
                AND d.version = $3 {{(key.IsFromDeployment ? "AND d.template = $4" : "")}}
                {{(key.IsForCreation ? "AND d.suspension IS NULL" : "")}} {share}))
            """;

    private static void DeleteUnused(SqlTransaction transaction, string condition, SqlValue[] arguments)
    {
        // The lock waits for creations in flight, and for other deletions. Only a later statement sees their effects.
        transaction.Add(
            $$"""SELECT id FROM iridium_origin WHERE {{condition}} AND NOT {{HasVersion}} ORDER BY id {exclusive}""",
            _ => true,
            arguments
        );
        BlobTable.DeleteReferences(
            transaction,
            "iridium_origin",
            $"{condition} AND NOT {HasVersion} AND NOT {HasPrograms}",
            arguments
        );
    }
}
