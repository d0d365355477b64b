using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.AspNetCore;
using Iridium.Benchmarks.Calls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Iridium.Benchmarks.Instances;

/// <summary>The settings of a <see cref="CounterServer"/> that differ from Iridium's defaults.</summary>
internal sealed record ServerSettings(string Store, string Alias = "node1")
{
    /// <summary>The tenant that owns the programs, and to which the callers' token is bound.</summary>
    public string Tenant { get; init; } = ProgramId.DefaultTenant;

    /// <summary>Null for the <see cref="BenchmarkIsolation"/>.</summary>
    public string? Isolation { get; init; }

    public TimeSpan? PassivateAfter { get; init; }

    /// <summary>The port for Akka.Remote; null for a node without a cluster.</summary>
    public int? Port { get; init; }

    public int? SeedPort { get; init; }
}

/// <param name="Transactions">The store's write transactions, except renewals of the lease.</param>
internal sealed record ServerStatus(long Transactions);

/// <summary>
/// A node in a process of its own, which serves Iridium's HTTP API to callers with a token. Its other routes only
/// prepare and observe the benchmarks. It stops when its input is closed.
/// </summary>
internal static class CounterServer
{
    public const string Verb = "serve";
    public const string Ready = "ready at ";

    private const int PageSize = 100;

    private static long _transactions;

    public static async Task<int> RunAsync(string json)
    {
        using MeterListener listener = CountTransactions();
        using var active = new ActivePrograms();
        ServerSettings settings = JsonSerializer.Deserialize<ServerSettings>(json)!;
        await using WebApplication app = Build(settings);
        IridiumClient client = app.Services.GetRequiredService<IridiumClient>().ForTenant(settings.Tenant);
        var cluster = app.Services.GetRequiredService<IridiumCluster>();
        app.MapIridiumApi();
        app.MapPost("/counter/{key}/start", async (string key, string node) =>
        {
            ProgramHandle program = client.GetProgram("counter", key);
            await program.StartAsync(node);
            return (await program.DescribeAsync()).Node;
        });
        app.MapPost("/deploy", () =>
            client.DeployAsync("counter", new ProgramSource(CallsBenchmark.Counter, "counter.py"))
        );
        WorkflowsBenchmark.Map(app, client);
        app.MapPost("/list", (ProgramQuery query) => TimePageAsync(client, query));
        app.MapGet("/status", () => new ServerStatus(Interlocked.Read(ref _transactions)));
        app.MapPost("/wait/passivated", (CancellationToken aborted) => active.WhenNone().WaitAsync(aborted));
        app.MapPost("/wait/members", (int count, CancellationToken aborted) =>
            WaitForMembersAsync(cluster, count, aborted)
        );
        await app.StartAsync();
        await cluster.WaitUntilReadyAsync();
        IssuedToken token = await app
            .Services.GetRequiredService<IIridiumTokens>()
            .CreateAsync(settings.Alias, IridiumRoles.Call, settings.Tenant);
        Console.WriteLine($"{Ready}{app.Urls.Single()} {token.Secret}");
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        await app.StopAsync();
        return 0;
    }

    private static WebApplication Build(ServerSettings settings)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder
            .Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .SetMinimumLevel(LogLevel.Warning)
            .AddFilter("Akka", settings.Port is null ? LogLevel.Warning : LogLevel.None);
        builder
            .Services.AddRoutingCore()
            .AddIridium(options =>
            {
                (options.Store.Location, options.Node.Alias) = (settings.Store, settings.Alias);
                options.Isolation.Default = settings.Isolation!;
                // The limit is still checked, but no round reaches it.
                options.Limits.MaxStoredBytesPerTenant = 1L << 40;
                options.Node.PassivateAfter = settings.PassivateAfter ?? options.Node.PassivateAfter;
            })
            .AddHostFunctions(WorkflowsBenchmark.AddFunctions);
        builder.Services.AddAuthentication().AddIridiumTokens();
        builder.Services.Configure<IridiumApiOptions>(api => api.RequireAuthentication = true);
        builder.Services.AddAkka("bench", akka =>
        {
            akka.ConfigureLoggers(loggers =>
                loggers.ClearLoggers().AddLoggerFactory().LogLevel = Akka.Event.LogLevel.WarningLevel
            );
            if (settings.Port is { } port)
            {
                akka.WithRemoting("127.0.0.1", port)
                    .WithClustering(
                        new ClusterOptions { SeedNodes = [$"akka.tcp://bench@127.0.0.1:{settings.SeedPort}"] }
                    )
                    .WithFastFailover();
            }
            akka.WithIridium();
        });
        return builder.Build();
    }

    /// <summary>Waits until this many members are up and have introduced themselves.</summary>
    private static async Task WaitForMembersAsync(
        IridiumCluster cluster,
        int count,
        CancellationToken cancellationToken
    )
    {
        // The subscription comes first, so that no change is missed.
        await using IAsyncEnumerator<NodeEvent> events = cluster
            .SubscribeAsync(cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        while (
            (await cluster.GetMembersAsync(cancellationToken)).Count(member =>
                member is { Status: "Up", Alias: not null }
            ) < count
        )
        {
            if (!await events.MoveNextAsync())
                throw new InvalidOperationException("The node stopped before the cluster had formed.");
        }
    }

    private static async Task<double> TimePageAsync(IridiumClient client, ProgramQuery query)
    {
        long start = Stopwatch.GetTimestamp();
        int count = 0;
        await foreach (ProgramDescription _ in client.ListProgramsAsync(query))
        {
            if (++count == PageSize)
                break;
        }
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    private static MeterListener CountTransactions()
    {
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Meter.Name: "Iridium", Name: "iridium.store.transactions" })
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (_, count, tags, _) =>
            {
                foreach (KeyValuePair<string, object?> tag in tags)
                {
                    if (tag is { Key: "db.operation.name", Value: not "lease" })
                        Interlocked.Add(ref _transactions, count);
                }
            }
        );
        listener.Start();
        return listener;
    }
}
