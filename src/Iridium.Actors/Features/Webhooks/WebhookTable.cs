using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Webhooks;

internal sealed record StoredWebhook(StoredSecret Webhook, WebhookActivity Activity);

/// <summary>Tenants' webhooks.</summary>
/// <remarks>
/// Their signing keys are encrypted and rotated as a <see cref="StoredSecret"/>, which binds them to the webhook's path
/// and scheme. A path begins with a slash and no host does, so a row that is copied to the secrets cannot be used.
/// </remarks>
internal sealed class WebhookTable(SqlDatabase database)
{
    /// <summary>About what a row takes.</summary>
    private const int RowBytes = 1000;

    /// <summary>Bounds the rows that one tenant adds to a list of webhooks and to a key rotation.</summary>
    private const int MaxWebhooks = 100;

    /// <summary>Selects webhooks <c>s</c> for <see cref="SecretTable.Read"/>.</summary>
    public static readonly SqlText Select = $"""
        SELECT t.name AS tenant, s.name, s.path AS host, s.scheme AS placement, s.updated_at, s.key_id, s.ciphertext,
            s.activity
        FROM iridium_webhook s JOIN iridium_tenant t ON t.id = s.tenant
        """;

    /// <param name="make">Returns the row, given the path that it has had; null if it is new.</param>
    public async Task<StoredSecret> SetAsync(
        string tenant,
        string name,
        Func<string?, StoredSecret> make,
        long? maxBytes
    )
    {
        SqlText exists = $"SELECT 1 FROM iridium_webhook WHERE tenant = {TenantTable.RowOf(tenant)} AND name = {name}";
        // A key that has leaked must be replaceable even when the tenant is over its limit.
        if (!await database.FindAsync<bool>(tenant, exists).ConfigureAwait(false))
            await database.Storage.RequireRoomAsync(tenant, RowBytes, maxBytes, "The webhook").ConfigureAwait(false);
        StoredSecret webhook = await WriteAsync(tenant, name, make).ConfigureAwait(false);
        database.Storage[tenant].Add(RowBytes);
        return webhook;
    }

    private Task<StoredSecret> WriteAsync(string tenant, string name, Func<string?, StoredSecret> make) =>
        database.WriteAsync(tenant, "webhook", async transaction =>
        {
            long id = await TenantTable.CreateAndLockAsync(transaction, tenant).ConfigureAwait(false);
            SqlText own = $"FROM iridium_webhook WHERE tenant = {id}";
            SqlQuery<long> count = transaction.Add<long>($"SELECT COUNT(*) {own}");
            string? path = await transaction
                .FindAsync<string>($"SELECT path {own} AND name = {name}")
                .ConfigureAwait(false);
            if (path is null && count.Rows[0] >= MaxWebhooks)
                throw new QuotaExceededException(
                    nameof(MaxWebhooks),
                    $"Tenant {tenant} has {MaxWebhooks} webhooks, which is the limit. Delete one first."
                );
            StoredSecret webhook = make(path);
            transaction.Add(
                $"{Insert(id, webhook)} ON CONFLICT (tenant, name) DO UPDATE SET {ColumnsOf(webhook):assignments}"
            );
            Revisions.Advance(transaction, tenant);
            return webhook;
        });

    public Task<StoredSecret?> FindAsync(string path) =>
        database.FindAsync(NodeTask.Authentication, $"{Select} WHERE s.path = {path}", SecretTable.Read);

    public Task<IReadOnlyList<StoredWebhook>> ListAsync(string tenant) =>
        database.QueryAllAsync<StoredWebhook>(
            tenant,
            last => $"{Select} WHERE t.name = {tenant} AND s.name > {last?.Webhook.Name ?? ""} ORDER BY s.name",
            row => new(SecretTable.Read(row), ActivityOf(row)),
            SecretTable.PageSize
        );

    public Task<bool> DeleteAsync(string tenant, string name) => database.DeleteAsync(tenant, async transaction =>
        {
            long? id = await TenantTable.LockRowAsync(transaction, tenant).ConfigureAwait(false);
            SqlText delete = $"DELETE FROM iridium_webhook WHERE tenant = {id} AND name = {name}";
            if (await transaction.ExecuteAsync(delete).ConfigureAwait(false) == 0)
                return false;
            Revisions.Advance(transaction, tenant);
            return true;
        });

    public Task AddAsync(string path, WebhookActivity later) =>
        database.WriteAsync(NodeTask.Housekeeping, "webhook", async transaction =>
        {
            SqlText select = $"SELECT activity FROM iridium_webhook WHERE path = {path} {Db.Lock}";
            if (await transaction.QueryAsync(select, ActivityOf).ConfigureAwait(false) is not [var earlier])
                return false;
            string sum = JsonSerializer.Serialize(earlier.Add(later));
            transaction.Add($"UPDATE iridium_webhook SET activity = {sum} WHERE path = {path}");
            return true;
        });

    public static SqlText Insert(long tenant, StoredSecret webhook, long? import = null) =>
        $"""
            INSERT INTO iridium_webhook (tenant, name, path, {ColumnsOf(webhook, import):names})
            VALUES ({tenant}, {webhook.Name}, {webhook.Host}, {ColumnsOf(webhook, import):values})
            """;

    private static (string, SqlValue)[] ColumnsOf(StoredSecret webhook, long? import = null)
    {
        bool hasKeys = webhook.Ciphertext.Length > 0;
        return
        [
            ("scheme", webhook.Use),
            ("updated_at", webhook.UpdatedAt),
            ("key_id", hasKeys ? (long?)webhook.KeyId : null),
            ("ciphertext", hasKeys ? webhook.Ciphertext : null),
            ("import_id", import),
        ];
    }

    private static WebhookActivity ActivityOf(SqlRow row) =>
        row.TextOrNull("activity") is { } json ? JsonSerializer.Deserialize<WebhookActivity>(json)! : new();
}
