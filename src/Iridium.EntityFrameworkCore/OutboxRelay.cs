using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Iridium.Client.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.EntityFrameworkCore;

/// <summary>Publishes each tenant's rows in the order of their numbers, and then deletes them.</summary>
/// <remarks>
/// Relays need no lock. Each publishes a row only with or after the one before it, and Iridium ignores an id
/// that it knows. So two replicas, or a relay and its successor after a crash, can neither repeat nor reorder events.
/// There is no cursor, which would skip a transaction that has a low number and commits late.
/// </remarks>
internal sealed partial class OutboxRelay(
    IServiceProvider services,
    Type contextType,
    OutboxOptions options,
    ILogger<OutboxRelay> logger
) : BackgroundService, IEventRelay, IHealthCheck
{
    /// <summary>Trades database round trips against the rows that are published again after a crash.</summary>
    private const int PageRows = 100;

    /// <summary>A tenant's turn ends after this time. One that is over its rate pauses as long.</summary>
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(200);

    /// <summary>Bounds the pages in memory, and the relay's share of the application's connections.</summary>
    private readonly SemaphoreSlim _permits = new(16);

    /// <summary>The latest pass of each tenant that has one. A pass that has yet to start serves all wakes.</summary>
    private readonly Dictionary<string, (Task Pass, bool HasStarted)> _passes = [];

    /// <summary>Why each tenant's rows wait. The empty name stands for the poll.</summary>
    private readonly ConcurrentDictionary<string, (string What, string Why)> _problems = [];

    private readonly CancellationTokenSource _stopping = new();

    public CommitWatcher Watcher => field ??= new(this);

    /// <returns>Completes when the rows that these tenants have committed by now are published, or rejected.</returns>
    public Task WakeAsync(IEnumerable<string> tenants) => Task.WhenAll(tenants.Select(WakeAsync));

    public Task FlushAsync(CancellationToken cancellationToken) =>
        Task.Run(async () =>
            {
                await WakeAsync(await WithContextAsync(ListTenantsAsync));
                await WithContextAsync(ForgetOldKeysAsync);
            })
            .WaitAsync(cancellationToken);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken)
    {
        string problems = string.Join(' ', _problems.Take(5).Select(one => $"{one.Value.What} {one.Value.Why}"));
        return Task.FromResult(problems is "" ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problems));
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        stoppingToken.Register(_stopping.Cancel);
        using var polls = new PeriodicTimer(options.PollInterval);
        do
        {
            try
            {
                // The events come first, so that a deletion of keys that keeps failing does not hold them.
                _ = WakeAsync(await WithContextAsync(ListTenantsAsync));
                await WithContextAsync(ForgetOldKeysAsync);
                _problems.TryRemove("", out _);
            }
            catch (Exception failure)
            {
                Report("", "The outbox cannot be polled.", failure);
            }
        } while (await polls.WaitForNextTickAsync(stoppingToken));
    }

    /// <summary>Returns the tenants that have rows, or have had a problem.</summary>
    private async Task<List<string>> ListTenantsAsync(DbContext db)
    {
        IQueryable<string> tenants = db.Rows<OutboxEvent>().Select(row => row.Tenant).Distinct();
        return [.. (await tenants.ToListAsync(_stopping.Token)).Union(_problems.Keys.Except([""]))];
    }

    private async Task<int> ForgetOldKeysAsync(DbContext db)
    {
        DateTime oldest = db.Now().UtcDateTime - options.KeyRetention;
        IQueryable<SavedHostCall> old = db.Rows<SavedHostCall>().Where(call => call.SavedAt < oldest);
        // On SQLite, even a deletion of nothing would contend with the application's writes.
        return await old.AnyAsync(_stopping.Token) ? await DeleteAsync(db, old) : 0;
    }

    private Task WakeAsync(string tenant)
    {
        lock (_passes)
        {
            if (_passes.TryGetValue(tenant, out var latest) && !latest.HasStarted)
                return latest.Pass;
            // The pass must not inherit the transaction or the request of the code that has committed.
            using (ExecutionContext.SuppressFlow())
                _passes[tenant] = (Task.Run(() => RunPassAsync(tenant, latest.Pass ?? Task.CompletedTask)), false);
            return _passes[tenant].Pass;
        }
    }

    private async Task RunPassAsync(string tenant, Task previous)
    {
        await previous;
        lock (_passes)
            _passes[tenant] = (_passes[tenant].Pass, HasStarted: true);
        try
        {
            var pass = new Pass();
            while (await WithContextAsync(db => RelayPageAsync(db, tenant, pass)) is { } pause)
                await Task.Delay(pause, _stopping.Token);
            if (pass.Held is [])
                _problems.TryRemove(tenant, out _);
        }
        catch (Exception failure)
        {
            Report(tenant, $"The events of tenant {tenant} wait in the outbox.", failure);
        }
        lock (_passes)
        {
            if (_passes[tenant].HasStarted)
                _passes.Remove(tenant);
        }
    }

    /// <returns>The pause before the next page; null if there is none.</returns>
    private async Task<TimeSpan?> RelayPageAsync(DbContext db, string tenant, Pass pass)
    {
        List<string> held = pass.Held;
        IQueryable<OutboxEvent> rows = db.Rows<OutboxEvent>().Where(row => row.Tenant == tenant);
        IQueryable<OutboxEvent> next = rows.Where(row => !held.Contains(row.Subject)).OrderBy(row => row.Number);
        List<OutboxEvent> page = await next.Take(PageRows).ToListAsync(_stopping.Token);
        List<OutboxEvent> done = [];
        long began = Stopwatch.GetTimestamp();
        try
        {
            if (pass.SingleRows == 0)
                await PublishTogetherAsync(page, tenant, pass, done);
            foreach (OutboxEvent row in page.Skip(done.Count).Where(row => !held.Contains(row.Subject)))
            {
                if (await TryPublishAsync(row, tenant, pass))
                    done.Add(row);
                if (Stopwatch.GetElapsedTime(began) > Slice)
                    return TimeSpan.Zero;
            }
            return page.Count == PageRows ? TimeSpan.Zero : null;
        }
        catch (QuotaExceededException tooFast) when (tooFast.RetryAfter is not null)
        {
            return Slice;
        }
        finally
        {
            List<long> numbers = done.ConvertAll(row => row.Number);
            List<string> ids = done.ConvertAll(row => row.EventId);
            // Another replica may have deleted these rows, and some databases then give their numbers to new ones.
            if (numbers.Count > 0)
                await DeleteAsync(db, rows.Where(row => numbers.Contains(row.Number) && ids.Contains(row.EventId)));
        }
    }

    private static IridiumEvent Read(OutboxEvent row) =>
        JsonSerializer.Deserialize<EventBody>(row.CloudEvent, ClientJson.Options)!.ToEvent();

    /// <summary>Publishes the first rows of a page at once, if the client can, up to one that fails.</summary>
    /// <param name="done">Gets the rows that were published.</param>
    private async Task PublishTogetherAsync(List<OutboxEvent> page, string tenant, Pass pass, List<OutboxEvent> done)
    {
        if (
            page.Count < 2
            || services.GetRequiredService<IIridiumClient>().ForTenant(tenant) is not IEventBatchPublisher client
        )
            return;
        List<EventReceipt> receipts = [];
        try
        {
            IridiumEvent[] events = [.. page.TakeWhile(row => row.Tenant == tenant).Select(Read)];
            await client.PublishAllAsync(events, receipts, _stopping.Token);
        }
        catch (Exception failure) when (failure is not (StoreUnavailableException or OperationCanceledException))
        {
            // The row is tried again alone, which finds out whether the fault is its own.
            if (failure is not QuotaExceededException { RetryAfter: not null } || receipts.Count == 0)
                pass.SingleRows = PageRows;
        }
        finally
        {
            done.AddRange(page.Take(receipts.Count));
        }
    }

    /// <summary>Publishes a row, or holds its subject if the fault lies with this event alone.</summary>
    private async Task<bool> TryPublishAsync(OutboxEvent row, string tenant, Pass pass)
    {
        List<string> held = pass.Held;
        IIridiumClient iridium = services.GetRequiredService<IIridiumClient>();
        try
        {
            // If the database ignores case, the pass also finds the rows of another tenant.
            await PublishAsync(iridium.ForTenant(row.Tenant), row, pass);
            pass.SingleRows = Math.Max(0, pass.SingleRows - 1);
            return true;
        }
        catch (Exception failure) when (failure is PayloadTooLargeException || !AffectsAllEvents(failure))
        {
            if (held is [])
                Report(tenant, $"Outbox row {row.Number} holds the events of '{row.Subject}' in {tenant}.", failure);
            held.Add(row.Subject);
            return false;
        }

        static bool AffectsAllEvents(Exception failure) =>
            failure is IridiumException or UnauthorizedAccessException or OperationCanceledException;
    }

    private async Task PublishAsync(IIridiumClient client, OutboxEvent row, Pass pass)
    {
        IridiumEvent published = Read(row);
        if (pass.Conflict?.Event != (row.Tenant, row.CloudEvent))
        {
            try
            {
                await client.PublishAsync(published, _stopping.Token);
                return;
            }
            catch (IdempotencyKeyConflictException conflict)
            {
                pass.Conflict = ((row.Tenant, row.CloudEvent), conflict);
                pass.SingleRows = PageRows;
            }
        }
        // No attempt can succeed, and the event is not the one that has this id. So it needs another, which is the
        // same in every replica.
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{published.Id}\n{published.Type}\n{published.Subject}"));
        string id = Convert.ToHexStringLower(hash, 0, 16);
        await client.PublishAsync(published with { Id = id }, _stopping.Token);
        LogNewId(pass.Conflict!.Value.Error, row.Number, id);
    }

    private async Task<T> WithContextAsync<T>(Func<DbContext, Task<T>> work)
    {
        await _permits.WaitAsync(_stopping.Token);
        try
        {
            await using AsyncServiceScope scope = services.CreateAsyncScope();
            return await work((DbContext)scope.ServiceProvider.GetRequiredService(contextType));
        }
        finally
        {
            _permits.Release();
        }
    }

    private Task<int> DeleteAsync<T>(DbContext db, IQueryable<T> rows)
        where T : class
    {
        if (db.Database.IsRelational())
            return rows.ExecuteDeleteAsync(_stopping.Token);
        db.RemoveRange(rows);
        return db.SaveChangesAsync(_stopping.Token);
    }

    /// <summary>Shows a problem in the health check, and logs it unless it only continues.</summary>
    private void Report(string tenant, string what, Exception failure)
    {
        if (_problems.GetValueOrDefault(tenant).What != what && !_stopping.IsCancellationRequested)
            LogProblem(failure, what);
        _problems[tenant] = (what, failure.Message);
    }

    [LoggerMessage(1, LogLevel.Warning, "{Problem} The relay keeps trying.")]
    private partial void LogProblem(Exception failure, string problem);

    [LoggerMessage(2, LogLevel.Warning, "Outbox row {Row} has the id of another event. It was published as {Id}.")]
    private partial void LogNewId(Exception conflict, long row, string id);

    private sealed class Pass
    {
        /// <summary>The subjects of the rows that it could not publish.</summary>
        public List<string> Held { get; } = [];

        /// <summary>How many rows it publishes one by one before the next batch.</summary>
        /// <remarks>If a rejected batch were repeated at once, it would use the rate that a single row needs.</remarks>
        public int SingleRows { get; set; }

        /// <summary>The latest event whose id was taken. Trying that id again could use all of a low rate.</summary>
        public ((string Tenant, string CloudEvent) Event, Exception Error)? Conflict { get; set; }
    }
}
