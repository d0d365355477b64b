using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Features.Webhooks;

namespace Iridium.Actors.Tests.Webhooks;

/// <summary>How webhooks are stored, on SQLite or, under <c>scripts/postgres</c>, on PostgreSQL.</summary>
public sealed class WebhookTests : IDisposable
{
    private const string Key = "first-signing-key";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task A_webhook_is_kept_like_a_secret_without_being_one()
    {
        (string oldKey, string newKey) = (NewKey(), NewKey());
        Webhook webhook;
        await using (TestNode first = await StartAsync(oldKey))
        {
            await first.Tenants.SetIsolationAsync("acme", TenantIsolation.Shared("pool"));
            webhook = await SetAsync(first, Key);
            await Of(first).SetAsync("acme", "open", new("none"), new([]), default);
            await first.Tenants.SetIsolationAsync("acme", TenantIsolation.Shared("other"));

            Assert.Empty(await first.Client.ForTenant("acme").Secrets.ListAsync());
            Assert.Empty(await Of(first).ListAsync("other", default));
            Assert.NotEmpty(_store.Search(webhook.Path));
            Assert.Empty(_store.Search(Key));
        }
        await using (TestNode both = await StartAsync($"{newKey} {oldKey}"))
            Assert.Equal(new SecretRotation { Rotated = 1, Unreadable = 0 }, await both.Tenants.RotateSecretsAsync());

        await using TestNode node = await StartAsync(newKey);
        for (int number = 0; number < 12; number++)
            Assert.NotNull(await DeliverAsync(node, webhook, Key, $"{number}"));
        Assert.Equal(12, (await ActivityAsync()).Accepted);
        Assert.Null(await DeliverAsync(node, webhook, "wrong"));
        Assert.Equal(webhook.Path, (await SetAsync(node, "next")).Path);
        WebhookActivity activity = await ActivityAsync();
        Assert.Equal((12, 1, 10), (activity.Accepted, activity.Rejected, activity.Recent.Count));

        await node.Tenants.DeleteAsync("acme");
        Assert.Null(await Of(node).FindAsync(webhook.Path, default));

        async Task<WebhookActivity> ActivityAsync() => (await Of(node).ListAsync("acme", default)).First().Activity;
    }

    [Fact]
    public async Task A_node_without_keys_uses_the_key_of_its_store_until_a_rotation()
    {
        Webhook webhook;
        await using (TestNode first = await StartAsync(keys: ""))
        {
            webhook = await SetAsync(first, Key);
            Assert.NotNull(await DeliverAsync(first, webhook, Key));
            Assert.Empty(_store.Search(Key));
        }
        await using (TestNode keyed = await StartAsync(NewKey()))
        {
            Assert.Null(await DeliverAsync(keyed, webhook, "wrong"));
            Assert.Equal(new SecretRotation { Rotated = 1, Unreadable = 0 }, await keyed.Tenants.RotateSecretsAsync());
        }

        await using TestNode last = await StartAsync(keys: "");
        await Assert.ThrowsAsync<StoreUnavailableException>(() => DeliverAsync(last, webhook, Key));
    }

    [Fact]
    public async Task A_change_applies_at_once_on_another_node()
    {
        string keys = NewKey();
        await using TestNode first = await StartAsync(keys, "first");
        await using TestNode second = await StartAsync(keys, "second");
        await TestNode.JoinAsync(first, second);
        Webhook webhook = await SetAsync(first, Key);
        Assert.NotNull(await DeliverAsync(second, webhook, Key));

        await SetAsync(first, "next");
        Assert.Null(await DeliverAsync(second, webhook, Key));
        Assert.NotNull(await DeliverAsync(second, webhook, "next"));

        Assert.True(await Of(first).DeleteAsync("acme", "code", default));
        Assert.Null(await Of(second).FindAsync(webhook.Path, default));
        Assert.False(await Of(first).DeleteAsync("nobody", "code", default));
        Assert.NotEqual(webhook.Path, (await SetAsync(first, Key)).Path);
    }

    private static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    private static IridiumWebhooks Of(TestNode node) => node.Client.Context.Webhooks;

    private static Task<Webhook> SetAsync(TestNode node, string key) =>
        Of(node).SetAsync("acme", "code", new("hmac"), new([key]), default);

    private static async Task<WebhookReply?> DeliverAsync(TestNode node, Webhook webhook, string key, string text = "")
    {
        byte[] body = Encoding.UTF8.GetBytes(text);
        string signature = Convert.ToHexString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), body));
        Webhook found = (await Of(node).FindAsync(webhook.Path, default))!;
        return await Of(node)
            .DeliverAsync(found, "", new("POST", "", new() { ["x-signature"] = signature }, body), default);
    }

    private Task<TestNode> StartAsync(string keys, string? alias = null) =>
        TestNode.StartAsync(_store.Location, alias, options => options.Secrets.Keys = keys);
}
