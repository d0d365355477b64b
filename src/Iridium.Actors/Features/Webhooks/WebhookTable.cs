using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Webhooks;

/// <summary>Tenants' webhooks.</summary>
/// <remarks>
/// Their signing keys are encrypted and rotated as a <see cref="StoredSecret"/>, which binds them to the webhook's path
/// and scheme. A path begins with a slash and no host does, so a row that is copied to the secrets cannot be used.
/// </remarks>
internal sealed class WebhookTable(SqlDatabase database)
{
    /// <summary>About what a row takes.</summary>
    private const int RowBytes = 1000;

    /// <summary>Bounds the rows that are read whenever a tenant sets a webhook.</summary>
    private const int MaxWebhooks = 100;

    /// <summary>Selects webhooks <c>s</c> for <see cref="SecretTable.Read"/>.</summary>
    public static readonly SqlText Select = $"""
        SELECT t.name AS tenant, s.name, s.path AS host, s.scheme AS placement, s.updated_at, s.key_id, s.ciphertext,
            s.activity
        FROM iridium_webhook s JOIN iridium_tenant t ON t.id = s.tenant
        """;

    public static void DeleteAll(SqlTransaction transaction, long tenant) =>
        transaction.Add($"DELETE FROM iridium_webhook WHERE tenant = {tenant}");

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
        database.Storage.Add(tenant, RowBytes);
        return webhook;
    }

    private Task<StoredSecret> WriteAsync(string tenant, string name, Func<string?, StoredSecret> make) =>
        database.WriteAsync(tenant, "webhook", async transaction =>
        {
            long id = await TenantTable.CreateAndLockAsync(transaction, tenant).ConfigureAwait(false);
            List<(string Name, string Path)> known = await transaction
                .QueryAsync($"SELECT name, path FROM iridium_webhook WHERE tenant = {id}", row =>
                    (row.Text("name"), row.Text("path"))
                )
                .ConfigureAwait(false);
            string? path = known.Find(one => one.Name == name).Path;
            if (path is null && known.Count >= MaxWebhooks)
                throw new QuotaExceededException(
                    nameof(MaxWebhooks),
                    $"Tenant {tenant} has {MaxWebhooks} webhooks, which is the limit. Delete one first."
                );
            StoredSecret webhook = make(path);
            Put(transaction, id, webhook);
            Revisions.Advance(transaction, tenant);
            return webhook;
        });

    public Task<StoredSecret?> FindAsync(string path) =>
        database.FindAsync(NodeTask.Authentication, $"{Select} WHERE s.path = {path}", SecretTable.Read);

    public Task<IReadOnlyList<(StoredSecret Webhook, WebhookActivity Activity)>> ListAsync(string tenant) =>
        database.QueryAsync(tenant, $"{Select} WHERE t.name = {tenant} ORDER BY s.name", row =>
            (SecretTable.Read(row), ActivityOf(row))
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

    public static SqlText Insert(long tenant, StoredSecret webhook) =>
        $"""
            INSERT INTO iridium_webhook (tenant, name, path, {ColumnsOf(webhook):names})
            VALUES ({tenant}, {webhook.Name}, {webhook.Host}, {ColumnsOf(webhook):values})
            """;

    private static void Put(SqlTransaction transaction, long tenant, StoredSecret webhook) =>
        transaction.Add(
            $"{Insert(tenant, webhook)} ON CONFLICT (tenant, name) DO UPDATE SET {ColumnsOf(webhook):assignments}"
        );

    private static (string, SqlValue)[] ColumnsOf(StoredSecret webhook)
    {
        bool hasKeys = webhook.Ciphertext.Length > 0;
        return
        [
            ("scheme", webhook.Use),
            ("updated_at", webhook.UpdatedAt),
            ("key_id", hasKeys ? (long?)webhook.KeyId : null),
            ("ciphertext", hasKeys ? webhook.Ciphertext : null),
        ];
    }

    private static WebhookActivity ActivityOf(SqlRow row) =>
        row.TextOrNull("activity") is { } json ? JsonSerializer.Deserialize<WebhookActivity>(json)! : new();
}
