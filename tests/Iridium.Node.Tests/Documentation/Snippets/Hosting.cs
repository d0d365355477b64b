using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Dashboard;
using Iridium.Palladium;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Documentation.Snippets;

/// <summary>
/// Snippets about Iridium.Actors, Iridium.AspNetCore and Iridium.Dashboard. The compiler checks them.
/// </summary>
internal static class Hosting
{
    public static void Register(WebApplicationBuilder builder)
    {
        // begin-snippet: register
        builder.Services.AddIridium().UseSqlite("programs.db");
        // end-snippet
    }

    public static void Translate(WebApplicationBuilder builder)
    {
        // begin-snippet: translate-console
        builder.Services.AddLocalization();
        WebApplication app = builder.Build();
        app.UseRequestLocalization("en", "de");
        // end-snippet
    }

    public static void UsePostgreSql(WebApplicationBuilder builder)
    {
        // begin-snippet: tutorial-cluster
        builder
            .Services.AddIridium(options => options.Node.Alias = $"process-{Environment.ProcessId}")
            .UsePostgreSql(builder.Configuration.GetConnectionString("Iridium")!)
            .UseCluster("127.0.0.1")
            .AddHostModule<Payments>("payments");
        // end-snippet
    }

    public static void UseCluster(WebApplicationBuilder builder, string connectionString)
    {
        // begin-snippet: use-cluster
        builder
            .Services.AddIridium()
            .UsePostgreSql(connectionString)
            .UseCluster("10.0.0.7", port: 31000, bindHost: "0.0.0.0", bindPort: 8110);
        // end-snippet
    }

    public static void RotatePassword(
        WebApplicationBuilder builder,
        Func<CancellationToken, ValueTask<string>> getPassword
    )
    {
        // begin-snippet: rotate-password
        builder
            .Services.AddIridium()
            .UsePostgreSql("Host=db;Database=shop;Username=shop", source =>
                source.UsePeriodicPasswordProvider(
                    (_, cancellationToken) => getPassword(cancellationToken),
                    successRefreshInterval: TimeSpan.FromMinutes(10),
                    failureRefreshInterval: TimeSpan.FromSeconds(5)
                )
            );
        // end-snippet
    }

    public static void MapProbes(WebApplicationBuilder builder)
    {
        // begin-snippet: probes
        builder.Services.AddHealthChecks().AddIridium();

        var app = builder.Build();
        app.MapHealthChecks("/health/live", new() { Predicate = _ => false });
        app.MapHealthChecks("/health/ready");
        // end-snippet
    }

    public static void UseSeedNodes(WebApplicationBuilder builder, string connectionString)
    {
        // begin-snippet: seed-nodes
        builder.Services.AddIridium(options => options.Node.Alias = "node1").UsePostgreSql(connectionString);
        builder.Services.AddAkka("shop", akka =>
            akka.WithRemoting("127.0.0.1", 8110)
                .WithClustering(new ClusterOptions { SeedNodes = ["akka.tcp://shop@127.0.0.1:8110"] })
                .WithStoreDowning()
                .WithFastFailover()
                .WithIridium()
        );
        // end-snippet
    }

    public static async Task DeployAsync(IIridiumClient iridium)
    {
        // begin-snippet: deploy
        var source = new ProgramSource(File.ReadAllText("cart.py"), "cart.py")
        {
            Modules = new Dictionary<string, PythonModule> { ["tax"] = new(File.ReadAllText("tax.py"), "tax.py") },
        };
        Deployment deployment = await iridium.DeployAsync("cart", source);
        // end-snippet
    }

    public static async Task CallAsync(IIridiumClient iridium)
    {
        // begin-snippet: call
        IProgramHandle cart = iridium.GetProgram("cart", "ada");
        int total = await cart.CallAsync<int>("add", ["tea", 2], new CallOptions { IdempotencyKey = "request-17" });

        CallId id = await cart.SendAsync("check_out", []); // returns once the call is committed
        string receipt = await iridium.GetResultAsync<string>(id); // on any node, now or later

        int kinds = await cart.QueryAsync<int>("len(items)"); // changes nothing
        total = await iridium.GetProxy<ICart>("cart", "ada").AddAsync("mug", 1);
        // end-snippet
    }

