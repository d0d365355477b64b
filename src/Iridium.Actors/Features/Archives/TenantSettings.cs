using System.Text.Json;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.RateLimits;
using Iridium.Actors.Features.Secrets;
using Iridium.Actors.Features.Tokens;
using Iridium.Actors.Features.Webhooks;

namespace Iridium.Actors.Features.Archives;

/// <summary>What moves with a tenant besides its programs and its log.</summary>
internal sealed record TenantSettings(
    TenantLimits Limits,
    Grants Grants,
    IReadOnlyList<StoredRateLimit> RateLimits,
    IReadOnlyList<TokenRecord> Tokens,
    IReadOnlyList<StoredSecret> Secrets,
    IReadOnlyList<StoredSecret> Webhooks
)
{
    /// <summary>When they were read. They say nothing of the tokens that were created later.</summary>
    public DateTimeOffset? ExportedAt { get; init; }

    public static async Task<TenantSettings> ReadAsync(ProgramStore store, TenantDescription tenant)
    {
        IReadOnlyList<StoredRateLimit> rates = await store.RateLimits.ListAsync().ConfigureAwait(false);
        var webhooks = await store.Webhooks.ListAsync(tenant.Name).ConfigureAwait(false);
        return new TenantSettings(
            tenant.Limits,
            tenant.Grants,
            [.. rates.Where(rate => rate.Tenant == tenant.Name)],
            await store.Tokens.ListUnrevokedAsync(tenant.Name).ConfigureAwait(false),
            await store.Secrets.ListEncryptedAsync(tenant.Name).ConfigureAwait(false),
            [.. webhooks.Select(one => one.Webhook)]
        );
    }

    /// <summary>Fills in the limits that the destination has not set.</summary>
    public TenantLimits Complete(TenantLimits own) =>
        new()
        {
            MaxStoredBytes = own.MaxStoredBytes ?? Limits.MaxStoredBytes,
            MaxHistoryBytes = own.MaxHistoryBytes ?? Limits.MaxHistoryBytes,
            MaxProgramMemoryBytes = own.MaxProgramMemoryBytes ?? Limits.MaxProgramMemoryBytes,
            MaxMemoryBytes = own.MaxMemoryBytes ?? Limits.MaxMemoryBytes,
            MaxFuelPerCall = own.MaxFuelPerCall ?? Limits.MaxFuelPerCall,
            MaxFuelPerSecond = own.MaxFuelPerSecond ?? Limits.MaxFuelPerSecond,
            MaxCallsPerSecond = own.MaxCallsPerSecond ?? Limits.MaxCallsPerSecond,
            MaxConcurrentHostCalls = own.MaxConcurrentHostCalls ?? Limits.MaxConcurrentHostCalls,
            MaxConcurrentJobs = own.MaxConcurrentJobs ?? Limits.MaxConcurrentJobs,
        };

    /// <summary>Returns the changes that take back the credentials of an abandoned import.</summary>
    public static RowChange[] Withdrawal(long tenant, long import)
    {
        SqlText tokens = $"tenant = (SELECT name FROM iridium_tenant WHERE id = {tenant})";
        SqlText undo = $"state = 'tenant_deleted', changed_by = NULL";
        SqlText rows = $"tenant = {tenant} AND import_id = {import}";
        return
        [
            new("iridium_token", SqlText.Empty, $"{tokens} AND import_id = {import}"),
            new("iridium_token", SqlText.Empty, $"{tokens} AND changed_by = {import}", undo),
            new("iridium_webhook", SqlText.Empty, rows),
            new("iridium_secret", SqlText.Empty, rows),
            new("iridium_rate_limit", SqlText.Empty, rows),
        ];
    }

    /// <summary>Gives the limits and grants to a locked tenant. What it already has stays.</summary>
    public async ValueTask WriteLimitsAsync(SqlTransaction transaction, long tenant)
    {
        TenantDescription own = await TenantTable.ReadAsync(transaction, tenant);
        TenantTable.SetLimits(transaction, tenant, Complete(own.Limits));
        transaction.Add($"UPDATE iridium_tenant SET grants = {Grants.ToStored()} WHERE id = {tenant} AND grants = ''");
    }

    /// <summary>Returns the statement for each rate limit and credential. What the tenant already has stays.</summary>
    /// <returns>With each statement, what to report if it changes nothing.</returns>
    public IEnumerable<(SqlText Insert, string? Omission)> Inserts(long tenant, long import)
    {
        foreach (StoredRateLimit rate in RateLimits)
            yield return (
                $"""
                INSERT INTO iridium_rate_limit (tenant, name, definition, import_id)
                VALUES ({tenant}, {rate.Name}, {JsonSerializer.Serialize(rate.Limit)}, {import}) ON CONFLICT DO NOTHING
                """,
                null
            );
        // The deletion of a tenant revokes its tokens, and they must work again when it moves back.
        foreach (TokenRecord token in Tokens)
            yield return (
                $"""
                {TokenTable.Insert(token, import)} ON CONFLICT (id) DO UPDATE SET state = excluded.state,
                    changed_by = CASE iridium_token.state WHEN 'active' THEN iridium_token.changed_by ELSE {import} END
                WHERE iridium_token.tenant = excluded.tenant AND iridium_token.secret_hash = excluded.secret_hash
                    AND iridium_token.state <> 'revoked'
                """,
                $"The token '{token.Token.Name}' has been revoked here, or is another tenant's. Create a new one."
            );
        foreach (StoredSecret secret in Secrets)
            yield return (
                $"{SecretTable.Insert(tenant, secret, import)} ON CONFLICT DO NOTHING",
                $"The secret '{secret.Name}' exists here already, and keeps its value."
            );
        foreach (StoredSecret webhook in Webhooks)
            yield return (
                $"{WebhookTable.Insert(tenant, webhook, import)} ON CONFLICT DO NOTHING",
                $"The name or the URL of the webhook '{webhook.Name}' is taken here. Give its sender a new URL."
            );
    }

    /// <summary>Returns the change for the tokens that <see cref="Inserts"/> has not brought back.</summary>
    /// <remarks>
    /// They were revoked elsewhere, and an older archive must not revive them either. A token that is newer than the
    /// archive stays invalid, until the archive that has it is imported.
    /// </remarks>
    public RowChange Revocation(string tenant, long import) =>
        new(
            "iridium_token",
            SqlText.Empty,
            $"""
            tenant = {tenant} AND state = 'tenant_deleted'
                {SqlText.If(ExportedAt is not null, $"AND created_at <= {ExportedAt}")}
            """,
            $"state = 'revoked', changed_by = {import}"
        );
}
