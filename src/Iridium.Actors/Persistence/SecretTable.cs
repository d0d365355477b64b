using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <summary>Tenants' encrypted secrets.</summary>
/// <remarks>
/// Setting a secret and changing the isolation both lock the tenant's row, so a tenant that is set to a shared worker
/// never has a secret.
/// </remarks>
internal sealed class SecretTable(SqlDatabase database)
{
    private const int MaxSecrets = 1000;

    /// <summary>Each response of a host is searched for all of its secrets.</summary>
    private const int MaxSecretsOfHost = 100;

    private const int PageSize = 200;

    /// <summary>Matches a host on any port. <c>$2</c> is its name in lower case, with a colon.</summary>
    private const string IsOfHost = "substr(lower(s.host) || ':', 1, length($2)) = $2";

    private const string Select = """
        SELECT t.name, s.name, s.host, s.header, s.updated_at, s.key_id, s.ciphertext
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
        long count = await CountAsync(transaction, tenant).ConfigureAwait(false);
        if (count > 0)
            throw new SecretRejectedException(
                $"The tenant has {count:N0} secret(s), and a tenant in a shared worker cannot have any. Its isolation "
                    + "is unchanged. Delete them first with `iridium secrets delete`."
            );
    }

    public static void DeleteAll(SqlTransaction transaction, long tenant) =>
        transaction.Add("DELETE FROM iridium_secret WHERE tenant = $1", tenant);

    public Task SetAsync(StoredSecret secret, long? maxStoredBytes) =>
        database.WriteAsync("secret", async transaction =>
        {
            long tenant = (await TenantTable.CreateAndLockAsync(transaction, secret.Tenant).ConfigureAwait(false)).Id;
            SqlStatement shared = transaction.Add(
                "SELECT id FROM iridium_tenant WHERE id = $1 AND isolation LIKE 'shared:%'",
                _ => true,
                tenant
            );
            SqlStatement replaced = transaction.Add(
                "DELETE FROM iridium_secret WHERE tenant = $1 AND name = $2",
                tenant,
                secret.Name
            );
            transaction.Add(
                """
                INSERT INTO iridium_secret (tenant, name, host, header, updated_at, key_id, ciphertext)
                VALUES ($1, $2, $3, $4, $5, $6, $7)
                """,
                tenant,
                secret.Name,
                secret.Host,
                secret.Use,
                secret.UpdatedAt,
                secret.KeyId,
                secret.Ciphertext
            );
            SqlStatement ofHost = transaction.Add(
                $"SELECT s.name FROM iridium_secret s WHERE s.tenant = $1 AND {IsOfHost} AND s.name <> $3",
                _ => true,
                tenant,
                $"{secret.Host.Split(':')[0].ToLowerInvariant()}:",
                secret.Name
            );
            long count = await CountAsync(transaction, tenant).ConfigureAwait(false);
            if (shared.Count > 0)
                throw SharedWorker(secret.Tenant);
            if (count > MaxSecrets)
                throw new QuotaExceededException(
                    $"Tenant {secret.Tenant} has {MaxSecrets:N0} secrets, which is the limit. Delete one first."
                )
                {
                    Limit = nameof(MaxSecrets),
                };
            if (ofHost.Count >= MaxSecretsOfHost)
                throw new QuotaExceededException(
                    $"Tenant {secret.Tenant} has {MaxSecretsOfHost} other secrets for that host, which is the limit. "
                        + "Delete one first."
                )
                {
                    Limit = nameof(MaxSecretsOfHost),
                };
            // A credential that has leaked must be replaceable even when the tenant is over its limit.
            if (replaced.Changes == 0)
                await TenantTable
                    .RequireRoomAsync(transaction, secret.Tenant, maxStoredBytes, "The secret")
                    .ConfigureAwait(false);
            return true;
        });

    public Task<StoredSecret?> FindAsync(string tenant, string name) =>
        database.FindAsync($"{Select} WHERE t.name = $1 AND s.name = $2", Read, tenant, name);

    /// <param name="host">A name in lower case, without a port.</param>
    public Task<IReadOnlyList<StoredSecret>> ListOfHostAsync(string tenant, string host) =>
        database.QueryAsync($"{Select} WHERE t.name = $1 AND {IsOfHost}", Read, tenant, $"{host}:");

    public Task<IReadOnlyList<SecretDescription>> ListAsync(string tenant) =>
        database.QueryAsync(
            $"SELECT name, host, header, updated_at FROM iridium_secret WHERE tenant = {TenantTable.IdByName} "
                + $"ORDER BY name",
            row => new StoredSecret(tenant, row.Text(), row.Text(), row.Text(), row.Time()).Describe(),
            tenant
        );

    public async Task<bool> DeleteAsync(string tenant, string name)
    {
        const string Delete = $"DELETE FROM iridium_secret WHERE tenant = {TenantTable.IdByName} AND name = $2";
        SqlStatement deletion = await database
            .DeleteAsync(transaction => ValueTask.FromResult(transaction.Add(Delete, tenant, name)))
            .ConfigureAwait(false);
        return deletion.Changes > 0;
    }

    /// <summary>Encrypts the secrets that have another key with the current one, a page at a time.</summary>
    public async Task<SecretRotation> RotateAsync(SecretKeys keys, CancellationToken cancellationToken)
    {
        long rotated = 0;
        long unreadable = 0;
        (string Tenant, string Name) after = ("", "");
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            IReadOnlyList<StoredSecret> page = await database
                .QueryAsync(
                    $"{Select} WHERE s.key_id <> $1 AND (t.name, s.name) > ($2, $3) ORDER BY t.name, s.name LIMIT $4",
                    Read,
                    keys.CurrentId,
                    after.Tenant,
                    after.Name,
                    PageSize
                )
                .ConfigureAwait(false);
            if (page.Count == 0)
                return new SecretRotation { Rotated = rotated, Unreadable = unreadable };
            List<(StoredSecret Old, StoredSecret New)> changes = [];
            foreach (StoredSecret old in page)
            {
                if (keys.Decrypt(old) is { } value)
                    changes.Add((old, keys.Encrypt(old, value)));
            }
            List<SqlStatement> updates = await database
                .WriteAsync("secret", transaction =>
                    ValueTask.FromResult(changes.ConvertAll(change => Replace(transaction, change.Old, change.New)))
                )
                .ConfigureAwait(false);
            rotated += updates.Sum(update => update.Changes);
            unreadable += page.Count - changes.Count;
            after = (page[^1].Tenant, page[^1].Name);
        }
    }

    /// <remarks>A secret that has been set again since it was read keeps its new value.</remarks>
    private static SqlStatement Replace(SqlTransaction transaction, StoredSecret old, StoredSecret rotated) =>
        transaction.Add(
            $"""
            UPDATE iridium_secret SET key_id = $4, ciphertext = $5
            WHERE tenant = {TenantTable.IdByName} AND name = $2 AND ciphertext = $3
            """,
            old.Tenant,
            old.Name,
            old.Ciphertext,
            rotated.KeyId,
            rotated.Ciphertext
        );

    private static async ValueTask<long> CountAsync(SqlTransaction transaction, long tenant)
    {
        const string Count = "SELECT COUNT(*) FROM iridium_secret WHERE tenant = $1";
        return (await transaction.QueryAsync(Count, row => row.Long(), tenant).ConfigureAwait(false))[0];
    }

    private static StoredSecret Read(SqlRow row) =>
        new(row.Text(), row.Text(), row.Text(), row.Text(), row.Time())
        {
            KeyId = row.Long(),
            Ciphertext = row.Bytes(),
        };
}
