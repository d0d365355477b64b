using System.Diagnostics;
using System.Net.Http.Headers;
using System.Net.NetworkInformation;

namespace Iridium.Benchmarks.Instances;

/// <summary>What a round of calls achieved.</summary>
/// <param name="CpuMilliseconds">
/// Per call, in the server's own processes, including its workers. It excludes the clients and a PostgreSQL server.
/// </param>
internal sealed record Load(double PerSecond, double CpuMilliseconds, double MedianMilliseconds);

/// <summary>
/// A server with a durable counter for each key, and the clients that call it over HTTP and check its replies.
/// </summary>
internal abstract class CounterService : IDisposable
{
    public const int Clients = 64;

    private static readonly MediaTypeHeaderValue Json = new("application/json");

    private static int _ports = Random.Shared.Next(10_000);

    private int _created;

    /// <summary>How many counters <see cref="Create"/> has made.</summary>
    public int Created
    {
        get => _created;
        set => _created = value;
    }

    /// <summary>Whether <see cref="Create"/> runs workflows of three durable steps in place of counters.</summary>
    public bool IsWorkflow { get; set; }

    protected HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false });

    protected List<Process> Processes { get; } = [];

    /// <summary>Returns distinct keys in no particular order, as user ids arrive.</summary>
    public static string Key(int number) => $"user-{unchecked((uint)number * 2654435761):x8}";

    /// <remarks>
    /// It is below the ephemeral range, where a node that asks for port 0 could take it before its owner has started.
    /// </remarks>
    public static int FreePort()
    {
        while (true)
        {
            int port = 20_000 + (Interlocked.Increment(ref _ports) % 10_000);
            if (
                IPGlobalProperties
                    .GetIPGlobalProperties()
                    .GetActiveTcpListeners()
                    .All(listener => listener.Port != port)
            )
                return port;
        }
    }

    public async Task<long> AddAsync(string key)
    {
        (string path, byte[] json) = AddRequest(key);
        using var body = new ByteArrayContent(json) { Headers = { ContentType = Json } };
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = body };
        using HttpResponseMessage response = await Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode
            ? long.Parse(text)
            : throw new HttpRequestException($"Calling {key} failed with {response.StatusCode}: {text}");
    }

    /// <summary>Makes the first call of new counters, until either limit is reached.</summary>
    public Load Create(int clients, int count, TimeSpan? duration = null) => Run(clients, count, duration, async _ =>
        {
            string key = Key(Interlocked.Increment(ref _created) - 1);
            if (await AddAsync(key) is not 1 and var total)
                throw new InvalidOperationException($"The new counter {key} returned {total}.");
        });

    /// <summary>Calls existing counters in turn, until either limit is reached.</summary>
    /// <param name="pick">Maps the number of a call to the number of a counter.</param>
    public Load Call(int clients, int count, Func<int, int> pick, TimeSpan? duration = null) =>
        Run(clients, count, duration, async call =>
        {
            string key = Key(pick(call));
            if (await AddAsync(key) < 2)
                throw new InvalidOperationException($"The counter {key} has lost its state.");
        });

    /// <summary>Has <c>wrk</c> make the calls.</summary>
    public Load Run(Wrk round)
    {
        (string path, byte[] body) = AddRequest("%s");
        double cpu = CpuMilliseconds();
        bool creates = round.Keys == 0;
        Wrk.Result result = round.Run(Http, path, System.Text.Encoding.UTF8.GetString(body), creates ? _created : 0);
        _created += creates ? result.Sent : 0;
        return new Load(
            result.Completed / result.Seconds,
            (CpuMilliseconds() - cpu) / result.Completed,
            result.MedianMilliseconds
        );
    }

    public virtual void Dispose()
    {
        Http.Dispose();
        foreach (Process process in Processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
    }

    protected abstract (string Path, byte[] Body) AddRequest(string key);

    private Load Run(int clients, int count, TimeSpan? duration, Func<int, Task> call)
    {
        (double cpu, long start, int calls) = (CpuMilliseconds(), Stopwatch.GetTimestamp(), 0);
        double[] times =
        [
            .. Task.WhenAll(
                    Enumerable
                        .Range(0, clients)
                        .Select(async _ =>
                        {
                            List<double> own = [];
                            while (
                                Stopwatch.GetElapsedTime(start) < (duration ?? TimeSpan.MaxValue)
                                && Interlocked.Increment(ref calls) is var number
                                && number <= count
                            )
                            {
                                long sent = Stopwatch.GetTimestamp();
                                await call(number - 1);
                                own.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
                            }
                            return own;
                        })
                )
                .GetAwaiter()
                .GetResult()
                .SelectMany(own => own),
        ];
        return new Load(
            times.Length / Stopwatch.GetElapsedTime(start).TotalSeconds,
            (CpuMilliseconds() - cpu) / times.Length,
            Duel.Median(times)
        );
    }

    private double CpuMilliseconds() => Processes.Sum(ProcessTree.CpuMilliseconds);
}
