using System.Diagnostics;
using System.Threading.Channels;
using Iridium.Actors;
using Iridium.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Benchmarks.Durable;

/// <summary>The latency and the rate of events that an application saves with EF Core.</summary>
internal sealed class OutboxBenchmark : IBenchmark
{
    private const string Source = """
        import host
        from iridium import on

        @on("saved", per="subject")
        def saved(event): host.started()
        """;

    public string Verb => "outbox";

    public string Summary => "the time from an application's commit to a handler's start, and one tenant's rate";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        Channel<long> starts = Channel.CreateUnbounded<long>();
        using var store = new BenchmarkStore();
        using (
            var empty = new ApplicationDb(OptionsFor(store, new DbContextOptionsBuilder()).UseIridiumOutbox().Options)
        )
        {
            if (BenchmarkStore.IsPostgreSql)
                empty.GetService<IRelationalDatabaseCreator>().CreateTables();
            else
                empty.Database.EnsureCreated();
        }
        using var node = new BenchmarkNode(
            iridium => iridium.Store.Location = store.Location,
            host: host => host.Add("started", () => starts.Writer.TryWrite(Stopwatch.GetTimestamp())),
            register: services =>
                services.AddDbContext<ApplicationDb>(db => OptionsFor(store, db)).AddIridiumOutbox<ApplicationDb>()
        );
        node.Client.DeployAsync("desk", new ProgramSource(Source, "desk.py")).Wait();

        // From the return of SaveChanges until the last handler has called the host.
        TimeSpan Time(int events)
        {
            Thread.Sleep(20);
            using IServiceScope scope = node.Services.CreateScope();
            var db = scope.ServiceProvider.GetRequiredService<ApplicationDb>();
            for (int number = 0; number < events; number++)
                db.Publish(node.Client.Tenant, new IridiumEvent("saved", number) { Subject = $"{number % 100}" });
            db.SaveChanges();
            long committed = Stopwatch.GetTimestamp();
            long last = Enumerable.Range(0, events).Max(_ => starts.Reader.ReadAsync().AsTask().Result);
            return Stopwatch.GetElapsedTime(committed, last);
        }

        int backlog = options.Scaled(5000);
        Time(backlog);
        yield return Duel.Once(
            $"from the application's commit to the handler's start, on an idle node, {BenchmarkStore.Kind}",
            "ms",
            () => Duel.Median(Enumerable.Range(0, options.Scaled(200)).Select(_ => Time(1).TotalMilliseconds)),
            "50"
        );
        yield return Duel.Once("events of one tenant's backlog", "/s", () => backlog / Time(backlog).TotalSeconds);
    }

    private static DbContextOptionsBuilder OptionsFor(BenchmarkStore store, DbContextOptionsBuilder db) =>
        BenchmarkStore.IsPostgreSql ? db.UseNpgsql(store.Location) : db.UseSqlite($"Data Source={store.Folder}/app.db");

    private sealed class ApplicationDb(DbContextOptions options) : DbContext(options);
}
