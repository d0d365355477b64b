using System.Text.Json;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Store;

/// <param name="Id">The id of its event, or the start of a long one.</param>
/// <param name="IsDuplicate">Whether that id was known, so that nothing has run.</param>
internal sealed record WebhookDelivery(string Id, DateTimeOffset Time, int Bytes, bool IsDuplicate);

/// <summary>What has arrived at a webhook. It has a bounded size, however much that is.</summary>
/// <param name="Accepted">The deliveries that have become events, which duplicates have not.</param>
/// <param name="Recent">The latest authentic deliveries, including duplicates, the newest first.</param>
internal sealed record WebhookActivity(
    long Accepted,
    long Duplicates,
    long Rejected,
    string? LastRejection,
    WebhookDelivery[] Recent
)
{
    /// <summary>Shows whether deliveries arrive, while the stored activity stays small.</summary>
    private const int MaxRecent = 10;

    public static WebhookActivity Of(WebhookDelivery delivery) =>
        delivery.IsDuplicate ? new(0, 1, 0, null, [delivery]) : new(1, 0, 0, null, [delivery]);

    public WebhookActivity Add(WebhookActivity later) =>
        new(
            Accepted + later.Accepted,
            Duplicates + later.Duplicates,
            Rejected + later.Rejected,
            later.LastRejection ?? LastRejection,
            [.. later.Recent.Concat(Recent).OrderByDescending(one => one.Time).Take(MaxRecent)]
        );
}

/// <summary>Webhooks, which are rows of the <see cref="SecretTable"/> whose values are their signing keys.</summary>
/// <remarks>
/// So they are encrypted, rotated, billed and deleted as secrets are, also by the previous release. A row's host is the
/// last segment of its URL. Its name and its host both contain a slash, which no program can ask for.
/// </remarks>
internal sealed class WebhookTable(SqlDatabase database)
{
    public const string NamePrefix = "webhook/";

    /// <summary>Bounds the rows that are read whenever a tenant sets a webhook.</summary>
    private const int MaxWebhooks = 100;

    public static readonly SqlText IsWebhook = $"host LIKE '/%'";

    /// <param name="make">Returns the row, given the host that it has had; null if it is new.</param>
    public Task<StoredSecret> SetAsync(string tenant, string name, Func<string?, StoredSecret> make, long? maxBytes) =>
        database.WriteAsync("webhook", async transaction =>
        {
            long id = await TenantTable.CreateAndLockAsync(transaction, tenant).ConfigureAwait(false);
            List<(string Name, string Host)> known = await transaction
                .QueryAsync($"SELECT name, host FROM iridium_secret WHERE tenant = {id} AND {IsWebhook}", row =>
                    (row.Text("name"), row.Text("host"))
                )
                .ConfigureAwait(false);
            string? host = known.Find(one => one.Name == NamePrefix + name).Host;
            if (host is null && known.Count >= MaxWebhooks)
                throw new QuotaExceededException(
                    nameof(MaxWebhooks),
                    $"Tenant {tenant} has {MaxWebhooks} webhooks, which is the limit. Delete one first."
                );
            StoredSecret webhook = make(host);
            SecretTable.Put(transaction, id, webhook);
            // A key that has leaked must be replaceable even when the tenant is over its limit.
            if (host is null)
                await TenantTable.RequireRoomAsync(transaction, tenant, maxBytes, "The webhook").ConfigureAwait(false);
            Revisions.Advance(transaction, tenant);
            return webhook;
        });

    public Task<StoredSecret?> FindAsync(string host) =>
        database.FindAsync($"{SecretTable.Select} WHERE s.host = {host}", SecretTable.Read);

    public Task<IReadOnlyList<(StoredSecret Webhook, WebhookActivity Activity)>> ListAsync(string tenant) =>
        database.QueryAsync($"{SecretTable.Select} WHERE t.name = {tenant} AND {IsWebhook} ORDER BY s.name", row =>
            (SecretTable.Read(row), ActivityOf(row))
        );

    public Task<bool> DeleteAsync(string tenant, string name) =>
        database.DeleteAsync(async transaction =>
        {
            long? id = await TenantTable.LockAsync(transaction, tenant).ConfigureAwait(false);
            SqlText delete = $"DELETE FROM iridium_secret WHERE tenant = {id} AND name = {NamePrefix + name}";
            if (await transaction.ExecuteAsync(delete).ConfigureAwait(false) == 0)
                return false;
            Revisions.Advance(transaction, tenant);
            return true;
        });

    public Task AddAsync(string host, WebhookActivity later) => database.WriteAsync("webhook", async transaction =>
        {
            SqlText select = $"SELECT activity FROM iridium_secret WHERE host = {host} {Db.Lock}";
            if (await transaction.QueryAsync(select, ActivityOf).ConfigureAwait(false) is not [var earlier])
                return false;
            string sum = JsonSerializer.Serialize(earlier.Add(later));
            transaction.Add($"UPDATE iridium_secret SET activity = {sum} WHERE host = {host}");
            return true;
        });

    private static WebhookActivity ActivityOf(SqlRow row) =>
        row.TextOrNull("activity") is { } json
            ? JsonSerializer.Deserialize<WebhookActivity>(json)!
            : new(0, 0, 0, null, []);
}
