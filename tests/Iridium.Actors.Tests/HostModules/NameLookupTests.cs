using System.Collections.Concurrent;
using System.Net;
using Iridium.Actors.HostModules;

namespace Iridium.Actors.Tests.HostModules;

public sealed class NameLookupTests : IDisposable
{
    private readonly ConcurrentQueue<(string Host, bool IsOnPool)> _started = [];
    private readonly ManualResetEventSlim _answers = new();
    private readonly NameLookups _lookups;

    public NameLookupTests() => _lookups = new NameLookups(Resolve);

    public void Dispose() => _answers.Set();

    [Fact]
    public async Task Abandoned_lookups_count_against_their_tenant_alone_and_block_no_thread_of_the_pool()
    {
        for (int request = 0; request < 100; request++)
        {
            using var timeout = new CancellationTokenSource();
            Task lookup = FindAsync("evil", $"{request}.slow", timeout.Token);
            await timeout.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => lookup);
        }
        await TestNode.Until(() => _started.Count >= NameLookups.MaxPerTenant);
        Task<IPAddress[]> waiting = FindAsync("evil", "api.test");

        Assert.Single(await FindAsync("good", "api.test"));
        Assert.Single(await FindAsync("evil", "127.0.0.1"));
        Assert.False(waiting.IsCompleted);
        _answers.Set();

        Assert.Single(await waiting);
        Assert.Equal(NameLookups.MaxPerTenant + 2, _started.Count);
        Assert.DoesNotContain(_started, lookup => lookup.IsOnPool);
    }

    [Fact]
    public async Task One_slow_name_does_not_hold_up_its_tenants_other_names()
    {
        Task slow = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => FindAsync("acme", "one.slow")));

        Assert.Single(await FindAsync("acme", "api.test"));

        _answers.Set();
        await slow;
    }

    [Fact]
    public async Task The_name_of_the_proxy_is_looked_up_outside_the_pool_too()
    {
        await using WebServer proxy = await WebServer.StartAsync();
        var options = new HttpOptions { Proxy = $"http://proxy.test:{proxy.MirrorPort}" };
        using var transport = new HttpTransport(options, new HttpNetwork { Resolve = Resolve });
        var request = OutgoingRequest.Parse("GET", "http://api.test", [], []);

        await Assert.ThrowsAsync<Palladium.HostException>(() =>
            transport.SendAsync(request, [IPAddress.Loopback], beginSending: null, default).WaitAsync(TestNode.Patience)
        );

        Assert.Equal([("proxy.test", false)], _started.Distinct());
    }

    private Task<IPAddress[]> FindAsync(string tenant, string host, CancellationToken cancellationToken = default) =>
        _lookups.FindAsync(tenant, host, cancellationToken).WaitAsync(TestNode.Patience, CancellationToken.None);

    private IPAddress[] Resolve(string host)
    {
        _started.Enqueue((host, Thread.CurrentThread.IsThreadPoolThread));
        if (host.EndsWith(".slow"))
            _answers.Wait();
        return [IPAddress.Loopback];
    }
}
