using System.Diagnostics;
using System.Net.Http.Json;
using Iridium.Benchmarks.Operations;
using Iridium.Tests;

namespace Iridium.Benchmarks.Postgres;

/// <summary>
/// Daemons of the tool on a PostgreSQL server of their own, each behind a proxy. Node 0 is the oldest, and runs the
/// scheduler. The deployment <c>c</c> exists in the tenants <c>default</c> and <c>other</c>.
/// </summary>
internal sealed class ProxiedCluster : IDisposable
{
    private const string Source = """
        import asyncio
        from iridium import call, instance, send
        total = 0

        def add(number):
            global total
            total += number
            return total

        async def workflow(_):
            for _ in range(3):
                await call(instance("c", "hot").add, 1)
            await asyncio.sleep(0.01)

        def arm(seconds):
            send(instance("c", "alarms").add, 1, after=seconds)
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("iridium-bench-");
    private readonly List<ToolService> _nodes = [];
    private readonly List<PostgresProxy> _proxies = [];

    /// <param name="hocon">The settings that differ from the defaults.</param>
    public ProxiedCluster(int count, string hocon = "")
    {
        string settings = Path.Combine(_folder.FullName, "iridium.conf");
        File.WriteAllText(settings, hocon);
        try
        {
            for (int node = 0; node < count; node++)
            {
                _proxies.Add(new PostgresProxy(Server.Owner));
                string store = _proxies[node].ConnectionString;
                _nodes.Add(new ToolService(store, _folder.FullName, $"node{node}", ("IRIDIUM_CONFIG", settings)));
                _nodes[node].WaitUntilReady();
            }
            Task.WaitAll(_nodes.Select(node => node.WaitForMembersAsync(count)));
            foreach (string tenant in (string[])["default", "other"])
                SendAsync(0, HttpMethod.Put, "deployments/c", new { source = Source }, tenant).Wait();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public PostgresServer Server { get; } = PostgresServer.StartAsync().Result;

    public IReadOnlyList<PostgresProxy> Proxies => _proxies;

    public static string NewKey() => $"{Guid.NewGuid():N}";

    /// <summary>Calls a function of an instance through a node, once.</summary>
    public Task<string> CallAsync(
        int node,
        string instance,
        string function = "add",
        int argument = 1,
        string tenant = "default",
        string? key = null
    ) => SendAsync(node, HttpMethod.Post, $"call/c/{instance}/{function}", (int[])[argument], tenant, key);

    /// <summary>Adds a number as a careful client does: with an idempotency key, until it has a result.</summary>
    public async Task<long> AddWithRetriesAsync(int node, string instance, int number = 1, string tenant = "default")
    {
        string key = NewKey();
        string path = $"call/c/{instance}/add?timeout=3s";
        using var retries = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return long.Parse(await SendAsync(node, HttpMethod.Post, path, (int[])[number], tenant, key));
            }
            catch (HttpRequestException) when (Stopwatch.GetElapsedTime(began) < Patience)
            {
                await retries.WaitForNextTickAsync();
            }
        }
    }

    /// <summary>Creates an instance, and moves it to a node.</summary>
    public void Place(string instance, int node, string tenant = "default")
    {
        CallAsync(node, instance, argument: 0, tenant: tenant).Wait();
        SendAsync(node, HttpMethod.Post, $"programs/c/{instance}/-/move", new { node = $"node{node}" }, tenant).Wait();
    }

    public void Kill(int node) => _nodes[node].Process.Kill();

    public void SetLatency(int milliseconds) =>
        _proxies.ForEach(proxy => proxy.Latency = TimeSpan.FromMilliseconds(milliseconds));

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _proxies.ForEach(proxy => proxy.Dispose());
        Server.DisposeAsync().AsTask().Wait();
        _folder.Delete(recursive: true);
    }

    private async Task<string> SendAsync(
        int node,
        HttpMethod method,
        string path,
        object body,
        string tenant,
        string? key = null
    )
    {
        using var request = new HttpRequestMessage(method, $"/api/{path}") { Content = JsonContent.Create(body) };
        request.Headers.Add("Iridium-Tenant", tenant);
        if (key is not null)
            request.Headers.Add("Idempotency-Key", key);
        using HttpResponseMessage response = await _nodes[node].Client.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{method} {path} failed: {text}");
    }
}
