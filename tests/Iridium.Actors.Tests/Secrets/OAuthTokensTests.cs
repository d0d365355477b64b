using System.Text;
using Iridium.Actors.Features.HttpRequests;
using Iridium.Actors.Features.Secrets;
using Iridium.Palladium;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Secrets;

public sealed class OAuthTokensTests
{
    private static readonly string Use = new SecretUse
    {
        Host = "api.test",
        OAuth = new OAuthClient { TokenUrl = "https://auth.test/token", ClientId = "shop" },
    }.ToStored();

    private readonly FakeTimeProvider _time = new();
    private readonly OAuthTokens _tokens;

    public OAuthTokensTests() => _tokens = new OAuthTokens(_time);

    [Fact]
    public async Task No_number_of_refusals_makes_the_node_forget_a_token_that_is_valid()
    {
        OpenSecret secret = SecretOf("acme", "stripe");
        string first = await GetAsync(secret);
        string latest = first;

        for (int hour = 0; hour < 23; hour++)
        {
            for (int refusal = 0; refusal < 20; refusal++)
                latest = await GetAsync(secret, rejected: latest);
            _time.Advance(TimeSpan.FromHours(1));
        }

        Assert.Subset(_tokens.BlocksOf(secret).ToHashSet(), SecretScan.BlocksOf(first).ToHashSet());
        Assert.InRange(_tokens.BlocksOf(secret).Count(), 1, 64 * SecretScan.BlocksOf(first).Count());
    }

    [Fact]
    public async Task The_tokens_of_a_tenant_take_limited_memory_until_they_expire()
    {
        var full = await Assert.ThrowsAsync<HostException>(async () =>
        {
            for (int name = 0; name < 1000; name++)
                await GetAsync(SecretOf("acme", $"deleted-{name}", bytes: 1 << 20));
        });

        Assert.Contains("gets no access token", full.Message);
        await GetAsync(SecretOf("other", "stripe"));
        _time.Advance(TimeSpan.FromDays(1));
        await GetAsync(SecretOf("acme", "stripe"));
    }

    private static OpenSecret SecretOf(string tenant, string name, int bytes = 1) =>
        new(new StoredSecret(tenant, name, "api.test", Use, default) { Ciphertext = new byte[bytes] }, "password");

    private async Task<string> GetAsync(OpenSecret secret, string? rejected = null)
    {
        byte[] body = Encoding.ASCII.GetBytes($$"""{"access_token": "{{Guid.NewGuid():N}}", "expires_in": 86400}""");
        var reply = new HttpReply(200, "OK", [], body);
        return (await _tokens.GetAsync(secret, rejected, _ => Task.FromResult(reply), CancellationToken.None)).Token;
    }
}
