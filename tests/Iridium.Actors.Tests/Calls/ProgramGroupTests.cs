using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>Programs of different customers, on one node.</summary>
public sealed class ProgramGroupTests
{
    private const string Shop = """
        import worker
        from host import customer
        from iridium import end, find, me, start, watch

        ended = 0

        def whoami(): return customer()

        def hire(name):
            return start(worker, name=name, durable=DURABLE).work()

        def ask(name):
            other = find(name)
            return other and other.work()

        def address(): return str(me())

        def follow(name): watch(find(name), hear)

        def hear():
            global ended
            ended += 1

        def heard(): return ended

        def dismiss(name): end(find(name))
        """;

    private static readonly HostFunctions Host = new HostFunctions().Add("customer", (IdempotencyKey key) => key.Tenant);

    [Fact]
    public async Task Groups_have_names_and_limits_of_their_own()
    {
        await using var node = new LocalNode("iridium.node.max-programs-in-group = 2", Host);
        await Separates(new IridiumClient(node.System, node.Required), isDurable: false);
    }

    [Fact]
    public async Task Durable_programs_have_groups_too()
    {
        using var store = new TestStore();
        await using var node = new ClusterNode(
            "node1", $"iridium {{ store.location = \"{store.Location}\", node.max-programs-in-group = 2 }}", Host);
        await ClusterNode.Form(node);
        await Separates(new IridiumClient(node.System, node.Required), isDurable: true);
    }

    [Fact]
    public async Task A_host_says_whether_programs_use_one_another()
    {
        var alone = new HostFunctions { AllowsPrograms = false };
        PythonScript refused = PythonScript.Compile("import iridium\niridium.find('x')", host: alone);
        Assert.Equal("No module named 'iridium'", Assert.Single(refused.Errors).Message);
        // What was compiled elsewhere finds the door shut as well.
        await using var node = new LocalNode("", alone);
        var client = new IridiumClient(node.System, node.Required);
        var failed = await Assert.ThrowsAsync<ProgramStartException>(
            () => client.Start("x", PythonScript.Compile("import iridium\niridium.find('x')")));
        Assert.Contains("this host does not allow programs to call each other", failed.Message);
    }

    private static async Task Separates(IridiumClient client, bool isDurable)
    {
        PythonScript script = PythonScript.Compile(
            Shop.Replace("DURABLE", isDurable ? "True" : "False"), "shop.py",
            name => name == "worker" ? new PythonModule(
                "done = 0\ndef work():\n    global done\n    done += 1\n    return done", "worker.py") : null, Host);
        DurableProgram acme = await client.Start("acme/shop", script, isDurable: isDurable);
        DurableProgram zeta = await client.Start("zeta/shop", script, isDurable: isDurable);
        DurableProgram own = await client.Start("shop", script, isDurable: isDurable);
        Assert.Equal(("acme", "zeta", ""),
            (await acme.Call<string>("whoami"), await zeta.Call<string>("whoami"), await own.Call<string>("whoami")));
        Assert.Equal("<program shop>", await acme.Call<string>("address"));

        // One name in each group is another program each time, and only the host sees them all.
        Assert.Equal(1, await acme.Call<int>("hire", "bob"));
        Assert.Null(await zeta.Call("ask", "bob"));
        Assert.Null(await own.Call("ask", "bob"));
        Assert.Null(await own.Call("ask", "acme/bob"));
        Assert.Equal(1, await zeta.Call<int>("hire", "bob"));
        Assert.Equal(2, await acme.Call<int>("ask", "bob"));
        Assert.Equal(3, await client.Program("acme/bob").Call<int>("work"));
        var wrong = await Assert.ThrowsAsync<UncaughtException>(() => zeta.Call("hire", "acme/eve"));
        Assert.Equal("ValueError", wrong.Type);

        // A full group keeps nobody else from starting programs.
        var full = await Assert.ThrowsAsync<UncaughtException>(() => acme.Call("hire", "eve"));
        Assert.Contains("acme may have 2", full.Message);
        Assert.Equal(1, await own.Call<int>("hire", "bob"));
        Assert.Equal(1, await own.Call<int>("hire", "eve"));
        if (isDurable) Assert.Contains(
            "default may have 2", (await Assert.ThrowsAsync<UncaughtException>(() => own.Call("hire", "joe"))).Message);
        await acme.Call("follow", "bob");
        await acme.Call("dismiss", "bob");
        while (await acme.Call<int>("heard") == 0) await Task.Yield();
        Assert.Equal(1, await acme.Call<int>("hire", "eve"));
        Assert.Equal(2, await zeta.Call<int>("ask", "bob"));
    }
}
