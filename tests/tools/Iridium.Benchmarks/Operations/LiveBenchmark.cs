using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using Iridium.Benchmarks.Durable;

namespace Iridium.Benchmarks.Operations;

/// <summary>Live queries of the tool, through its HTTP API. It needs Linux, and 20,000 open files.</summary>
internal sealed class LiveBenchmark : IBenchmark
{
    private const string Source = """
        total = 0
        def add():
            global total
            total += 1
        """;

    /// <summary>The longest pause between keep-alive comments, so that each follower gets one.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    public string Verb => "live";

    public string Summary => "live queries: the latency between two nodes, idle followers, and a busy program's rate";

    public IEnumerable<Figure> Run(BenchmarkOptions options) =>
        new (string Name, Func<BenchmarkOptions, Task<Figure[]>> Measure)[]
        {
            ("latency", MeasureLatencyAsync),
            ("idle", MeasureIdleAsync),
            ("busy", MeasureBusyAsync),
        }
            .Where(part => options.Wants(part.Name))
            .SelectMany(part => part.Measure(options).Result);

    /// <remarks>It counts from before the call, because a client cannot see the moment of the commit.</remarks>
    private static async Task<Figure[]> MeasureLatencyAsync(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        await File.WriteAllTextAsync(ToolService.SettingsIn(store.Folder), "iridium.cluster.store-membership = on");
        using ToolService owner = await StartAsync(store, "node1");
        await AddAsync(owner, 0);
        using var other = new ToolService(store.Location, store.Folder, "node2");
        await Task.WhenAll(owner.WaitForMembersAsync(2), other.WaitForMembersAsync(2));
        (
            await owner.Client.PostAsJsonAsync("/api/programs/counter/0/-/move", new { node = "node1" })
        ).EnsureSuccessStatusCode();
        using Follower follower = await Follower.OpenAsync(other, 0);
        List<double> latencies = [];
        for (int call = 0; call < options.Scaled(100); call++)
        {
            // An expression is evaluated at most ten times a second.
            await Task.Delay(150);
            long began = Stopwatch.GetTimestamp();
            Task adding = AddAsync(owner, 0);
            await follower.ReadValueAsync();
            latencies.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            await adding;
        }
        return [Duel.Once("latency: a call to its value on another node", "ms", () => Duel.Median(latencies), "50")];
    }

