using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Iridium.EntityFrameworkCore;

/// <summary>Wakes the relay when a context has committed events. A commit that it misses waits for a poll.</summary>
internal sealed class CommitWatcher(OutboxRelay relay) : DbTransactionInterceptor
{
    /// <summary>The tenants of each context's uncommitted events.</summary>
    private readonly ConditionalWeakTable<DbContext, HashSet<string>> _tenants = [];

    public void Watch(DbContext db, string tenant)
    {
        _tenants.GetOrCreateValue(db).Add(tenant);
        db.SavedChanges -= OnSaved;
        db.SavedChanges += OnSaved;
    }

    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData) =>
        _ = relay.WakeAsync(TakeTenants(eventData.Context));

    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken
    )
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    private void OnSaved(object? sender, SavedChangesEventArgs saved)
    {
        if (sender is not DbContext { Database.CurrentTransaction: null } db)
            return;
        // A pooled context can have another user by the time that an ambient transaction completes.
        HashSet<string> tenants = TakeTenants(db);
        if (Transaction.Current is { } ambient)
            ambient.TransactionCompleted += (_, _) => _ = relay.WakeAsync(tenants);
        else
            _ = relay.WakeAsync(tenants);
    }

    private HashSet<string> TakeTenants(DbContext? db) =>
        db is not null && _tenants.Remove(db, out HashSet<string>? tenants) ? tenants : [];
}
