using System.Diagnostics;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using Iridium.Actors;

namespace Iridium.Benchmarks.Instances;

/// <summary>Starts a <see cref="CounterServer"/>, and waits until it is ready.</summary>
internal sealed class IridiumService : CounterService
{
    /// <summary>The tenant of the benchmarks beside Restate. The default tenant has fewer limits to check.</summary>
    public const string Customer = "acme";

    private readonly Process _process;

    public IridiumService(ServerSettings settings)
    {
        long start = Stopwatch.GetTimestamp();
        string[] arguments =
        [
            typeof(CounterServer).Assembly.Location,
            CounterServer.Verb,
            JsonSerializer.Serialize(settings with { Isolation = settings.Isolation ?? BenchmarkIsolation.Choose() }),
        ];
        _process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true }
        )!;
        Processes.Add(_process);
        string? line;
        do
        {
            line = _process.StandardOutput.ReadLine()
                ?? throw new InvalidOperationException("The node exited before it was ready.");
        } while (!line.StartsWith(CounterServer.Ready, StringComparison.Ordinal));
        SecondsToReady = Stopwatch.GetElapsedTime(start).TotalSeconds;
        string[] addressAndToken = line[CounterServer.Ready.Length..].Split(' ');
        (Http.BaseAddress, Http.Timeout) = (new Uri(addressAndToken[0]), TimeSpan.FromMinutes(2));
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", addressAndToken[1]);
        _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null);

        // Like a readiness probe. It keeps the start of Kestrel and of this process's HttpClient out of the first call.
        GetStatus();
    }

    public double SecondsToReady { get; }

    public Process Process => _process;

    public ServerStatus GetStatus() => Http.GetFromJsonAsync<ServerStatus>("/status").Result!;

    public void Deploy() => Post("/deploy");

    /// <summary>Creates a counter, and returns the node that it runs on.</summary>
    public string StartOn(string key, string node) => Post($"/counter/{key}/start?node={node}");

    /// <summary>Returns the milliseconds that the node took for the first page of a list.</summary>
    public double TimePage(ProgramQuery query) => double.Parse(Post("/list", JsonContent.Create(query)));

    public void WaitForMembers(int count) => Post($"/wait/members?count={count}");

    public void WaitUntilPassivated() => Post("/wait/passivated");

    /// <summary>Shuts the node down gracefully.</summary>
    public void Stop()
    {
        _process.StandardInput.Close();
        _process.WaitForExit();
    }

    public void Kill() => _process.Kill();

    public string Post(string path, HttpContent? content = null)
    {
        using HttpResponseMessage response = Http.PostAsync(path, content).Result;
        return response.EnsureSuccessStatusCode().Content.ReadAsStringAsync().Result;
    }

    protected override (string Path, byte[] Body) AddRequest(string key) =>
        (IsWorkflow ? $"/api/call/workflow/{key}/run" : $"/api/call/counter/{key}/add", "[1]"u8.ToArray());
}
