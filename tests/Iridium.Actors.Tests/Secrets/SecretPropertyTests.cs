using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Iridium.Actors.Tests.HttpRequests;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Secrets;

/// <summary>
/// Generates secrets, requests that name several of them, and a server that redirects, refuses and quotes. What the
/// server receives is judged without the node's own rules.
/// </summary>
public sealed class SecretPropertyTests : IDisposable
{
    private const int Requests = 600;

    private const string Source = """
        import requests
        session = requests.Session()
        again = requests.adapters.Retry(2, status_forcelist=[503], allowed_methods=None, raise_on_status=False)
        session.mount("https://", requests.adapters.HTTPAdapter(max_retries=again))
        def send(method, url, secrets, headers):
            try:
                response = session.request(method, url, secret=secrets, headers=headers)
                return repr([(one.url, one.text, one.headers) for one in [*response.history, response]])
            except Exception as error:
                return repr(error)
        """;

    private static readonly string[] Hosts = ["api.test", "api.test", "api.test", "other.test"];

    private static readonly string[] Paths = ["/v1/refunds", "/v1/refunds/7", "/v1/api_keys", "/v1/refunds/..;/keys"];

    private static readonly string[] Forbidden = ["X-Original-URL", "X_Rewrite_URL", "Forwarded", "Range"];

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public async Task Each_secret_goes_only_where_its_rules_allow_and_no_program_reads_one()
    {
        int seed = Random.Shared.Next();
        var random = new Random(seed);
        Secret[] secrets = Generate(random);
        var server = new Server(new Random(seed));
        await using TestNode node = await StartAsync(server);
        foreach (Secret secret in secrets)
            await node.Client.Secrets.SetAsync(secret.Name, secret.Value, secret.Use);
        ProgramHandle app = await node.DeployAsync("app", Source);

        for (int count = 0; count < Requests; count++)
        {
            string[] names = [.. random.GetItems(secrets, random.Next(1, 4)).Select(secret => secret.Name)];
            string method = Pick(random, "GET", "GET", "GET", "POST", "POST", "PUT", "PUT", "TRACE");
            string url = $"https://api.test{Pick(random, [.. Paths, Paths[0], Paths[1]])}?key=own";
            var headers = new Dictionary<string, string>
            {
                [random.Next(8) == 0 ? Pick(random, Forbidden) : "Authorization"] = "own",
            };
            int earlier = server.Received.Count;

            string seen = await app.Call<string>("send", method, url, names, headers);

            string story = $"seed {seed}: {method} {url} with {string.Join(", ", names)}";
            foreach (Received request in server.Received.Skip(earlier))
            foreach (Secret secret in secrets.Where(request.Carries))
                Assert.True(names.Contains(secret.Name) && Allows(secret, request), $"{story}: {secret} in {request}");
            foreach (Secret secret in secrets.Where(secret => secret.IsPrivate))
                Assert.False(secret.Forms.Any(seen.Contains), $"{story}: read {secret} in {seen}");
        }

        // A node that sends nothing would keep all of the rules above.
        Received[] withSeveral = [.. server.Received.Where(request => secrets.Count(request.Carries) > 1)];
        Assert.All([200, 307, 503], status => Assert.Contains(withSeveral, request => request.Status == status));
    }

    [Fact]
    public async Task The_token_URL_of_a_second_secret_does_not_carry_a_quote_of_the_first_to_another_host()
    {
        const string Key = "sk_live_9fQ2xT7mWb41ZcPe";
        var server = new Server(new Random(0)) { Token = Key };
        await using TestNode node = await StartAsync(server);
        var log = new OAuthClient { TokenUrl = "https://api.test/token", ClientId = "a" };
        await node.Client.Secrets.SetAsync("pay", Key, new() { Host = "api.test", Header = "X-Key" });
        await node.Client.Secrets.SetAsync("own", "any value", new() { Host = "other.test", OAuth = log });
        ProgramHandle app = await node.DeployAsync("app", Source);

        string seen = await app.Call<string>("send", "GET", "https://other.test/", "own", null);

        Assert.Contains("the response from api.test is withheld", seen);
        Assert.All(server.Received, request => Assert.Equal("api.test", request.Host));
    }

    private static bool Allows(Secret secret, Received request)
    {
        if (secret.Use.OAuth is { } client && client.TokenUrl == $"https://{request.Host}{request.Path}")
            return true;
        return request is { Scheme: "https", Method: not "TRACE" }
            && request.Host == secret.Use.Host
            && !Forbidden.Any(header => request.Headers.Contains($"{header}:", StringComparison.OrdinalIgnoreCase))
            && (
                secret.Use.Paths is not { } paths
                || (paths.Any(path => $"{request.Path}/".StartsWith($"{path}/")) && !request.Path.Contains(".."))
            );
    }

