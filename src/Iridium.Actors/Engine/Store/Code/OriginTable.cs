using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Pauses;

namespace Iridium.Actors.Engine.Store;

/// <summary>The part of a <see cref="ProgramOrigin"/> that many programs share.</summary>
internal sealed record OriginKey(string Tenant, ProgramOrigin Origin)
{
    public string Deployment => Origin.Deployment;

    public int Version => Origin.Version;

    public static OriginKey Of(ProgramRecord program) =>
        new(program.Id.Tenant, program.Origin with { CreatedAt = default });

    /// <inheritdoc cref="ProgramCommit.IsFromDeployment"/>
    public bool IsFromDeployment { get; init; }

    /// <summary>Whether a new program gets the origin, which a suspended deployment does not allow.</summary>
    public bool IsForCreation { get; init; }
}

/// <summary>
/// Interns origins, so that a catalog row holds one small integer in their place.
/// </summary>
internal static class OriginTable
{
    /// <summary>Selects the origin <c>o</c> that has a key.</summary>
    public static SqlText ByKey(OriginKey key) =>
        $"""
            FROM iridium_tenant t JOIN iridium_origin o ON o.tenant = t.id
            WHERE t.name = {key.Tenant} AND o.deployment = {key.Deployment} AND o.version = {key.Version}
                AND o.template = {key.Origin.Template.Hex} AND o.image = {key.Origin.Image.Hex}
                AND o.kind = {key.Origin.Kind}
            """;

    /// <summary>The condition that the version <c>d</c> is its deployment's latest.</summary>
    public static readonly SqlText IsLatest =
        $"d.version = (SELECT MAX(v.version) FROM iridium_deployment v WHERE v.tenant = d.tenant AND v.name = d.name)";

    public static SqlText Latest(SqlText tenant) => $"FROM iridium_deployment d WHERE tenant = {tenant} AND {IsLatest}";

    public static readonly SqlText HasPrograms =
        $"EXISTS (SELECT 1 FROM iridium_program p WHERE p.origin = iridium_origin.id)";

    /// <summary>
    /// While its version exists, the history of a program that has left an origin may need the origin's blobs.
    /// </summary>
    private static readonly SqlText HasVersion = $"""
        ((SELECT 1 FROM iridium_deployment d
            WHERE d.tenant = iridium_origin.tenant AND d.name = iridium_origin.deployment
                AND d.version = iridium_origin.version) IS NOT NULL)
        """;

    /// <summary>
    /// Adds an origin if it is new and its version is deployed. One without a deployment adds its tenant.
    /// </summary>
    public static SqlStatement Intern(SqlTransaction transaction, OriginKey key)
    {
        if (key.Deployment.Length == 0)
            TenantTable.Create(transaction, key.Tenant);
        return transaction.Add(
            $"""
            {Insert(key)} AND NOT EXISTS (SELECT 1 {ByKey(key)}) AND {IsDeployed(key)} {Db.Share} ON CONFLICT DO NOTHING
            """
        );
    }

    /// <summary>
    /// Returns an origin's id if its version is deployed. The origin, the version and the tenant then cannot be deleted
    /// until the transaction has ended.
    /// </summary>
    public static SqlQuery<long> Hold(SqlTransaction transaction, OriginKey key) => transaction.Add<long>(Holding(key));

    /// <summary>Returns the query of <see cref="Hold"/>.</summary>
    public static SqlText Holding(OriginKey key) => $"SELECT o.id {ByKey(key)} AND {IsDeployed(key)} {Db.Share}";

    /// <summary>
    /// Like <see cref="Intern"/> and <see cref="Hold"/>, for an import. It needs no version, because the programs that
    /// a script has started outlive the script's deployment.
    /// </summary>
    public static SqlQuery<long> AddAndHold(SqlTransaction transaction, OriginKey key)
    {
        transaction.Add($"{Insert(key)} ON CONFLICT DO NOTHING");
        return transaction.Add<long>($"SELECT o.id {ByKey(key)} {Db.Share}");
    }

    /// <summary>Gives a program an origin that the transaction holds.</summary>
    public static void Assign(SqlTransaction transaction, OriginKey key, long instance) =>
        transaction.Add($"UPDATE iridium_program SET origin = (SELECT o.id {ByKey(key)}) WHERE instance = {instance}");

    /// <summary>Returns a query for the origins that have programs.</summary>
    public static SqlText Used(string tenant, string deployment, int? version) =>
        $"""
            SELECT id FROM iridium_origin WHERE tenant = {TenantTable.IdOf(tenant)} AND deployment = {deployment}
                AND version BETWEEN {version ?? 0} AND {version ?? int.MaxValue} AND {HasPrograms}
            """;

    public static void DeleteUnused(SqlTransaction transaction, long[] origins) =>
        DeleteUnused(transaction, $"id IN {origins}");

    private static SqlText Insert(OriginKey key) =>
        $"""
            INSERT INTO iridium_origin (tenant, deployment, version, template, image, kind)
            SELECT t.id, {key.Deployment}, {key.Version}, {key.Origin.Template.Hex}, {key.Origin.Image.Hex},
                {key.Origin.Kind}
            FROM iridium_tenant t WHERE t.name = {key.Tenant}
            """;

    private static SqlText IsDeployed(OriginKey key) =>
        $"""
            ({key.Deployment} = '' OR EXISTS (
                SELECT 1 FROM iridium_deployment d
                WHERE d.tenant = t.id AND d.name = {key.Deployment} AND d.version = {key.Version}
                {SqlText.If(key.IsFromDeployment, $"AND d.template = {key.Origin.Template.Hex}")}
                {SqlText.If(key.IsForCreation, $"AND {PauseTable.OfVersion} IS NULL")} {Db.Share}))
            """;

    public static void DeleteUnused(SqlTransaction transaction, SqlText condition)
    {
        // The lock waits for creations in flight, and for other deletions. Only a later statement sees their effects.
        transaction.Add<long>(
            $"SELECT id FROM iridium_origin WHERE {condition} AND NOT {HasVersion} ORDER BY id {Db.Exclusive}"
        );
        BlobTable.DeleteReferences(
            transaction,
            "iridium_origin",
            $"{condition} AND NOT {HasVersion} AND NOT {HasPrograms}"
        );
    }
}
