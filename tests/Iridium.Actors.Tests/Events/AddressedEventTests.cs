namespace Iridium.Actors.Tests.Events;

public sealed class AddressedEventTests : EventTest
{
    private static readonly RedeliveryOptions All = new() { Since = DateTimeOffset.UnixEpoch };

    [Fact]
    public async Task Only_the_named_deployment_gets_an_event_now_in_a_redelivery_and_in_a_backtest()
    {
        await DeployAsync("a", HandlerOf("a", ""));
        await DeployAsync("b", HandlerOf("b", ""));

        Assert.Equal(["b"], (await Client.PublishAsync(For("b", "1"))).Deployments);
        Assert.Empty((await Client.PublishAsync(For("later", "2"))).Deployments);
        await NotesAsync("b 1");

        await DeployAsync("later", HandlerOf("later", ""));
        Assert.Equal((0L, 0L, 1L), (await MissedAsync("a"), await MissedAsync("b"), await MissedAsync("later")));
        await Client.GetDeploymentHandle("later").StartRedeliveryAsync(All);
        await NotesAsync("later 2");
        Assert.Equal((0L, 1L), (await BacktestedAsync("a"), await BacktestedAsync("b")));
        Assert.Equal(["b", "later"], await AddressesAsync(Client));

        async Task<long> MissedAsync(string name) =>
            (await Client.GetDeploymentHandle(name).PreviewRedeliveryAsync(All)).Count;

        async Task<long> BacktestedAsync(string name)
        {
            var draft = new ProgramSource(Prelude + HandlerOf("draft", ""), $"{name}.py");
            return (await Client.GetDeploymentHandle(name).PlanAsync(draft)).Backtest?.Draft.Runs ?? 0;
        }
    }

    [Fact]
    public async Task An_id_is_not_taken_for_a_repetition_if_its_deployment_differs()
    {
        await Client.PublishAsync(For("a", "1"));

        Assert.True((await Client.PublishAsync(For("a", "1"))).IsDuplicate);
        await Assert.ThrowsAsync<IdempotencyKeyConflictException>(() => Client.PublishAsync(For("b", "1")));
        await Assert.ThrowsAsync<ArgumentException>(() => Client.PublishAsync(For("", "2")));
        await Assert.ThrowsAsync<ArgumentException>(() => Client.PublishAsync(For("a/b", "2")));
    }

    [Fact]
    public async Task An_archive_keeps_the_address()
    {
        await StartNodeAsync();
        await Client.PublishAsync(For("a", "1"));
        using var archive = new MemoryStream();
        await Client.ExportAsync(archive);
        archive.Position = 0;

        await Client.ForTenant("copy").ImportAsync(archive);

        Assert.Equal(["a"], await AddressesAsync(Client.ForTenant("copy")));
    }

    private static IridiumEvent For(string deployment, string id) => new("go", id) { Id = id, Deployment = deployment };

    private static ValueTask<string[]> AddressesAsync(IIridiumAdmin tenant) =>
        tenant.ListEventsAsync(new() { Type = "go" }).Select(one => one.Deployment!).ToArrayAsync();
}
