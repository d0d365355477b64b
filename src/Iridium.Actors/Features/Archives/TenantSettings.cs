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

    /// <summary>Gives them to a tenant that the transaction has locked. What it already has stays.</summary>
    /// <returns>A sentence for each credential that was left out.</returns>
    public async ValueTask<List<string>> WriteAsync(SqlTransaction transaction, long tenant)
    {
        TenantDescription own = await TenantTable.ReadAsync(transaction, tenant);
        TenantTable.SetLimits(transaction, tenant, Complete(own.Limits));
        transaction.Add($"UPDATE iridium_tenant SET grants = {Grants.ToStored()} WHERE id = {tenant} AND grants = ''");
        foreach (StoredRateLimit rate in RateLimits)
            transaction.Add(
                $"""
                INSERT INTO iridium_rate_limit (tenant, name, definition)
                VALUES ({tenant}, {rate.Name}, {JsonSerializer.Serialize(rate.Limit)}) ON CONFLICT DO NOTHING
                """
            );
        List<(SqlStatement Insert, string Omission)> rows = [];
        // The deletion of a tenant revokes its tokens, and they must work again when it moves back.
        foreach (TokenRecord token in Tokens)
            Add(
                $"""
                {TokenTable.Insert(token)} ON CONFLICT (id) DO UPDATE SET state = excluded.state
                WHERE iridium_token.tenant = excluded.tenant AND iridium_token.secret_hash = excluded.secret_hash
                    AND iridium_token.state <> 'revoked'
                """,
                $"The token '{token.Token.Name}' has been revoked here, or is another tenant's. Create a new one."
            );
        // Those that have not come back were revoked elsewhere, and an older archive must not revive them either.
        // A token that is newer than the archive stays invalid, until the archive that has it is imported.
        transaction.Add(
            $"""
            UPDATE iridium_token SET state = 'revoked' WHERE tenant = {own.Name} AND state = 'tenant_deleted'
                {SqlText.If(ExportedAt is not null, $"AND created_at <= {ExportedAt}")}
            """
        );
        if (Secrets.Count > 0 && own.Isolation is { Kind: IsolationKind.Shared })
            throw SecretTable.SharedWorker(own.Name);
        foreach (StoredSecret secret in Secrets)
            Add(
                $"{SecretTable.Insert(tenant, secret)} ON CONFLICT DO NOTHING",
                $"The secret '{secret.Name}' exists here already, and keeps its value."
            );
        foreach (StoredSecret webhook in Webhooks)
            Add(
                $"{WebhookTable.Insert(tenant, webhook)} ON CONFLICT DO NOTHING",
                $"The name or the URL of the webhook '{webhook.Name}' is taken here. Give its sender a new URL."
            );
        await transaction.FlushAsync();
        return [.. rows.Where(row => row.Insert.Changes == 0).Select(row => row.Omission)];

        void Add(SqlText insert, string omission) => rows.Add((transaction.Add(insert), omission));
    }
}
