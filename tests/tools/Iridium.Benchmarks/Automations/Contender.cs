using System.Diagnostics;
using System.Net.Http.Json;
using System.Security.Cryptography;
using Iridium.Benchmarks.Instances;
using Iridium.Benchmarks.Operations;
using static System.Net.HttpStatusCode;

namespace Iridium.Benchmarks.Automations;

/// <summary>The servers of one system that handles events, and the clients that publish to them in turn.</summary>
/// <param name="path">Where events are posted.</param>
internal sealed class Contender(string name, string database, Receiver receiver, string path = "/api/events")
    : IDisposable
{
    /// <summary>The events per second of a normal load.</summary>
    public const int Rate = 30;

    private const int Clients = 128;

    /// <summary>An event is handled in time if that happens within this time of the last publication.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 500 });
    private readonly CancellationTokenSource _disposed = new();
    private readonly List<string> _urls = [];
    private ProcessStartInfo? _lastCommand;

    public string Name => name;

    public string Database => database;

    public List<Process> Processes { get; } = [];

    /// <summary>Starts one more server, and waits until it is ready. If that fails, it stops them all.</summary>
    /// <param name="command">Takes the port on which the server must listen.</param>
    public Contender Start(Func<int, ProcessStartInfo> command)
    {
        int port = CounterService.FreePort();
        _lastCommand = command(port);
        _lastCommand.RedirectStandardOutput = true;
        _urls.Add($"http://127.0.0.1:{port}");
        return Launch();
    }

    /// <summary>Kills the last server without warning, and waits until its successor is ready.</summary>
    public void Restart()
    {
        Kill(Processes[^1]);
        Processes.RemoveAt(Processes.Count - 1);
        Launch();
    }

    private Contender Launch()
    {
        Process server = Process.Start(_lastCommand!)!;
        server.StandardOutput.BaseStream.CopyToAsync(Console.OpenStandardError());
        Processes.Add(server);
        // A probe must not wait for a connection behind the publishers.
        using var probes = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        try
        {
            ToolService.PollAsync(IsReadyAsync).Wait();
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }

        async Task<bool> IsReadyAsync() =>
            server.HasExited
                ? throw new InvalidOperationException($"{name} has exited at its start. Its output above says why.")
                : (await probes.GetAsync($"{_urls[^1]}/health/ready")).IsSuccessStatusCode;
    }

    public void Deploy(params IEnumerable<Automation> automations) =>
        Parallel
            .ForEachAsync(automations.Distinct().GroupBy(one => one.Tenant), async (own, _) =>
            {
                var grants = new { privateHosts = (string[])["127.0.0.1"] };
                await SendAsync(HttpMethod.Put, $"{_urls[0]}/api/tenants/{own.Key}/grants", own.Key, grants);
                foreach (Automation one in own)
                {
                    var script = new { source = one.SourceFor(receiver) };
                    await SendAsync(HttpMethod.Put, $"{_urls[0]}/api/deployments/{one.Form}", own.Key, script);
                }
            })
            .Wait();

    /// <summary>Has each client publish its next event when its previous one has been handled.</summary>
    /// <returns>The events per second.</returns>
    public double Saturate(double seconds, params Automation[] targets)
    {
        var watch = Stopwatch.StartNew();
        int handled = 0;
        Task.WaitAll(Enumerable.Range(0, Clients).Select(RunClientAsync));
        return handled / watch.Elapsed.TotalSeconds;

        async Task RunClientAsync(int client)
        {
            while (watch.Elapsed.TotalSeconds < seconds)
            {
                await HandleAsync(targets[client % targets.Length], subjects: 250).WaitAsync(TimeSpan.FromMinutes(2));
                Interlocked.Increment(ref handled);
            }
        }
    }

    /// <returns>The milliseconds until each event was handled.</returns>
    public double[] HandleInTurn(Automation[] targets) => Array.ConvertAll(targets, target =>
        {
            long start = Stopwatch.GetTimestamp();
            long handled = HandleAsync(target, subjects: 20).WaitAsync(TimeSpan.FromMinutes(2)).Result;
            // Its run ends after its request has arrived.
            Thread.Sleep(25);
            return Stopwatch.GetElapsedTime(start, handled).TotalMilliseconds;
        });

    /// <summary>Publishes at a fixed rate, however slow the servers are.</summary>
    /// <returns>The milliseconds from when each event was due until it was handled; infinity if it was not.</returns>
    public async Task<double[]> OfferAsync(IEnumerable<Automation> targets, int rate = Rate, TimeSpan? grace = null)
    {
        long start = Stopwatch.GetTimestamp();
        List<Task<double>> latencies = [];
        foreach (Automation target in targets)
        {
            long due = start + latencies.Count * Stopwatch.Frequency / rate;
            if (-Stopwatch.GetElapsedTime(due) is { Ticks: > 0 } early)
                await Task.Delay(early);
            latencies.Add(TimeAsync(target, due));
        }
        await Task.WhenAny(Task.WhenAll(latencies), Task.Delay(grace ?? Grace));
        return [.. latencies.Select(one => one.IsCompleted ? one.Result : double.PositiveInfinity)];

        async Task<double> TimeAsync(Automation target, long due) =>
            Stopwatch.GetElapsedTime(due, await HandleAsync(target, subjects: 20)).TotalMilliseconds;
    }

    /// <summary>Lets the servers give up their leases, so that a successor need not wait for those.</summary>
    public void StopGracefully()
    {
        using var signal = Process.Start("sh", ["-c", $"kill {string.Join(' ', Processes.Select(one => one.Id))}"]);
        Processes.ForEach(server => server.WaitForExit());
    }

    public void Dispose()
    {
        _disposed.Cancel();
        _http.Dispose();
        Processes.ForEach(Kill);
        Processes.Clear();
    }

    private static void Kill(Process server)
    {
        // Workers end with their node. Killing the tree takes .NET many seconds for hundreds of them, which a restart
        // would count as the node's.
        server.Kill();
        server.WaitForExit();
        server.Dispose();
    }

    private async Task<long> HandleAsync(Automation target, int subjects)
    {
        (int number, Task<long> arrival) = receiver.Expect();
        var buyer = new { name = $"Buyer {number}", country = "NL" };
        var data = new
        {
            number,
            item = "green tea",
            count = 2,
            buyer,
            note = RandomNumberGenerator.GetHexString(96),
        };
        var placed = new
        {
            type = target.Form,
            id = $"{Guid.NewGuid():N}",
            subject = $"s{number % subjects}",
            data,
        };
        while (true)
        {
            try
            {
                await SendAsync(HttpMethod.Post, _urls[number % _urls.Count] + path, target.Tenant, placed);
                return await arrival;
            }
            catch (HttpRequestException failure)
                when (failure.StatusCode is null or TooManyRequests or ServiceUnavailable)
            {
                // The event keeps its id, so it is stored once.
                await Task.Delay(TimeSpan.FromSeconds(1), _disposed.Token);
            }
        }
    }

    private async Task SendAsync(HttpMethod method, string url, string tenant, object body)
    {
        using var request = new HttpRequestMessage(method, url) { Content = JsonContent.Create(body) };
        request.Headers.Add("Iridium-Tenant", tenant);
        // Otherwise the body would be sent in chunks, without a length.
        await request.Content.LoadIntoBufferAsync();
        using HttpResponseMessage response = await _http.SendAsync(request);
        if (response.IsSuccessStatusCode)
            return;
        string reason = await response.Content.ReadAsStringAsync();
        throw new HttpRequestException(
            $"{name} has answered {url} for {tenant} with {response.StatusCode}: {reason}",
            inner: null,
            response.StatusCode
        );
    }
}
