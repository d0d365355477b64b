using Iridium.Tests;

namespace Iridium.Actors.Tests.Links;

public sealed class LinkIssuerTests : IDisposable
{
    private static readonly string Old = Convert.ToBase64String(Enumerable.Repeat((byte)1, 32).ToArray());
    private static readonly string New = Convert.ToBase64String(Enumerable.Repeat((byte)2, 32).ToArray());

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_copy_of_the_store_cannot_make_a_link_for_a_node_that_has_keys()
    {
        string stolen = await WithKeysAsync("", MakeAsync);

        Assert.True(await WithKeysAsync("", node => OpensAsync(node, stolen)));
        Assert.False(await WithKeysAsync(Old, node => OpensAsync(node, stolen)));
    }

    [Fact]
    public async Task Each_step_of_a_rotation_opens_the_links_of_the_steps_beside_it()
    {
        string before = await WithKeysAsync($"{Old} {New}", MakeAsync);
        string after = await WithKeysAsync($"{New} {Old}", async node =>
        {
            Assert.True(await OpensAsync(node, before));
            return await MakeAsync(node);
        });

        Assert.True(await WithKeysAsync($"{Old} {New}", node => OpensAsync(node, after)));
        Assert.True(
            await WithKeysAsync(New, async node => await OpensAsync(node, after) && !await OpensAsync(node, before))
        );
    }

    private static async Task<string> MakeAsync(TestNode node)
    {
        ProgramHandle bank = await node.DeployAsync("bank", "def pay(): pass");
        await bank.StartAsync();
        return (await bank.CreateLinkAsync("pay", [])).Segments[^1];
    }

    private static async Task<bool> OpensAsync(TestNode node, string link) =>
        await node.Services.Links.OpenAsync(link, CancellationToken.None) is not null;

    private async Task<T> WithKeysAsync<T>(string keys, Func<TestNode, Task<T>> use)
    {
        await using TestNode node = await TestNode.StartAsync(_store.Location, configure: options =>
        {
            options.Secrets.Keys = keys;
            options.Node.PublicUrl = "https://iridium.example/api";
        });
        await node.Cluster.WaitUntilReadyAsync();
        return await use(node);
    }
}
