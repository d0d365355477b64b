using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Iridium.Benchmarks.Calls;
using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Operations;

namespace Iridium.Benchmarks.Workers;

/// <summary>A worker, as the HTTP API describes it.</summary>
/// <param name="Owner">Null for the spare.</param>
internal sealed record WorkerRow(int ProcessId, string? Owner, bool RunsTools, int Programs, bool IsReady);

/// <summary>A daemon of the tool with an empty store, and a client that acts for any of its tenants.</summary>
/// <remarks>
/// A tenant starts in a shared worker, and gets its own after its deploy, so that no process is started only to
/// compile.
/// </remarks>
internal sealed class TenantNode : IDisposable
{
    public const string Shared = "shared:free";

    private readonly BenchmarkStore _store = new();
    private readonly ToolService _tool;

    /// <param name="settings">The content of a configuration file.</param>
    public TenantNode(string settings = "", params (string Name, string Value)[] variables)
    {
        string file = Path.Combine(_store.Folder, "settings.conf");
        File.WriteAllText(file, settings);
        _tool = new ToolService(
            _store.Location,
            _store.Folder,
            "node1",
            [("IRIDIUM_CONFIG", file), (BenchmarkIsolation.Variable, Shared), .. variables]
        );
        _tool.WaitUntilReady();
    }

    public Process Process => _tool.Process;

    /// <summary>Gives a tenant the deployment <c>service</c>.</summary>
    /// <param name="source">Null for a counter, whose image no other tenant has.</param>
    public async Task AddTenantAsync(string tenant, bool isDedicated, string? source = null)
    {
        source ??= $"OWNER = '{tenant}'\n{CallsBenchmark.Counter}";
        await SendAsync(HttpMethod.Put, tenant, "deployments/service", new { source });
        if (isDedicated)
            await SendAsync(HttpMethod.Put, tenant, $"tenants/{tenant}/isolation", new { isolation = "dedicated" });
    }

    /// <summary>Calls a counter, checks its new total, and returns the milliseconds that this took.</summary>
    public async Task<double> AddAsync(string tenant, int key, long total)
    {
        long start = Stopwatch.GetTimestamp();
        string reply = await SendAsync(HttpMethod.Post, tenant, $"call/service/{key}/add", (int[])[1]);
        return long.Parse(reply) == total
            ? Stopwatch.GetElapsedTime(start).TotalMilliseconds
            : throw new InvalidOperationException($"Counter {key} of {tenant} returned {reply} instead of {total}.");
    }

    /// <summary>Sets one of the <see cref="HostilePrograms"/> to work.</summary>
    public Task BeginAsync(string tenant, int key) =>
        SendAsync(HttpMethod.Post, tenant, $"send/service/{key}/begin", Array.Empty<int>());

    public WorkerRow[] ListWorkers() =>
        _tool
            .Client.GetFromJsonAsync<JsonElement>("/api/cluster")
            .Result.GetProperty("status")
            .GetProperty("workers")
            .Deserialize<WorkerRow[]>(JsonSerializerOptions.Web)!;

    public WorkerRow WorkerOf(string tenant) =>
        ListWorkers().Single(worker => worker.Owner == tenant && !worker.RunsTools);

    public void WaitForSpare() =>
        ToolService
            .PollAsync(() => Task.FromResult(ListWorkers().Any(worker => worker is { Owner: null, IsReady: true })))
            .Wait();

    public void Dispose()
    {
        _tool.Dispose();
        _store.Dispose();
    }

    public async Task<string> SendAsync(HttpMethod method, string tenant, string path, object body)
    {
        using var request = new HttpRequestMessage(method, $"/api/{path}") { Content = JsonContent.Create(body) };
        request.Headers.Add("Iridium-Tenant", tenant);
        using HttpResponseMessage response = await _tool.Client.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode
            ? text
            : throw new HttpRequestException($"{path} of {tenant} failed with {response.StatusCode}: {text}");
    }
}
