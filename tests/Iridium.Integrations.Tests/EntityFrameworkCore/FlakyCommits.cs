using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>Fails the first commit, or loses its reply, in a context whose execution strategy retries.</summary>
internal sealed class FlakyCommits(bool losesReply) : DbTransactionInterceptor
{
    private int _failures;

    public bool HasFailed => _failures > 0;

    public void Register(IIridiumBuilder iridium, TestDatabase database) =>
        iridium.Services.AddDbContext<ShopDb>(options =>
        {
            if (TestDatabase.Postgres is null)
                options.UseSqlite(database.Location, sqlite => sqlite.ExecutionStrategy(one => new Retrying(one)));
            else
                options.UseNpgsql(database.Location, npgsql => npgsql.EnableRetryOnFailure());
            options.AddInterceptors(this);
        });

    public override ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction,
        TransactionEventData eventData,
        InterceptionResult result,
        CancellationToken cancellationToken = default
    )
    {
        if (Interlocked.Increment(ref _failures) > 1)
            return new(result);
        if (losesReply)
            transaction.Commit();
        throw new TimeoutException();
    }

    private sealed class Retrying(ExecutionStrategyDependencies dependencies)
        : ExecutionStrategy(dependencies, 3, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is TimeoutException;
    }
}
