using System.Diagnostics;
using System.Net.Http.Json;
using System.Net.NetworkInformation;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// Restate's server with its default settings, and the counter on its Node.js SDK. <c>scripts/dev/restate</c> provides
/// both.
/// </summary>
internal sealed class RestateService : CounterService
{
    private static readonly string? Installation = Environment.GetEnvironmentVariable("IRIDIUM_RESTATE");

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("restate-");

    private RestateService() => Http.BaseAddress = new Uri("http://127.0.0.1:8080");

    /// <returns>Null if Restate is not available.</returns>
    public static RestateService? TryStart()
    {
        if (Installation is null)
            return null;
        if (
            NetworkInterface
                .GetAllNetworkInterfaces()
                .Any(network =>
                    network.NetworkInterfaceType != NetworkInterfaceType.Loopback
                    && network.GetIPProperties().UnicastAddresses.Count > 0
                )
        )
        {
            throw new InvalidOperationException(
                "Restate contacts the internet when it starts. "
                    + "Run the benchmark under scripts/dev/restate, which isolates it."
            );
        }
        var service = new RestateService();
        try
        {
            service.Start(Path.Combine(Installation, "node_modules"));
            return service;
        }
        catch
        {
            service.Dispose();
            throw;
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _folder.Delete(recursive: true);
    }

    protected override (string Path, byte[] Body) AddRequest(string key) =>
        (IsWorkflow ? $"/workflow/{key}/run" : $"/counter/{key}/add", "1"u8.ToArray());

    private void Start(string modules)
    {
        // Both log several lines for each call by default, and Iridium logs none.
        Process handler = Launch(
            "node",
            [Path.Combine(AppContext.BaseDirectory, "Instances", "counter.cjs")],
            ("NODE_PATH", modules),
            ("RESTATE_LOGGING", "ERROR")
        );
        string port = handler.StandardOutput.ReadLine()
            ?? throw new InvalidOperationException("Restate's counter did not start.");
        string package = Directory.GetDirectories(Path.Combine(modules, "@restatedev"), "restate-server-*")[0];
        Process server = Launch(
            Path.Combine(package, "bin", "restate-server"),
            [],
            ("RESTATE_LOG_FILTER", "off"),
            ("RESTATE_DISABLE_TELEMETRY", "true")
        );
        handler.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        server.StandardOutput.BaseStream.CopyToAsync(Stream.Null);
        Retry(() =>
            Http.PostAsJsonAsync("http://127.0.0.1:9070/deployments", new { uri = $"http://127.0.0.1:{port}" })
                .Result.EnsureSuccessStatusCode()
        );
        Retry(() => AddAsync("probe").Wait());
    }

    private static void Retry(Action request)
    {
        for (int attempts = 1; ; attempts++)
        {
            try
            {
                request();
                return;
            }
            catch (Exception error) when (attempts < 300 && error is HttpRequestException or AggregateException)
            {
                Thread.Sleep(200);
            }
        }
    }

    private Process Launch(string program, string[] arguments, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
        };
        foreach ((string name, string value) in environment)
            start.Environment[name] = value;
        Processes.Add(Process.Start(start)!);
        return Processes[^1];
    }
}
