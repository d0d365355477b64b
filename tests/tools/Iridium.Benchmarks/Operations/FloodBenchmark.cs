using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// Floods a node whose heap is limited, as in a container, and reports its memory. A 500 or a crash fails the
/// benchmark.
/// </summary>
internal sealed class FloodBenchmark : IBenchmark
{
    private const int Clients = 300;
    private const int Periods = 3;
    private const long HeapLimit = 512 << 20;

    private const string Source = """
        def take(*values): return len(values)
        def give(): return "x" * 4_000_000
        def talk(): print("x" * 50_000)
        def hang():
            import time
            time.sleep(3600)
        """;

    private static readonly byte[] LongString = Encoding.UTF8.GetBytes($"[\"{new string('x', 4_000_000)}\"]");
    private static readonly byte[] ManyValues = Encoding.UTF8.GetBytes(
        $"[[{string.Join(',', Enumerable.Repeat("{}", 100_000))}]]"
    );
    private static readonly byte[] Program = Encoding.UTF8.GetBytes(
        $$"""{"source": "{{string.Concat(Enumerable.Range(0, 1000).Select(n => $"def f{n}(): return {n}\\n"))}}"}"""
    );

    /// <param name="Head">The method, the path and further headers of the request with a number.</param>
    /// <param name="Stalls">
    /// Whether the client holds the connection without sending the body's last byte or reading the response.
    /// </param>
    private sealed record Attack(string Name, Func<int, string> Head, byte[]? Body = null, bool Stalls = false);

    private static Attack[] Attacks =>
        [
            new("long strings", n => $"POST /api/call/victim/{n % 8}/take", LongString),
            new("many values", n => $"POST /api/call/victim/{n % 8}/take", ManyValues),
            new("stalled bodies", n => $"POST /api/call/victim/{n % 8}/take", LongString, Stalls: true),
            new("unread results", n => $"POST /api/call/victim/{n % 8}/give", Stalls: true),
            new("one stored result", _ => "POST /api/call/victim/stored/give\r\nIdempotency-Key: same", Stalls: true),
            new("unread streams", _ => "GET /api/programs/victim/talker/-/output?follow=true", Stalls: true),
            new("abandoned calls", n => $"POST /api/call/victim/hung{n % 8}/hang?timeout=1ms"),
            new("unknown tenants", n => $"POST /api/call/victim/take\r\nIridium-Tenant: t{n}"),
            new("wrong tokens", n => $"GET /api/deployments\r\nAuthorization: Bearer irt_{n:x16}_{n:x64}"),
            new("plans", _ => "POST /api/deployments/victim/plan", Program),
            new("histories", _ => "GET /api/programs/victim/talker/-/history"),
        ];

    public string Verb => "flood";

    public string Summary =>
        "the memory of the tool and its workers under floods of hostile requests, with a heap limit of 512 MiB";

    public IEnumerable<Figure> Run(BenchmarkOptions options) =>
        Attacks
            .Where(attack => options.Wants(attack.Name))
            .Select(attack => Measure(attack, TimeSpan.FromSeconds(3) * options.Scale));

    private static Figure Measure(Attack attack, TimeSpan period)
    {
        using var store = new BenchmarkStore();
        using var node = new ToolService(
            store.Location,
            store.Folder,
            "node1",
            ("DOTNET_GCHeapHardLimit", $"{HeapLimit:x}")
        );
        node.WaitUntilReady();
        node.Client.PutAsJsonAsync("/api/deployments/victim", new { source = Source }).Result.EnsureSuccessStatusCode();
        for (int call = 0; call < 20; call++)
            node.Client.PostAsync("/api/call/victim/talker/talk", null).Result.EnsureSuccessStatusCode();
        var statuses = new ConcurrentDictionary<string, int>();
        int sent = 0;
        double[] peaks =
        [
            .. Enumerable
                .Range(0, Periods)
                .Select(_ => PeakAsync(node, attack, () => Interlocked.Increment(ref sent), statuses, period).Result),
        ];
        string outcome = string.Join(
            ", ",
            statuses
                .OrderBy(status => status.Key, StringComparer.Ordinal)
                .Select(status => $"{status.Value:N0} × {status.Key}")
        );
        if (statuses.ContainsKey("500") || node.Process.HasExited)
            throw new InvalidOperationException($"The node failed under {attack.Name}: {outcome}.");
        node.Client.PostAsync("/api/call/victim/bystander/take", null).Result.EnsureSuccessStatusCode();
        return new Figure(
            $"{attack.Name}: peak of the last third",
            peaks[^1],
            "MB of PSS",
            "middle third",
            peaks[^2],
            0,
            outcome
        );
    }

    private static async Task<double> PeakAsync(
        ToolService node,
        Attack attack,
        Func<int> next,
        ConcurrentDictionary<string, int> statuses,
        TimeSpan duration
    )
    {
        using var end = new CancellationTokenSource(duration);
        Task flood = Task.WhenAll(
            Enumerable
                .Range(0, Clients)
                .Select(async _ =>
                {
                    while (!end.IsCancellationRequested)
                        await ConnectAsync(node.Client.BaseAddress!.Port, attack, next, statuses, end.Token);
                })
        );
        double peak = 0;
        using var sampling = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!flood.IsCompleted && !node.Process.HasExited && await sampling.WaitForNextTickAsync())
            peak = Math.Max(peak, ProcessTree.Megabytes(node.Process));
        await flood;
        return peak;
    }

    /// <summary>Sends requests over one connection, until it breaks or the flood ends.</summary>
    private static async Task ConnectAsync(
        int port,
        Attack attack,
        Func<int> next,
        ConcurrentDictionary<string, int> statuses,
        CancellationToken end
    )
    {
        using var socket = new TcpClient
        {
            ReceiveBufferSize = 4096,
            LingerState = new LingerOption(true, 0),
            NoDelay = true,
        };
        try
        {
            await socket.ConnectAsync("127.0.0.1", port, end);
            using var reader = new StreamReader(socket.GetStream(), Encoding.Latin1);
            while (true)
            {
                string[] head = attack.Head(next()).Split("\r\n");
                byte[] body = attack.Body ?? [];
                string[] lines =
                [
                    $"{head[0]} HTTP/1.1",
                    "Host: localhost",
                    $"Content-Length: {body.Length}",
                    .. head[1..],
                    "",
                    "",
                ];
                await socket.GetStream().WriteAsync(Encoding.Latin1.GetBytes(string.Join("\r\n", lines)), end);
                await socket
                    .GetStream()
                    .WriteAsync(body.AsMemory(0, attack.Stalls ? Math.Max(0, body.Length - 1) : body.Length), end);
                if (await reader.ReadLineAsync(end) is not { } status)
                    return;
                statuses.AddOrUpdate(status.Split(' ')[1], 1, (_, count) => count + 1);
                if (attack.Stalls)
                    await Task.Delay(Timeout.Infinite, end);
                int length = 0;
                while (await reader.ReadLineAsync(end) is { Length: > 0 } header)
                {
                    if (header.Split(": ") is ["Content-Length", var value])
                        length = int.Parse(value);
                }
                await reader.ReadBlockAsync(new char[length], end);
            }
        }
        catch (Exception broken) when (broken is IOException or SocketException or OperationCanceledException)
        {
            // The node may close the connection of a request that it has rejected.
        }
    }
}
