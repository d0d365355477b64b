using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Iridium.Actors.Tests.HttpRequests;

/// <summary>A process of Tinyproxy on the loopback address, which requires a password.</summary>
internal sealed class TinyProxy : IDisposable
{
    private static readonly string? Program = Environment
        .GetEnvironmentVariable("PATH")
        ?.Split(Path.PathSeparator)
        .Select(folder => Path.Combine(folder, "tinyproxy"))
        .FirstOrDefault(File.Exists);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private Process _process = null!;

    public int Port { get; private set; }

    /// <summary>The targets of its CONNECT requests, authenticated or not.</summary>
    public IEnumerable<string> Targets =>
        Log.Split("CONNECT ").Skip(1).Select(rest => rest.Split(' ')[0]).Where(one => one.Contains(':'));

    private string LogFile => Path.Combine(_folder.FullName, "log");

    private string Log => File.Exists(LogFile) ? File.ReadAllText(LogFile) : "";

    public static async Task<TinyProxy> StartAsync()
    {
        var proxy = new TinyProxy();
        // It cannot choose a port itself, and another process can take a free one first.
        for (int attempt = 0; attempt < 5; attempt++)
        {
            using (var free = new TcpListener(IPAddress.Loopback, 0))
            {
                free.Start();
                proxy.Port = ((IPEndPoint)free.LocalEndpoint).Port;
            }
            string file = Path.Combine(proxy._folder.FullName, "conf");
            await File.WriteAllTextAsync(
                file,
                $"Listen 127.0.0.1\nPort {proxy.Port}\nBasicAuth node hunter2\nLogLevel Info\nLogFile \"{proxy.LogFile}\"\n"
            );
            proxy._process = Process.Start(Program!, ["-d", "-c", file]);
            await TestNode.Until(() => proxy._process.HasExited || proxy.Log.Contains("Accepting connections"));
            if (!proxy._process.HasExited)
                return proxy;
        }
        throw new InvalidOperationException($"Tinyproxy did not start: {proxy.Log}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>A test that is skipped without Tinyproxy, which .ci/run installs.</summary>
    public sealed class FactAttribute : Xunit.FactAttribute
    {
        public FactAttribute() => Skip = Program is null ? "Tinyproxy is not installed." : null;
    }
}
