using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;

namespace Iridium.Actors.Features.Tokens;

/// <param name="SecretHash">The SHA-256 hash of the secret.</param>
internal sealed record TokenRecord(AccessToken Token, byte[] SecretHash);

/// <summary>
/// Access tokens. A revoked token keeps its row, for the audit trail and so that the API stays closed.
/// </summary>
internal sealed class TokenTable(SqlDatabase database)
{
    private static readonly SqlText Columns =
        $"id, name, roles, tenant, created_at, expires_at, state <> 'active' AS is_revoked, secret_hash";

    public Task AddAsync(TokenRecord record) =>
        database.WriteAsync(NodeTask.Administration, "token", async transaction =>
        {
            if (record.Token.Tenant is { } tenant)
                await TenantTable.CreateAndLockAsync(transaction, tenant);
            return transaction.Add($"{Insert(record)} ON CONFLICT (id) DO NOTHING");
        });

    public static SqlText Insert(TokenRecord record, long? import = null)
    {
        AccessToken token = record.Token;
        return $"""
            INSERT INTO iridium_token (id, name, roles, tenant, created_at, expires_at, state, secret_hash, import_id)
            VALUES ({token.Id}, {token.Name}, {(long)token.Roles}, {token.Tenant}, {token.CreatedAt},
                {token.ExpiresAt}, {(token.IsRevoked ? "revoked" : "active")}, {record.SecretHash}, {import})
            """;
    }

    public Task<IReadOnlyList<TokenRecord>> ListUnrevokedAsync(string tenant) =>
        database.QueryAllAsync<TokenRecord>(
            tenant,
            last => $"SELECT {Columns} {Revocation(tenant).From} AND id > {last?.Token.Id ?? ""} ORDER BY id",
            Read
        );

    public Task<TokenRecord?> FindAsync(string id) =>
        database.FindAsync(NodeTask.Authentication, $"SELECT {Columns} FROM iridium_token WHERE id = {id}", Read);

    public Task<IReadOnlyList<TokenRecord>> ListAsync(string? after, int limit) =>
        database.QueryAsync(
            NodeTask.Authentication,
            $"SELECT {Columns} FROM iridium_token WHERE id > {after ?? ""} ORDER BY id LIMIT {limit}",
            Read
        );

    public Task RevokeAsync(string id) =>
        database.ExecuteAsync(
            NodeTask.Authentication,
            "token",
            $"UPDATE iridium_token SET state = 'revoked', import_id = NULL, changed_by = NULL WHERE id = {id}"
        );

    public static RowChange Revocation(string tenant) =>
        new("iridium_token", SqlText.Empty, $"tenant = {tenant} AND state = 'active'", $"state = 'tenant_deleted'");

    private static TokenRecord Read(SqlRow row) =>
        new(
            new AccessToken
            {
                Id = row.Text("id"),
                Name = row.Text("name"),
                Roles = (IridiumRoles)row.Int("roles"),
                Tenant = row.TextOrNull("tenant"),
                CreatedAt = row.Time("created_at"),
                ExpiresAt = row.TimeOrNull("expires_at"),
                IsRevoked = row.Bool("is_revoked"),
            },
            row.Bytes("secret_hash")
        );
}