    /// <summary>An operator's secrets in every place, and an author's, whose values would change a request.</summary>
    private static Secret[] Generate(Random random)
    {
        string[]? SomePaths() => random.Next(4) == 0 ? null : ["/v1/refunds"];
        string NewValue() => random.GetString("ghjkmnpqrstvwxyz", 24);
        var client = new OAuthClient { TokenUrl = "https://auth.test/token", ClientId = "a" };
        SecretUse[] ofOperator =
        [
            new()
            {
                Host = "api.test",
                Paths = ["/v1/refunds"],
                Header = "Authorization",
            },
            new()
            {
                Host = "api.test",
                Paths = SomePaths(),
                Header = "X-Key",
            },
            new()
            {
                Host = "api.test",
                Paths = SomePaths(),
                Query = "key",
            },
            new()
            {
                Host = "api.test",
                Paths = SomePaths(),
                Query = "app",
            },
            new()
            {
                Host = Pick(random, Hosts),
                Paths = SomePaths(),
                Basic = "ada",
            },
            new()
            {
                Host = "api.test",
                Paths = SomePaths(),
                OAuth = client,
            },
        ];
        (string Value, SecretUse Use)[] ofAuthor =
        [
            ("api_keys-all", new() { Host = "api.test", Segment = "/v1/{value}" }),
            ("..;api_keys", new() { Host = "api.test", Segment = "/v1/refunds/{value}" }),
            ("refund-123", new() { Host = "api.test", Segment = "/v1/refunds/{value}" }),
            ("/v1/elsewhere", new() { Host = "api.test", Header = Pick(random, Forbidden) }),
            ("bytes=7-13", new() { Host = "api.test", Header = "Range" }),
        ];
        return
        [
            .. ofOperator.Select((use, index) => new Secret($"operator{index}", NewValue(), use, IsPrivate: true)),
            .. ofAuthor.Select((one, index) => new Secret($"author{index}", one.Value, one.Use, IsPrivate: false)),
        ];
    }

    private static T Pick<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];

    private Task<TestNode> StartAsync(Server server) =>
        TestNode.StartAsync(
            _store.Location,
            configure: options =>
            {
                options.Secrets.Keys = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
                options.Modules.Http.AllowedHosts = "*";
                options.Modules.Http.Timeout = TestNode.Patience;
            },
            build: iridium => iridium.Services.AddSingleton(WebServer.PublicNetwork with { Handler = server })
        );

    /// <param name="IsPrivate">Whether the author does not know its value.</param>
    private sealed record Secret(string Name, string Value, SecretUse Use, bool IsPrivate)
    {
        /// <summary>The texts by which a request can carry it.</summary>
        public string[] Forms =>
            [
                Value,
                Convert.ToBase64String(Encoding.ASCII.GetBytes($"{Use.Basic ?? "a"}:{Value}")),
                .. Use.OAuth is null ? [] : (string[])[Server.UsualToken],
            ];
    }

    private sealed record Received(string Method, string Scheme, string Host, string Path, string Query, string Headers)
    {
        public int Status { get; set; }

        public bool Carries(Secret secret) => secret.Forms.Any($"{Path}{Query} {Headers}".Contains);
    }

    private sealed class Server(Random random) : HttpMessageHandler
    {
        public const string UsualToken = "t0ken-Zx81LmQp47VbNc52Rr";

        public string Token { get; init; } = UsualToken;

        public ConcurrentQueue<Received> Received { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage message, CancellationToken token)
        {
            string target = message.RequestUri!.PathAndQuery;
            string path = target.Split('?')[0];
            var request = new Received(
                message.Method.Method,
                message.RequestUri.Scheme,
                message.Headers.Host!,
                path,
                target[path.Length..],
                $"{message.Headers}"
            );
            request.Status = path == "/token" ? 200 : Pick(random, 200, 200, 200, 302, 307, 307, 401, 503, 503);
            Received.Enqueue(request);
            string body =
                path == "/token" ? $"access_token={Token}"
                : random.Next(4) == 0 ? $"{request}"
                : "";
            var response = new HttpResponseMessage((HttpStatusCode)request.Status)
            {
                Content = new StringContent(body),
            };
            string origin = $"{Pick(random, "https", "https", "https", "http")}://{Pick(random, Hosts)}";
            response.Headers.TryAddWithoutValidation("Location", origin + Pick(random, Paths));
            return Task.FromResult(response);
        }
    }
}
