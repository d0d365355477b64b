using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>The part of a <see cref="ProgramOrigin"/> that many programs share.</summary>
internal sealed record OriginKey(
    string Tenant,
    string Deployment,
    int Version,
    BlobHash Template,
    BlobHash Image,
    ProgramKind Kind,
    bool IsDurable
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
            origin.Kind,
            origin.IsDurable
        );
    }
}

/// <summary>
/// Interns origins, so that a catalog row holds one small integer in their place. Callers hold the tenant's lock.
/// </summary>
internal static class OriginTable
{
    private const string HasPrograms = "EXISTS (SELECT 1 FROM iridium_program p WHERE p.origin = iridium_origin.id)";

    /// <summary>
    /// While its version exists, the history of a program that has left an origin may need the origin's blobs.
    /// </summary>
    private const string Unused = $"""
        NOT {HasPrograms} AND NOT EXISTS (SELECT 1 FROM iridium_deployment d
            WHERE d.tenant = iridium_origin.tenant AND d.name = iridium_origin.deployment
                AND d.version = iridium_origin.version)
        """;

    /// <summary>Returns one row: the origin's id if it is interned, and whether its version is deployed.</summary>
    public static SqlQuery<(long? Id, bool IsDeployed)> Find(SqlTransaction transaction, OriginKey key) =>
        transaction.Add(
            $"""
            SELECT (SELECT id FROM iridium_origin WHERE tenant = {TenantTable.IdByName} AND deployment = $2
                AND version = $3
                    AND template = $4 AND image = $5 AND kind = $6 AND is_durable = $7),
                (SELECT version FROM iridium_deployment WHERE tenant = {TenantTable.IdByName} AND name = $2
                AND version = $3)
            """,
            row => (row.LongOrNull(), row.LongOrNull() is not null),
            key.Tenant,
            key.Deployment,
            key.Version,
            key.Template.Hex,
            key.Image.Hex,
            (long)key.Kind,
            key.IsDurable
        );

    public static async ValueTask<long> AddAsync(SqlTransaction transaction, long tenant, OriginKey key) =>
        (
            await transaction
                .QueryAsync(
                    """
                    INSERT INTO iridium_origin (tenant, deployment, version, template, image, kind, is_durable)
                        VALUES ($1, $2, $3, $4, $5, $6, $7)
                    ON CONFLICT (tenant, deployment, version, template, image, kind, is_durable) DO UPDATE SET kind = $6
                        RETURNING id
                    """,
                    row => row.Long(),
                    tenant,
                    key.Deployment,
                    key.Version,
                    key.Template.Hex,
                    key.Image.Hex,
                    (long)key.Kind,
                    key.IsDurable
                )
                .ConfigureAwait(false)
        )[0];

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
        BlobTable.DeleteReferences(transaction, "iridium_origin", $$"""id {in $1} AND {{Unused}}""", origins);

    public static void DeleteUnused(SqlTransaction transaction, long tenant, string deployment) =>
        BlobTable.DeleteReferences(
            transaction,
            "iridium_origin",
            $"tenant = $1 AND deployment = $2 AND {Unused}",
            tenant,
            deployment
        );
}
