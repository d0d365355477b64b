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
        Wake(eventData.Context);

    public override Task TransactionCommittedAsync(
        DbTransaction transaction,
        TransactionEndEventData eventData,
        CancellationToken cancellationToken
    )
    {
        Wake(eventData.Context);
        return Task.CompletedTask;
    }

    private void OnSaved(object? sender, SavedChangesEventArgs _)
    {
        if (sender is not DbContext { Database.CurrentTransaction: null } db)
            return;
        if (Transaction.Current is { } ambient)
            ambient.TransactionCompleted += (_, _) => Wake(db);
        else
            Wake(db);
    }

    private void Wake(DbContext? db)
    {
        if (db is not null && _tenants.Remove(db, out HashSet<string>? tenants))
            _ = relay.WakeAsync(tenants);
    }
}
