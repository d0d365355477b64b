using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Webhooks;

namespace Iridium.Actors.Features.Secrets;

/// <summary>Tenants' encrypted secrets.</summary>
/// <remarks>
/// Setting a secret and changing the isolation both lock the tenant's row, so a tenant that is set to a shared worker
/// never has a secret.
/// </remarks>
internal sealed class SecretTable(SqlDatabase database)
{
    /// <summary>Bounds the rows that one tenant adds to a list of secrets and to a key rotation.</summary>
    public const int MaxSecrets = 1000;

    /// <summary>Each response of a host is searched for all of its secrets.</summary>
    private const int MaxSecretsOfHost = 100;

    /// <summary>The secrets that one transaction reads or rotates. Each can take tens of kilobytes.</summary>
    public const int PageSize = 128;

    /// <summary>Matches a host, whose name is in lower case, on any port.</summary>
    private static SqlText IsOfHost(string host) =>
        $"substr(lower(s.host) || ':', 1, length({host}) + 1) = {host + ":"}";

    private static readonly SqlText Select = $"""
        SELECT t.name AS tenant, s.name, s.host, s.placement, s.updated_at, s.key_id, s.ciphertext
        FROM iridium_secret s JOIN iridium_tenant t ON t.id = s.tenant
        """;

    /// <summary>Returns the error for a tenant whose worker is shared.</summary>
    public static SecretRejectedException SharedWorker(string tenant) =>
        new(
            $"Tenant {tenant} runs in a shared worker, where another tenant could make requests in its name, so it "
                + $"cannot have secrets. An operator can run `iridium tenants set {tenant} --isolation dedicated`."
        );

    /// <summary>Fails a transaction that has locked a tenant in order to share its worker, if it has secrets.</summary>
    public static async ValueTask RequireNoneAsync(SqlTransaction transaction, long tenant)
    {
        long count = await CountAsync(transaction, tenant);
        if (count > 0)
            throw new SecretRejectedException(
                $"The tenant has {count:N0} secret(s), and a tenant in a shared worker cannot have any. Its isolation "
                    + "is unchanged. Delete them first with `iridium secrets delete`."
            );
    }

    public static SqlText Insert(long tenant, StoredSecret secret, long? import = null) =>
        $"""
            INSERT INTO iridium_secret (tenant, name, host, placement, updated_at, key_id, ciphertext, import_id)
            VALUES ({tenant}, {secret.Name}, {secret.Host}, {secret.Use}, {secret.UpdatedAt}, {secret.KeyId},
                {secret.Ciphertext}, {import})
            """;

    private static void Put(SqlTransaction transaction, long tenant, StoredSecret secret) =>
        transaction.Add(
            $"""
            {Insert(tenant, secret)}
            ON CONFLICT (tenant, name) DO UPDATE SET host = excluded.host, placement = excluded.placement,
                updated_at = excluded.updated_at, key_id = excluded.key_id, ciphertext = excluded.ciphertext,
                import_id = NULL
            """
        );

    /// <returns>False if <paramref name="seen"/> has been replaced or deleted. Nothing was written then.</returns>
    public async Task<bool> SetAsync(StoredSecret secret, long? maxStoredBytes, StoredSecret? seen = null)
    {
        long bytes = secret.Ciphertext.Length + secret.Use.Length;
        // A credential that has leaked must be replaceable even when the tenant is over its limit.
        if ((seen ?? await FindAsync(secret.Tenant, secret.Name).ConfigureAwait(false)) is null)
            await database
                .Storage.RequireRoomAsync(secret.Tenant, bytes, maxStoredBytes, "The secret")
                .ConfigureAwait(false);
        bool isSet = await WriteAsync(secret, seen).ConfigureAwait(false);
        database.Storage[secret.Tenant].Add(bytes);
        return isSet;
    }

    private Task<bool> WriteAsync(StoredSecret secret, StoredSecret? seen) =>
        database.WriteAsync(secret.Tenant, "secret", async transaction =>
        {
            long tenant = await TenantTable.CreateAndLockAsync(transaction, secret.Tenant);
            SqlText row = $"FROM iridium_secret WHERE tenant = {tenant} AND name = {secret.Name}";
            if (
                seen is not null
                && !await transaction.FindAsync<bool>($"SELECT ciphertext = {seen.Ciphertext} {row} {Db.Lock}")
            )
                return false;
            SqlStatement shared = transaction.Add<long>(
                $"SELECT id FROM iridium_tenant WHERE id = {tenant} AND isolation LIKE 'shared:%'"
            );
            Put(transaction, tenant, secret);
            string host = NameOf(secret.Host);
            SqlStatement ofHost = transaction.Add<long>(
                $"""
                SELECT 1 FROM iridium_secret s WHERE s.tenant = {tenant} AND {IsOfHost(host)}
                    AND s.name <> {secret.Name}
                """
            );
            long count = await CountAsync(transaction, tenant);
            if (shared.Count > 0)
                throw SharedWorker(secret.Tenant);
            if (count > MaxSecrets)
                throw new QuotaExceededException(
                    nameof(MaxSecrets),
                    $"Tenant {secret.Tenant} has {MaxSecrets:N0} secrets, which is the limit. Delete one first."
                );
            if (ofHost.Count >= MaxSecretsOfHost)
                throw new QuotaExceededException(
                    nameof(MaxSecretsOfHost),
                    $"Tenant {secret.Tenant} has {MaxSecretsOfHost} other secrets for that host, which is the limit. "
                        + "Delete one first."
                );
            // Nodes remember which hosts have no secrets.
            Revisions.Advance(transaction, secret.Tenant);
            return true;
        });

