using System.Security.Cryptography;
using Iridium.Actors.Tests.HttpRequests;
using Iridium.Palladium;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Secrets;

/// <summary>The official library verifies the node's signatures in <c>scripts/dev/webhook-test</c>.</summary>
public sealed class SigningTests : IAsyncLifetime
{
    // The key, the id, the time, the body and the signature are the example that the official libraries test.
    private const string Key = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
        Id = "msg_p5jXN8AQM9LWM0D4loKWxJek",
        Body = """{"test": 2432232314}""",
        Signature = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";

    private const string Source = """
        from iridium import http
        def post(url, body, headers=None, retries=None):
            return http.post(url, content=body, headers=headers, secret="out", retries=retries).raise_for_status().text
        """;

    private readonly TestStore _store = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1614265330));
    private WebServer _server = null!;
    private TestNode _node = null!;
    private ProgramHandle _app = null!;

    private string Flaky => $"{_server.Url}/flaky?after=0";

    public async Task InitializeAsync()
    {
        _server = await WebServer.StartAsync();
        _node = await TestNode.StartAsync(
            _store.Location,
            configure: options =>
            {
                options.Secrets.Keys = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
                options.Modules.Http.AllowedHosts = "*";
                options.Modules.Http.Timeout = TestNode.Patience;
            },
            build: iridium => iridium.Services.AddSingleton(WebServer.PublicNetwork with { Time = _time })
        );
        _app = await _node.DeployAsync("app", Source);
        await SetAsync(Key);
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _server.DisposeAsync();
        _store.Dispose();
    }

    [Fact]
    public async Task Each_key_signs_and_a_program_chooses_only_the_id()
    {
        Dictionary<string, string> headers = new()
        {
            ["Webhook_Id"] = Id,
            ["Webhook-Timestamp"] = "4102444800",
            ["webhook-signature"] = "v1,own",
        };

        await _app.Call("post", Flaky, Body, headers);
        await SetAsync($"whsec_{Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))} {Key}");
        await _app.Call("post", Flaky, Body, headers);

        Assert.Equal((Id, "1614265330", Signature, Body), _server.Deliveries.First());
        Assert.Equal([false, true], _server.Deliveries.Last().Signature.Split(' ').Select(one => one == Signature));
        headers["Webhook_Id"] = "a.4102444800";
        Assert.Contains("period", await FailureAsync(Flaky, Body, headers));
        Assert.Contains("withheld", await FailureAsync($"{_server.Url}/echo", Key[6..]));
        Assert.Contains("sent only to", await FailureAsync($"https://other.test:{_server.Port}/flaky", Body));
    }

    [Fact]
    public async Task Attempts_and_a_retry_share_an_id_and_each_has_its_own_time()
    {
        _time.AutoAdvanceAmount = TimeSpan.FromSeconds(1);
        _server.Statuses.Enqueue(429);
        _server.Statuses.Enqueue(500);
        await _app.SendAsync("post", [Flaky, Body, null, 1]);
        await TestNode.Until(async () =>
            await _node.Client.ListRunsAsync(new() { Status = RunStatus.Failed }).AnyAsync()
        );

        await _app.RetryAsync();
        await TestNode.Until(() => _server.Deliveries.Count == 3);
        await _app.Call("post", Flaky, Body);

        Assert.Equal([3, 1], _server.Deliveries.CountBy(one => one.Id).Select(same => same.Value));
        Assert.Distinct(_server.Deliveries.Select(one => one.Time));
        Assert.Distinct(_server.Deliveries.Select(one => one.Signature));
    }

    [Fact]
    public async Task A_key_that_cannot_sign_is_rejected()
    {
        foreach (string value in (string[])["whsec_c2hvcnQ=", "not base64, but long enough", $"{Key} {Key} {Key}"])
            Assert.Contains(
                "signing key",
                (await Assert.ThrowsAsync<ArgumentException>(() => SetAsync(value))).Message
            );
        Assert.Contains("standard", (await Assert.ThrowsAsync<ArgumentException>(() => SetAsync(Key, "rsa"))).Message);
    }

    private Task SetAsync(string value, string sign = "standard") =>
        _node.Client.Secrets.SetAsync("out", value, new() { Host = _server.Host, Sign = sign });

    private async Task<string> FailureAsync(params object?[] arguments) =>
        (await Assert.ThrowsAsync<UncaughtException>(() => _app.Call("post", arguments))).Message;
}
