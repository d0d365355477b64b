using System.Collections.Concurrent;
using System.Threading.Channels;
using Iridium.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Iridium.EntityFrameworkCore.Tests;

/// <summary>An application with a real node. Its relay does not poll, so only a commit or the clock wakes it.</summary>
internal sealed class Shop : IAsyncDisposable, ILoggerProvider, ILogger
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static readonly OutboxOptions NoPolls = new() { PollInterval = TimeSpan.FromHours(1) };

    private const string Rules = """
        import host
        from iridium import on

        @on("counted", per="subject", serial=True)
        def count(event): host.seen(event.data.number)
        """;

    private readonly Channel<int> _seen = Channel.CreateUnbounded<int>();
    private IridiumTestHost _host = null!;

    public TestDatabase Database { get; } = new();

    public ConcurrentQueue<string> Warnings { get; } = [];

    public IServiceProvider Services => _host.Services;

    public IIridiumAdmin Acme => _host.Client.ForTenant("acme");

    public IridiumTestClock Clock => _host.Clock;

    /// <param name="configure">Runs first, so its registration of the context wins.</param>
    public static async Task<Shop> StartAsync(Action<IIridiumBuilder, TestDatabase>? configure = null)
    {
        var shop = new Shop();
        shop._host = await IridiumTestHost.StartAsync(services =>
        {
            IIridiumBuilder iridium = services.AddIridium().AddEvent<Counted>("counted").UseOutbox<ShopDb>(NoPolls);
            iridium.AddHostFunctions(host => host.Add("seen", (int number) => shop._seen.Writer.TryWrite(number)));
            configure?.Invoke(iridium, shop.Database);
            if (!services.Any(service => service.ServiceType == typeof(DbContextOptions<ShopDb>)))
                services.AddDbContext<ShopDb>(options => TestDatabase.Use(options, shop.Database.Location));
            services.AddSingleton<ILoggerProvider>(shop).AddHealthChecks();
        });
        await shop.DeployAsync("acme");
        return shop;
    }

    public Task DeployAsync(string tenant) =>
        _host.Client.ForTenant(tenant).DeployAsync("rules", new ProgramSource(Rules, "rules.py"));

    public ShopDb Open() => Services.CreateScope().ServiceProvider.GetRequiredService<ShopDb>();

    public async Task PublishAsync(string tenant, string subject, params int[] numbers)
    {
        await using ShopDb db = Open();
        foreach (int number in numbers)
            db.Publish(tenant, new Counted(number), subject);
        await db.SaveChangesAsync();
    }

    /// <summary>Waits for the next call of the handler, without waking the relay.</summary>
    public Task<int> NextAsync() => _seen.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    /// <summary>Waits for rest, and returns the numbers that the handler has seen since the last reading.</summary>
    public async Task<List<int>> SeenAsync()
    {
        await Clock.AdvanceAsync(TimeSpan.Zero);
        List<int> seen = [];
        while (_seen.Reader.TryRead(out int number))
            seen.Add(number);
        return seen;
    }

    public async Task<HealthReportEntry> HealthAsync() =>
        (await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["iridium-outbox-ShopDb"];

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        Database.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) =>
        categoryName.StartsWith("Iridium.EntityFrameworkCore", StringComparison.Ordinal)
            ? this
            : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

    void ILogger.Log<T>(LogLevel level, EventId id, T state, Exception? failure, Func<T, Exception?, string> format) =>
        Warnings.Enqueue(format(state, failure));

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    IDisposable? ILogger.BeginScope<T>(T state) => null;

    void IDisposable.Dispose() { }
}
