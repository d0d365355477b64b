using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>What verifying a delivery costs over HTTP, and what a flood of forged ones costs others.</summary>
internal sealed class WebhooksBenchmark : IBenchmark
{
    private const string Source = """
        from iridium import on

        @on("*", per="subject")
        def take(event): pass

        def ping(): pass
        """;

    private const int Senders = 64;
    private const int Forgers = 256;

    private static readonly byte[] Key = RandomNumberGenerator.GetBytes(24);
    private static readonly string Data = $$"""{"order": 7, "note": "{{new string('x', 500)}}"}""";

    public string Verb => "webhooks";

    public string Summary => "verified deliveries a second, and other requests during a flood of wrong signatures";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        string keys = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        using var node = new ToolService(store.Location, store.Folder, "node1", ("IRIDIUM_SECRET_KEYS", keys));
        node.WaitUntilReady();
        HttpClient http = node.Client;
        string webhook = $$"""{"verify": "standard", "keys": ["whsec_{{Convert.ToBase64String(Key)}}"]}""";
        string url = JsonElement
            .Parse(Send("PUT", "/api/webhooks/shop", webhook).Result)
            .GetProperty("url")
            .GetString()!;
        string source = JsonSerializer.Serialize(new { source = Source });
        Send("PUT", "/api/deployments/shop", source).Wait();
        Send("PUT", "/api/deployments/shop", source, ("Iridium-Tenant", "other")).Wait();

        int count = options.Scaled(3000);
        List<(double Events, double Deliveries)> rounds = [];
        // The first round warms up both paths.
        for (int round = 0; round <= options.Rounds; round++)
        {
            // A sender signs on a machine of its own.
            (string, string)[][] signed = [.. Enumerable.Range(0, count).Select(_ => Sign(Key))];
            rounds.Add((Rate(_ => Publish()), Rate(number => Send("POST", url, Data, signed[number]))));
        }
        rounds.RemoveAt(0);
        yield return Duel.Once("published events", "/s", () => Duel.Median(rounds.Select(one => one.Events)));
        yield return Duel.Once("verified deliveries", "/s", () => Duel.Median(rounds.Select(one => one.Deliveries)));
        yield return Duel.Once(
            "deliveries as a share of events",
            "x",
            () => Duel.Median(rounds.Select(one => one.Deliveries / one.Events)),
            "0.8"
        );

        Latency(CallOther);
        (double other, double own) = (Latency(CallOther), Latency(() => Deliver(Key)));
        using var end = new CancellationTokenSource();
        int forged = 0;
        long began = Stopwatch.GetTimestamp();
        Task flood = Task.WhenAll(Enumerable.Range(0, Forgers).Select(_ => Task.Run(ForgeAsync)));
        ToolService.PollAsync(() => Task.FromResult(forged > 4 * Forgers)).Wait();
        (double otherInFlood, double ownInFlood) = (Latency(CallOther), Latency(() => Deliver(Key)));
        end.Cancel();
        flood.Wait();
        double rejections = forged / Stopwatch.GetElapsedTime(began).TotalSeconds;
        yield return Duel.Once($"rejections on {Forgers} connections", "/s", () => rejections);
        yield return Duel.Once("another tenant's median alone", "ms", () => other);
        yield return Duel.Once("another tenant's median during the flood", "x", () => otherInFlood / other, "3");
        yield return Duel.Once("a genuine delivery's median during the flood", "x", () => ownInFlood / own);

        Task Publish() => Send("POST", "/api/events", $$"""{"type": "paid", "data": {{Data}}}""");

        Task CallOther() => Send("POST", "/api/call/shop/ping", "[]", ("Iridium-Tenant", "other"));

        Task Deliver(byte[] key) => Send("POST", url, Data, Sign(key));

        async Task ForgeAsync()
        {
            while (!end.IsCancellationRequested)
            {
                using HttpResponseMessage reply = await http.SendAsync(Request("POST", url, Data, Sign([1])));
                if (reply.StatusCode != HttpStatusCode.Unauthorized)
                    throw new InvalidOperationException($"A forged delivery got {reply.StatusCode}.");
                Interlocked.Increment(ref forged);
            }
        }

        async Task<string> Send(string method, string path, string json, params (string, string)[] headers)
        {
            using HttpResponseMessage reply = await http.SendAsync(Request(method, path, json, headers));
            return await reply.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }

        // It counts until the last commit, and then lets the handler catch up before the next round.
        double Rate(Func<int, Task> send)
        {
            long start = Stopwatch.GetTimestamp();
            var senders = new ParallelOptions { MaxDegreeOfParallelism = Senders };
            Parallel.ForAsync(0, count, senders, async (number, _) => await send(number)).Wait();
            double rate = count / Stopwatch.GetElapsedTime(start).TotalSeconds;
            ToolService
                .PollAsync(async () =>
                    (await http.GetFromJsonAsync<JsonElement>("/api/events?waiting=true&limit=1"))
                        .GetProperty("items")
                        .GetArrayLength() == 0
                )
                .Wait();
            return rate;
        }

        double Latency(Func<Task> send) =>
            Duel.Median(
                Enumerable
                    .Range(0, options.Scaled(300))
                    .Select(_ =>
                    {
                        Thread.Sleep(5);
                        long start = Stopwatch.GetTimestamp();
                        send().Wait();
                        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
                    })
                    .ToArray()
            );
    }

    private static (string, string)[] Sign(byte[] key)
    {
        (string id, long time) = ($"msg_{Guid.NewGuid():N}", DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        string signature = Convert.ToBase64String(
            HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{id}.{time}.{Data}"))
        );
        return [("webhook-id", id), ("webhook-timestamp", $"{time}"), ("webhook-signature", $"v1,{signature}")];
    }

    private static HttpRequestMessage Request(string method, string path, string json, (string, string)[] headers)
    {
        var request = new HttpRequestMessage(new HttpMethod(method), path)
        {
            Content = new StringContent(json, Encoding.UTF8, "application/json"),
        };
        foreach ((string name, string value) in headers)
            request.Headers.Add(name, value);
        return request;
    }
}
