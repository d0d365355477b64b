using Iridium.Actors.Persistence.Sql;

namespace Iridium.Actors.Persistence;

/// <param name="SecretHash">The SHA-256 hash of the secret.</param>
internal sealed record TokenRecord(AccessToken Token, byte[] SecretHash);

/// <summary>
/// Access tokens. A revoked token keeps its row, for the audit trail and so that the API stays closed.
/// </summary>
internal static class TokenTable
{
    private const string Columns = "id, name, roles, tenant, created_at, expires_at, is_revoked, secret_hash";

    public static Task AddAsync(SqlDatabase database, TokenRecord record) =>
        database.WriteAsync("token", async transaction =>
        {
            if (record.Token.Tenant is { } tenant)
                await TenantTable.CreateAndLockAsync(transaction, tenant).ConfigureAwait(false);
            return Insert(transaction, record);
        });

    private static SqlStatement Insert(SqlTransaction transaction, TokenRecord record) =>
        transaction.Add(
            $"INSERT INTO iridium_token ({Columns}) VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT (id) "
                + $"DO NOTHING",
            record.Token.Id,
            record.Token.Name,
            (long)record.Token.Roles,
            record.Token.Tenant,
            record.Token.CreatedAt,
            record.Token.ExpiresAt,
            record.Token.IsRevoked,
            record.SecretHash
        );

    public static Task<TokenRecord?> FindAsync(SqlDatabase database, string id) =>
        database.FindAsync($"SELECT {Columns} FROM iridium_token WHERE id = $1", Read, id);

    public static Task<IReadOnlyList<TokenRecord>> ListAsync(SqlDatabase database, string? after, int limit) =>
        database.QueryAsync(
            $"SELECT {Columns} FROM iridium_token WHERE id > $1 ORDER BY id LIMIT $2",
            Read,
            after ?? "",
            limit
        );

    public static Task RevokeAsync(SqlDatabase database, string id) =>
        database.ExecuteAsync("token", "UPDATE iridium_token SET is_revoked = 1 WHERE id = $1", id);

    public static void RevokeTenant(SqlTransaction transaction, string tenant) =>
        transaction.Add("UPDATE iridium_token SET is_revoked = 1 WHERE tenant = $1", tenant);

    private static TokenRecord Read(SqlRow row) =>
        new(
            new AccessToken
            {
                Id = row.Text(),
                Name = row.Text(),
                Roles = (IridiumRoles)row.Int(),
                Tenant = row.TextOrNull(),
                CreatedAt = row.Time(),
                ExpiresAt = row.TimeOrNull(),
                IsRevoked = row.Bool(),
            },
            row.Bytes()
        );
}
