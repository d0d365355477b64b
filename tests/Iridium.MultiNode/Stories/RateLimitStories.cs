using System.Diagnostics;
using System.Net;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>A server behind a rate limit records its peaks, while the nodes that keep the limit fail.</summary>
[Trait("Category", "Long"), Trait("Category", "PostgreSQL")]
public sealed class RateLimitStories(ITestOutputHelper output) : StoreStories(output)
{
    private const int PerSecond = 20;
    private const int Concurrency = 3;
    private const int Tenants = 6;
    private const int CallsOfTenant = 50;

    private const string Source = """
        import asyncio
        from iridium import call, http
        async def sync(url, count):
            await asyncio.gather(*[call(http.get, f"{url}/{number}") for number in range(count)])
        """;

    private protected override string HeartbeatPause => "4s";

    private protected override string PassivateAfter => "200ms";

    [Fact]
    public async Task A_server_sees_no_more_than_its_limit_through_a_kill_and_a_pause_of_the_issuer()
    {
        using var server = new Downstream(FreePort());
        List<StoreNode> nodes = [.. await FormOnPostgres(3)];
        NodeApi api = nodes[0].Api;
        var limit = new
        {
            perSecond = PerSecond,
            concurrency = Concurrency,
            hosts = (string[])["127.0.0.1"],
        };
        await api.Retry(HttpMethod.Put, "rate-limits/crm", limit);
        NodeApi[] tenants = [.. Enumerable.Range(0, Tenants).Select(number => api with { Tenant = $"t{number}" })];
        foreach (NodeApi tenant in tenants)
        {
            await api.Retry(HttpMethod.Put, $"tenants/{tenant.Tenant}/grants", new { privateHosts = limit.hosts });
            await tenant.Deploy("contacts", Source);
        }
        foreach (NodeApi tenant in tenants)
        {
            object[] arguments = [$"{server.Url}{tenant.Tenant}", CallsOfTenant];
            await tenant.Retry(HttpMethod.Post, "send/contacts/sync", arguments, key: "sync");
        }

        await UntilServed(70);
        await (await TakeIssuer()).Process.Kill();
        await UntilServed(server.Served + 70);
        (int InASecond, int AtOnce) throughKill = server.Peaks;
        StoreNode paused = await TakeIssuer();
        await paused.Process.Send("STOP");
        await UntilServed(server.Served + 40);
        await paused.Process.Send("CONT");
        await UntilServed(Tenants * CallsOfTenant);

        Output.WriteLine($"The most in a second and at once: {throughKill} with the kill, {server.Peaks} in all.");
        // On a busy machine, the calls that have permits can arrive together with later ones.
        Assert.InRange(throughKill.InASecond, 1, PerSecond + 1 + Concurrency);
        Assert.InRange(throughKill.AtOnce, 1, Concurrency);
        Assert.InRange(server.Peaks.InASecond, 1, PerSecond + 1 + 2 * Concurrency);
        Assert.InRange(server.Peaks.AtOnce, 1, 2 * Concurrency);
        await Wait.Until(
            "no permit and no waiting call is left",
            async () => $"{await nodes[0].Api.Get("rate-limits/crm")}",
            state => state.Contains("\"running\":0,\"waiting\":0,", StringComparison.Ordinal)
        );

        Task UntilServed(int count) =>
            Wait.Until($"{count} calls are served", () => Task.FromResult(server.Served), served => served >= count);

        async Task<StoreNode> TakeIssuer()
        {
            string? alias = (await nodes[0].Api.Get("rate-limits/crm")).GetProperty("node").GetString();
            StoreNode issuer = nodes.Single(node => node.Name == alias);
            nodes.Remove(issuer);
            return issuer;
        }
    }

    /// <summary>Records its peaks.</summary>
    private sealed class Downstream : IDisposable
    {
        /// <summary>It makes requests overlap. The test's bounds hold however long it takes.</summary>
        private static readonly TimeSpan ServiceTime = TimeSpan.FromMilliseconds(100);

        private readonly HttpListener _listener = new();
        private readonly HashSet<string> _paths = [];
        private readonly Queue<long> _latestSecond = [];
        private int _running;

        public Downstream(int port)
        {
            Url = $"http://127.0.0.1:{port}/";
            _listener.Prefixes.Add(Url);
            _listener.Start();
            _ = Task.Run(async () =>
            {
                while (true)
                    _ = ServeAsync(await _listener.GetContextAsync());
            });
        }

        public string Url { get; }

        /// <summary>The number of different calls. One that a fault has interrupted is made twice.</summary>
        public int Served => _paths.Count;

        public (int InASecond, int AtOnce) Peaks { get; private set; }

        public void Dispose() => _listener.Close();

        private async Task ServeAsync(HttpListenerContext context)
        {
            lock (_paths)
            {
                while (_latestSecond.TryPeek(out long at) && Stopwatch.GetElapsedTime(at).TotalSeconds >= 1)
                    _latestSecond.Dequeue();
                _latestSecond.Enqueue(Stopwatch.GetTimestamp());
                _paths.Add(context.Request.RawUrl!);
                _running++;
                Peaks = (Math.Max(Peaks.InASecond, _latestSecond.Count), Math.Max(Peaks.AtOnce, _running));
            }
            await Task.Delay(ServiceTime);
            lock (_paths)
                _running--;
            context.Response.Close();
        }
    }
}