    public static async Task ApproveAsync(IIridiumClient iridium)
    {
        // begin-snippet: workflow
        IProgramHandle order = iridium.GetProgram("order", "7");
        // CallAsync would wait for the approval
        CallId id = await order.SendAsync("place", ["ada", 4500, new[] { "lamp" }]);
        string status = await order.QueryAsync<string>("status");

        await order.CallAsync<object>("approve", []); // days later, on any node
        status = await iridium.GetResultAsync<string>(id);
        // end-snippet
    }

    public static async Task SpawnAsync(IIridiumAdmin iridium)
    {
        // begin-snippet: spawn
        var script = new ProgramSource(File.ReadAllText("till.py"), "till.py");
        IProgramAdmin till = await iridium.SpawnAsync(script, new SpawnOptions { Name = "till" });
        await till.WriteLineAsync("tea 3.50");
        await till.WriteLineAsync("");
        await foreach (OutputChunk chunk in till.ReadOutputAsync(follow: true))
            Console.Write(chunk.Text);
        // end-snippet
    }

    public static void MapApi(WebApplicationBuilder builder)
    {
        // begin-snippet: map-api
        // optional: accepts the tokens of `iridium token create`
        builder.Services.AddAuthentication().AddIridiumTokens();
        builder.Services.AddHealthChecks().AddIridium();

        var app = builder.Build();
        app.MapIridiumApi("/iridium");
        app.MapHealthChecks("/health/ready");
        // end-snippet
    }

    public static void MapDashboard(WebApplication app)
    {
        // begin-snippet: map-dashboard
        app.MapIridiumDashboard("/dashboard").RequireAuthorization("Operators");
        app.MapIridiumDashboard("/status", new IridiumDashboardOptions { IsReadOnly = true }).RequireAuthorization();
        // end-snippet
    }

    public static void AddDelegates(
        WebApplicationBuilder builder,
        Func<string, CancellationToken, Task<decimal>> lookUpRate
    )
    {
        // begin-snippet: host-delegates
        builder
            .Services.AddIridium()
            .AddHostFunctions(host =>
                host.Add("notify", (string text) => Console.WriteLine(text)) // from host import notify
                    .Add(
                        "rates.of",
                        (string currency, CancellationToken stop) => lookUpRate(currency, stop),
                        new HostFunctionOptions { IsAsync = true }
                    )
            ); // await rates.of("EUR")
        // end-snippet
    }

    public static async Task ManageTenantAsync(IIridiumTenants tenants)
    {
        // begin-snippet: tenant-usage
        TenantUsage usage = (await tenants.GetAsync("acme"))!.Usage;
        Console.WriteLine(
            $"{usage.Programs} programs, {usage.Calls} calls, {usage.Fuel} fuel, {usage.StoredBytes} bytes"
        );
        // end-snippet
    }

    public static async Task GrantAsync(IIridiumTenants tenants, IIridiumAdmin iridium, string stripeKey)
    {
        // begin-snippet: tenant-grants
        await tenants.SetGrantsAsync(
            "acme",
            new Grants
            {
                HostModules = ["kv", "http", "billing"],
                HttpHosts = ["api.stripe.com"],
                EndPrograms = false,
            }
        );
        // end-snippet

        // begin-snippet: tenant-secret
        var use = new SecretUse
        {
            Host = "api.stripe.com",
            Paths = ["/v1/refunds"],
            Header = "Authorization",
            Template = "Bearer {value}",
        };
        await iridium.ForTenant("acme").Secrets.SetAsync("stripe", stripeKey, use);
        // end-snippet
    }

    public static void Configure(WebApplicationBuilder builder)
    {
        // begin-snippet: configure
        builder.Services.AddIridium(builder.Configuration.GetSection("Iridium"));
        builder.Services.Configure<IridiumOptions>(options => options.Vm.MaxHeapBytes = 16 << 20);
        // end-snippet
    }
}

internal interface IWebhooks
{
    Task<string[]> ListAsync(string tenant, CancellationToken cancellationToken);

    Task PostAsync(string tenant, string name, string text, CancellationToken cancellationToken);
}

// begin-snippet: tenant-host-functions
internal sealed class CustomerHooks(IWebhooks webhooks) : ITenantHostFunctions
{
    public async Task AddAsync(string tenant, HostFunctions host, CancellationToken cancellationToken)
    {
        foreach (string name in await webhooks.ListAsync(tenant, cancellationToken))
            host.Add($"hooks.{name}", (string text, CancellationToken stop) =>
                webhooks.PostAsync(tenant, name, text, stop)
            );
    }
}

// end-snippet
