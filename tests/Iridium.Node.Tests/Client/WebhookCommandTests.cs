using System.Net;
using System.Text;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Client;

public sealed class WebhookCommandTests : IAsyncLifetime
{
    private const string Outside = "https://hooks.example.com/base";

    private readonly Daemon _node = new()
    {
        Arguments = ["--start-cluster", "--secret-keys", $"{new string('A', 43)}=", "--public-url", Outside],
    };

    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_webhook_is_created_listed_shown_in_the_dashboard_and_deleted()
    {
        string[] create = ["webhooks", "create", "shop", "--from-file", _node.Folder.File("keys", "next\r\nkey\n")];
        (await _node.RunAsync([.. create, "--verify", "pigeon"])).Failed(ExitCode.Usage);
        string url = await RunAsync([
            .. create,
            "--verify=hmac",
            "--header=X-Sig",
            "--encoding=base64",
            "--algorithm=sha1",
        ]);
        Assert.Matches($"^{Outside}/api/hooks/iru_[0-9a-f]{{40}}$", url);
        using var http = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1 }
        );
        http.DefaultRequestHeaders.Add("X-Shop", "Café");

        Assert.Equal(HttpStatusCode.Unauthorized, await DeliverAsync("Hello, World?"));
        Assert.Equal(HttpStatusCode.Accepted, await DeliverAsync("Hello, World!"));

        Assert.Matches($"shop +hmac +{url} +1 +0 +1 +The signature matched no key", await RunAsync("webhooks", "list"));
        string page = await http.GetStringAsync($"http://{_node.Address}/connections");
        Assert.Matches("(?s)shop.*Rejected</dt><dd>1<.*matched no secret.*dffd6021bb2bd5b0", page);
        Assert.Contains(url, page);
        Assert.Equal("Deleted the webhook shop.", await RunAsync("webhooks", "delete", "shop"));
        Assert.Equal(HttpStatusCode.NotFound, await DeliverAsync("Hello, World!"));

        async Task<string> RunAsync(params string[] words) => (await _node.RunAsync(words)).Succeeded();

        async Task<HttpStatusCode> DeliverAsync(string body)
        {
            using var content = new StringContent(body) { Headers = { { "X-Sig", "toj28mAkdLhnE/GTcmdV8Ale3Is=" } } };
            return (await http.PostAsync(url.Replace(Outside, $"http://{_node.Address}"), content)).StatusCode;
        }
    }
}