    public Task<StoredSecret?> FindAsync(string tenant, string name) =>
        database.FindAsync(tenant, $"{Select} WHERE t.name = {tenant} AND s.name = {name}", Read);

    /// <param name="host">A name in lower case, without a port.</param>
    public Task<IReadOnlyList<StoredSecret>> ListOfHostAsync(string tenant, string host) =>
        ListEncryptedAsync(tenant, $"AND {IsOfHost(host)}");

    public Task<IReadOnlyList<StoredSecret>> ListEncryptedAsync(string tenant, SqlText? only = null) =>
        database.QueryAllAsync<StoredSecret>(
            tenant,
            last =>
                $"{Select} WHERE t.name = {tenant} {only ?? SqlText.Empty} AND s.name > {last?.Name ?? ""} ORDER BY 2",
            Read,
            PageSize
        );

    public async Task<IReadOnlyList<SecretDescription>> ListAsync(string tenant) =>
        [.. (await ListEncryptedAsync(tenant).ConfigureAwait(false)).Select(secret => secret.Describe())];

    public async Task<bool> DeleteAsync(string tenant, string name)
    {
        SqlText delete = $"DELETE FROM iridium_secret WHERE tenant = {TenantTable.RowOf(tenant)} AND name = {name}";
        return await database.DeleteAsync(tenant, delete).ConfigureAwait(false) > 0;
    }

    /// <summary>Encrypts the secrets and webhooks that have another key with the current one.</summary>
    public async Task<SecretRotation> RotateAsync(SecretKeys keys, CancellationToken cancellationToken)
    {
        long rotated = 0;
        long unreadable = 0;
        await RotateTableAsync($"iridium_secret", Select).ConfigureAwait(false);
        await RotateTableAsync($"iridium_webhook", WebhookTable.Select).ConfigureAwait(false);
        return new SecretRotation { Rotated = rotated, Unreadable = unreadable };

        async Task RotateTableAsync(SqlText table, SqlText select)
        {
            var outdated = database.EnumerateAsync(NodeTask.Administration, After, Read, PageSize, cancellationToken);
            await foreach (StoredSecret[] page in outdated.Chunk(PageSize).ConfigureAwait(false))
            {
                List<(StoredSecret Old, StoredSecret New)> changes = [];
                foreach (StoredSecret old in page)
                {
                    if (keys.Decrypt(old) is { } value)
                        changes.Add((old, keys.Encrypt(old, value)));
                }
                List<SqlStatement> updates = await database
                    .WriteAsync(NodeTask.Administration, "secret", transaction =>
                        ValueTask.FromResult(
                            changes.ConvertAll(change => Replace(transaction, table, change.Old, change.New))
                        )
                    )
                    .ConfigureAwait(false);
                rotated += updates.Sum(update => update.Changes);
                unreadable += page.Length - changes.Count;
            }

            SqlText After(StoredSecret? last) =>
                $"""
                    {select} WHERE (t.name, s.name) > ({last?.Tenant ?? ""}, {last?.Name ?? ""})
                        AND s.key_id <> {keys.CurrentId}
                    ORDER BY t.name, s.name
                    """;
        }
    }

    /// <remarks>A secret that has been set again since it was read keeps its new value.</remarks>
    private static SqlStatement Replace(
        SqlTransaction transaction,
        SqlText table,
        StoredSecret old,
        StoredSecret rotated
    ) =>
        transaction.Add(
            $"""
            UPDATE {table} SET key_id = {rotated.KeyId}, ciphertext = {rotated.Ciphertext}
            WHERE tenant = {TenantTable.RowOf(old.Tenant)} AND name = {old.Name} AND ciphertext = {old.Ciphertext}
            """
        );

    public static string NameOf(string host) => host.Split(':')[0].ToLowerInvariant();

    private static ValueTask<long> CountAsync(SqlTransaction transaction, long tenant) =>
        transaction.FindAsync<long>($"SELECT COUNT(*) FROM iridium_secret WHERE tenant = {tenant}");

    public static StoredSecret Read(SqlRow row) =>
        new(row.Text("tenant"), row.Text("name"), row.Text("host"), row.Text("placement"), row.Time("updated_at"))
        {
            KeyId = row.LongOrNull("key_id") ?? 0,
            Ciphertext = row.BytesOrNull("ciphertext") ?? [],
        };
}