    private static async Task<Figure[]> MeasureIdleAsync(BenchmarkOptions options)
    {
        int programs = options.Scaled(1000);
        using var store = new BenchmarkStore();
        await File.WriteAllTextAsync(ToolService.SettingsIn(store.Folder), "iridium.node.passivate-after = 2s");
        using ToolService node = await StartAsync(store, "node1");
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 16 };
        await Parallel.ForAsync(0, programs, parallel, async (key, _) => await AddAsync(node, key));
        (double aloneMegabytes, double aloneCpu) = await ObserveAsync(node, options);
        var followers = new Follower[10 * programs];
        await Parallel.ForAsync(0, followers.Length, parallel, async (index, _) =>
            followers[index] = await Follower.OpenAsync(node, index / 10)
        );
        (double megabytes, double cpu) = await ObserveAsync(node, options);
        // The figures mean nothing if the node has dropped its followers.
        await Parallel.ForAsync(0, programs, parallel, async (key, _) => await AddAsync(node, key));
        await Task.WhenAll(followers.Select(follower => follower.ReadValueAsync()));
        Array.ForEach(followers, follower => follower.Dispose());
        string name = $"idle: {followers.Length:N0} followers of {programs:N0} programs";
        return
        [
            new Figure($"{name}, the node's memory", megabytes, "MB of PSS", "no followers", aloneMegabytes, 0),
            new Figure($"{name}, their memory", megabytes - aloneMegabytes, "MB of PSS", null, null, 0, "200"),
            new Figure($"{name}, the node's CPU", cpu, "% of a core", "no followers", aloneCpu, 0),
            new Figure($"{name}, their CPU", cpu - aloneCpu, "% of a core", null, null, 0, "2"),
        ];
    }

    private static async Task<Figure[]> MeasureBusyAsync(BenchmarkOptions options)
    {
        using var store = new BenchmarkStore();
        using ToolService node = await StartAsync(store, "node1");
        await AddAsync(node, 0);
        return
        [
            .. Duel.Run(
                "busy: one program with 100 followers",
                "calls/s",
                options.Rounds,
                () => RateAsync(followers: 100).Result,
                "ratio 0.8",
                ("no followers", () => RateAsync(followers: 0).Result)
            ),
        ];

        async Task<double> RateAsync(int followers)
        {
            Follower[] open = await Task.WhenAll(
                Enumerable.Range(0, followers).Select(_ => Follower.OpenAsync(node, 0))
            );
            TimeSpan duration = TimeSpan.FromSeconds(3) * options.Scale;
            long began = Stopwatch.GetTimestamp();
            int calls = 0;
            Task reading = Task.WhenAll(open.Select(follower => follower.DrainAsync()));
            await Parallel.ForAsync(0, 16, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (_, _) =>
            {
                for (; Stopwatch.GetElapsedTime(began) < duration; Interlocked.Increment(ref calls))
                    await AddAsync(node, 0);
            });
            double rate = calls / Stopwatch.GetElapsedTime(began).TotalSeconds;
            Array.ForEach(open, follower => follower.Dispose());
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return rate;
        }
    }

    private static async Task<ToolService> StartAsync(BenchmarkStore store, string alias)
    {
        // The compiler's thread would end when it is idle, and its CPU time could then not be told from the rest.
        var node = new ToolService(
            store.Location,
            store.Folder,
            alias,
            ("DOTNET_TC_BackgroundWorkerTimeoutMs", "FFFFFF")
        );
        node.WaitUntilReady();
        (
            await node.Client.PutAsJsonAsync("/api/deployments/counter", new { source = Source })
        ).EnsureSuccessStatusCode();
        return node;
    }

    private static async Task AddAsync(ToolService node, int key) =>
        (await node.Client.PostAsync($"/api/call/counter/{key}/add", null)).EnsureSuccessStatusCode();

    /// <summary>Measures the node's own process, once it has been idle for as long as the measurement takes.</summary>
    /// <remarks>
    /// Until then, its programs are being passivated. .NET can go on optimizing for minutes, which happens once in a
    /// process, and does not count.
    /// </remarks>
    private static async Task<(double Megabytes, double CpuPercent)> ObserveAsync(
        ToolService node,
        BenchmarkOptions options
    )
    {
        TimeSpan duration = IdleTime * Math.Min(1, options.Scale);
        await Task.Delay(duration);
        double before = CpuMilliseconds();
        await Task.Delay(duration);
        double used = CpuMilliseconds() - before;
        return (ProcessTree.Megabytes(node.Process.Id, "Pss"), 100 * used / duration.TotalMilliseconds);

        double CpuMilliseconds() =>
            ProcessTree.CpuMilliseconds(node.Process.Id) - ProcessTree.CompilerMilliseconds(node.Process.Id);
    }

    /// <summary>A bare connection, so that the client takes little of the machine.</summary>
    private sealed class Follower(TcpClient socket) : IDisposable
    {
        private readonly StreamReader _reader = new(socket.GetStream());

        /// <summary>Returns when the first value has arrived.</summary>
        public static async Task<Follower> OpenAsync(ToolService node, int key)
        {
            var socket = new TcpClient();
            await socket.ConnectAsync("127.0.0.1", node.Client.BaseAddress!.Port);
            string request = $"GET /api/live/counter/{key}?expression=total HTTP/1.1\r\nHost: localhost\r\n\r\n";
            await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
            var follower = new Follower(socket);
            await follower.ReadValueAsync();
            return follower;
        }

        public async Task ReadValueAsync()
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while (await _reader.ReadLineAsync(patience.Token) is { } line)
            {
                if (line == "event: value")
                    return;
            }
            throw new InvalidOperationException("The node has closed a stream.");
        }

        public Task DrainAsync() => _reader.BaseStream.CopyToAsync(Stream.Null);

        public void Dispose()
        {
            _reader.Dispose();
            socket.Dispose();
        }
    }
}
