using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using Iridium.Benchmarks.Calls;
using Iridium.Benchmarks.Instances;
using Iridium.Benchmarks.Start;

namespace Iridium.Benchmarks.Operations;

/// <summary>
/// A daemon of the <c>iridium</c> tool, called through its HTTP API. <c>IRIDIUM_BINARY</c> selects another build than
/// the script's.
/// </summary>
internal sealed class ToolService : CounterService
{
    public const string BinaryVariable = "IRIDIUM_BINARY";

    public ToolService(string store, string folder, string alias, params (string Name, string Value)[] variables)
    {
        string tool = Array.Find(variables, variable => variable.Name == BinaryVariable).Value
            ?? Environment.GetEnvironmentVariable(BinaryVariable)
            ?? StartBenchmark.PrecompileTool();
        int port = FreePort();
        var start = new ProcessStartInfo(
            tool,
            [
                "--daemon-mode",
                $"--node-alias={alias}",
                "--server-bind-port=0",
                $"--http-port={port}",
                $"--data-root-dir={folder}",
                "--log-level=ERROR",
            ]
        )
        {
            RedirectStandardOutput = true,
            Environment = { ["IRIDIUM_STORE"] = store },
        };
        if (File.Exists(SettingsIn(folder)))
            start.ArgumentList.Add($"--config={SettingsIn(folder)}");
        foreach ((string name, string value) in variables)
            start.Environment[name] = value;
        if (!variables.Any(variable => variable.Name == BenchmarkIsolation.Variable))
            start.Environment[BenchmarkIsolation.Variable] = BenchmarkIsolation.Choose();
        Processes.Add(Process.Start(start)!);
        Processes[0].StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        Http.BaseAddress = new Uri($"http://127.0.0.1:{port}");
    }

    public Process Process => Processes[0];

    public HttpClient Client => Http;

    /// <summary>Returns the path of the HOCON file that a daemon in a folder reads, if it exists.</summary>
    public static string SettingsIn(string folder) => Path.Combine(folder, "settings.conf");

    public void WaitUntilReady() =>
        PollAsync(async () => (await Http.GetAsync("/health/ready")).IsSuccessStatusCode).Wait();

    public Task WaitForMembersAsync(int count) =>
        PollAsync(async () =>
            (await Http.GetFromJsonAsync<JsonElement>("/api/cluster"))
                .GetProperty("members")
                .EnumerateArray()
                .Count(member => member.GetProperty("status").GetString() == "up") == count
        );

    /// <summary>
    /// Makes all further requests with a tenant's token. Its limits are checked, but are never reached.
    /// </summary>
    public void UseTenant(string tenant)
    {
        UseToken(new { name = "operator", roles = (string[])["admin"] });
        Http.PutAsJsonAsync($"/api/tenants/{tenant}/limits", new { maxStoredBytes = 1L << 40 })
            .Result.EnsureSuccessStatusCode();
        UseToken(
            new
            {
                name = tenant,
                roles = (string[])["call", "deploy"],
                tenant,
            }
        );

        void UseToken(object request)
        {
            using HttpResponseMessage response = Http.PostAsJsonAsync("/api/tokens", request)
                .Result.EnsureSuccessStatusCode();
            string? secret = response.Content.ReadFromJsonAsync<JsonElement>().Result.GetProperty("secret").GetString();
            Http.DefaultRequestHeaders.Authorization = new("Bearer", secret);
        }
    }

    public void Deploy() =>
        Http.PutAsJsonAsync("/api/deployments/counter", new { source = CallsBenchmark.Counter })
            .Result.EnsureSuccessStatusCode();

    protected override (string Path, byte[] Body) AddRequest(string key) =>
        ($"/api/call/counter/{key}/add", "[1]"u8.ToArray());

    public static async Task PollAsync(Func<Task<bool>> condition)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var interval = new PeriodicTimer(TimeSpan.FromMilliseconds(250));
        while (await interval.WaitForNextTickAsync(patience.Token))
        {
            try
            {
                if (await condition())
                    return;
            }
            catch (HttpRequestException)
            {
                // The node does not listen yet.
            }
        }
    }
}
