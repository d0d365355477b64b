using Iridium.Actors.Tests.Archives;

namespace Iridium.Actors.Tests.Activations;

/// <summary>The instances of a version start from one stored state, and share nothing else.</summary>
public sealed class SharedImportsTests : IDisposable
{
    /// <summary>The keys of its table alone are larger than the snapshots may be.</summary>
    private const string Registry = """
        import functools, logging, os, random
        table = {f"the key with the number {n}": [n] for n in range(1500)}
        class Plugin:
            names = []
        @functools.lru_cache
        def cached(): return []
        def default(kept=[]): return kept
        def places(): return [table["the key with the number 7"], Plugin.names, cached(), default()]
        """;

    private const string Shop = """
        import asyncio, logging, os, random, registry
        def mark(text):
            for place in registry.places(): place.append(text)
            os.environ["MARK"] = logging.getLogger("shop").mark = text
            return random.getrandbits(60)
        def show():
            marks = [os.environ.get("MARK"), getattr(logging.getLogger("shop"), "mark", None)]
            return " ".join(str(place[-1] if place else None) for place in [*registry.places(), *zip(marks)])
        async def wait(): await asyncio.sleep(3600)
        """;

    private const string Untouched = "7 None None None None None";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Instances_cannot_affect_each_other_across_a_crash_an_upgrade_and_an_archive()
    {
        await using (TestNode crashed = await TestNode.StartAsync(_store.Location))
        {
            await DeployAsync(crashed, Shop);
            Assert.NotEqual(
                await Of(crashed, "ada").Call<long>("mark", "a"),
                await Of(crashed, "bob").Call<long>("mark", "b")
            );
            await Of(crashed, "bob").SendAsync("wait", []);
            await AssertApartAsync(crashed, "first");
            await crashed.CrashAsync();
        }
        _store.ExpireLeases();
        byte[] archive;
        await using (TestNode node = await TestNode.StartAsync(_store.Location))
        {
            await AssertApartAsync(node, "second");
            // Bob waits on old code, so his upgrade links an image of his own.
            await DeployAsync(node, Shop.Replace("3600", "7200", StringComparison.Ordinal));
            await AssertApartAsync(node, "third", isUpgraded: true);
            Assert.Equal(2, (await Of(node, "bob").DescribeAsync()).Version);
            await node.AssertIntactAsync();
            archive = await node.Client.ExportAsync(new ExportOptions { Move = true });
        }
        Assert.InRange(_store.Scalar("SELECT MAX(LENGTH(data)) FROM iridium_snapshot"), 1, 15_000);

        await using TestNode target = await TestNode.StartAsync(":memory:");
        await target.Client.ImportAsync(archive);
        await target.Client.ResumeImportedAsync();
        await AssertApartAsync(target, "fourth", isUpgraded: true);
    }

    [Fact]
    public async Task An_import_with_effects_runs_in_each_instance()
    {
        await using TestTenant tenant = await TestTenant.CreateAsync();
        const string Loud =
            "import iridium, uuid\nprint('imported')\nname, token = str(iridium.me()), uuid.uuid4().hex";
        const string Source = "import registry, loud\ndef name(): return loud.name\ndef token(): return loud.token";
        await tenant.DeployAsync("shop", Source, modules: [("registry", Registry), ("loud", Loud)]);

        Assert.NotEqual(await Of(tenant, "ada").Call<string>("token"), await Of(tenant, "bob").Call<string>("token"));
        foreach (string key in new[] { "ada", "bob" })
        {
            Assert.Contains($"shop/{key}", await Of(tenant, key).Call<string>("name"));
            Assert.Equal("imported\n", await Of(tenant, key).OutputAsync(follow: false));
        }
    }

    [Fact]
    public async Task The_tenant_pays_for_a_base_once_and_the_same_source_repairs_it()
    {
        var quick = new DeployOptions { SkipPlan = true };
        await using (TestNode first = await TestNode.StartAsync(_store.Location))
        {
            await DeployAsync(first, Shop, quick);
            long fuel = (await first.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel;
            await first.Client.CompileAsync(TestNode.Source(Shop, "shop.py", ("registry", Registry)));
            long compilation = (await first.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel - fuel;
            await DeployAsync(first, Shop, quick);
            Assert.InRange(fuel, 5000, 1_000_000);
            Assert.Equal(fuel + 2 * compilation, (await first.Tenants.GetAsync(ProgramId.DefaultTenant))!.Usage.Fuel);
            await Of(first, "ada").Call("mark", "a");
        }
        _store.Execute("DELETE FROM iridium_blob");
        await using TestNode node = await TestNode.StartAsync(_store.Location);

        await DeployAsync(node, Shop, quick);

        Assert.Equal("a a a a a a", await Of(node, "ada").Call<string>("show"));
        await node.AssertIntactAsync();
    }

    private static Task<Deployment> DeployAsync(ITestTenant tenant, string source, DeployOptions? options = null) =>
        tenant.Client.DeployAsync("shop", TestNode.Source(source, "shop.py", ("registry", Registry)), options);

    private static ProgramHandle Of(ITestTenant tenant, string key) => tenant.Client.GetProgram("shop", key);

    /// <remarks>An upgrade replaces functions, and with them their caches and defaults.</remarks>
    private static async Task AssertApartAsync(ITestTenant tenant, string newKey, bool isUpgraded = false)
    {
        string marked = isUpgraded ? "x x None None x x" : "x x x x x x";
        Assert.Equal(marked.Replace('x', 'a'), await Of(tenant, "ada").Call<string>("show"));
        Assert.Equal(marked.Replace('x', 'b'), await Of(tenant, "bob").Call<string>("show"));
        Assert.Equal(Untouched, await Of(tenant, newKey).Call<string>("show"));
    }
}
