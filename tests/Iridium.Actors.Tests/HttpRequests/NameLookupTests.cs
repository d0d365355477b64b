using System.Collections.Concurrent;
using System.Net;
using Akka.Actor;
using Iridium.Actors.Engine.Membership;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.HttpRequests;

namespace Iridium.Actors.Tests.HttpRequests;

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
    public async Task Many_tenants_block_few_threads_and_another_still_has_one()
    {
        const int Tenants = 32;
        Task slow = Task.WhenAll(
            from tenant in Enumerable.Range(0, Tenants)
            from name in Enumerable.Range(0, NameLookups.MaxPerTenant)
            select FindAsync($"evil{tenant}", $"{name}.slow")
        );
        await TestNode.Until(() => _started.Count >= NameLookups.MaxShared + Tenants / 2);

        await Task.WhenAll(Enumerable.Range(0, 20).Select(name => FindAsync("good", $"{name}.test")));

        Assert.InRange(_started.Count(lookup => lookup.Host.EndsWith(".slow")), 0, NameLookups.MaxShared + Tenants);
        _answers.Set();
        await slow;
    }

    [Fact]
    public async Task The_ports_of_a_node_whose_name_is_not_found_stay_closed()
    {
        var address = IPAddress.Parse("93.184.216.34");
        var network = new HttpNetwork { Resolve = host => host == "api.test" ? [address] : [] };
        using var transport = new HttpTransport(new HttpOptions(), network);
        var grants = new GrantCheck("acme", new Grants { HttpHosts = ["api.test:2254", "api.test:80"] }, new Grants());
        var cluster = new ClusterView(
            new Peer(new NodeProfile(1, "one", []), Address.Parse("akka.tcp://iridium@one.test:2254"))
        );

        var refusal = await Assert.ThrowsAsync<Palladium.HostException>(() => FindAsync("http://api.test:2254"));

        Assert.Contains("port of a node", refusal.Message);
        Assert.Equal(address, Assert.Single((await FindAsync("http://api.test")).Addresses));

        Task<GrantedHost> FindAsync(string url) =>
            transport.FindHostAsync("acme", new Uri(url), grants, cluster, default);
    }

    [Fact]
    public async Task The_name_of_the_proxy_is_looked_up_outside_the_pool_too()
    {
        await using WebServer proxy = await WebServer.StartAsync();
        var options = new HttpOptions { Proxy = $"http://proxy.test:{proxy.MirrorPort}" };
        using var transport = new HttpTransport(options, new HttpNetwork { Resolve = Resolve });
        var written = OutgoingRequest.Parse("GET", "http://api.test", [], []);
        var request = CheckedRequest.Create(written, new(written.Url, [IPAddress.Loopback]), [], hostHasSecrets: false);

        await Assert.ThrowsAsync<Palladium.HostException>(() =>
            transport.SendAsync(request, beginSending: null, default).WaitAsync(TestNode.Patience)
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
