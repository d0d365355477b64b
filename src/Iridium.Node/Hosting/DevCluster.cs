using System.Diagnostics;
using Iridium.Node.Demo;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>
/// The other nodes of <c>iridium dev</c>: child processes on free ports that join this node. Each stops when the pipe
/// from this process closes, so none can outlive it.
/// </summary>
internal sealed class DevCluster : IAsyncDisposable
{
    /// <summary>The end of a node's standard error explains its exit, so only that part is kept.</summary>
    private const int LinesShown = 10;

    private readonly List<Child> _children = [];

    /// <param name="first">The address of the node that the others join.</param>
    /// <param name="options">The first node's settings.</param>
    /// <param name="folder">The shared data directory, in which files are named by alias.</param>
    /// <param name="report">Receives a message when a child exits unexpectedly.</param>
    public DevCluster(Endpoint first, NodeSettings options, string folder, Action<string> report)
    {
        for (int n = 2; n <= options.DevNodes; n++)
            _children.Add(new Child(AliasOf(n), CommandOf(AliasOf(n), first, options, folder), report));
    }

    public static string AliasOf(int node) => $"node{node}";

    public async ValueTask DisposeAsync() => await Task.WhenAll(_children.Select(child => child.End()));

    private sealed class Child
    {
        private readonly Process _process;
        private readonly Queue<string> _last = [];
        private readonly Task _watching;
        private bool _isEnding;

        public Child(string alias, ProcessStartInfo command, Action<string> report)
        {
            _process = Process.Start(command)!;
            _watching = Watch(alias, report);
        }

        /// <summary>Stops the child gracefully, and kills it if that times out.</summary>
        public async Task End()
        {
            _isEnding = true;
            _process.StandardInput.Close();
            if (await Task.WhenAny(_watching, Task.Delay(NodeApplication.LeaveTimeout)) != _watching)
                _process.Kill();
            await _watching;
            _process.Dispose();
        }

        private async Task Watch(string alias, Action<string> report)
        {
            await Task.WhenAll(
                _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null),
                KeepErrors(),
                _process.WaitForExitAsync()
            );
            if (!_isEnding)
                report(string.Join('\n', _last.Prepend($"{alias} exited with code {_process.ExitCode}.")));
        }

        private async Task KeepErrors()
        {
            while (await _process.StandardError.ReadLineAsync() is { } line)
            {
                if (_last.Count == LinesShown)
                    _last.Dequeue();
                _last.Enqueue(line);
            }
        }
    }

    private static ProcessStartInfo CommandOf(string alias, Endpoint first, NodeSettings options, string folder)
    {
        string[] words =
        [
            "--daemon-mode",
            $"--node-alias={alias}",
            $"--join={first}",
            $"--server-bind-host={first.Host}",
            "--server-bind-port=0",
            "--http-port=0",
            "--bind-port=0",
            $"--data-root-dir={folder}",
            $"--log-level={options.LogLevel}",
            $"--log-file={Path.Combine(folder, $"iridium-{alias}.log")}",
        ];
        var start = new ProcessStartInfo(Environment.ProcessPath!, words);
        // A child is started as this process was.
        if (Path.GetFileNameWithoutExtension(start.FileName) == "dotnet")
            start.ArgumentList.Insert(0, Path.Combine(AppContext.BaseDirectory, "iridium.dll"));
        if (options.Insecure)
            start.ArgumentList.Add("--insecure");
        if (options.PublicUrl is { } url)
            start.ArgumentList.Add($"--public-url={url}");
        if (options.ConfigFile is { } file)
            start.ArgumentList.Add($"--config={file}");
        // Not an argument, because it can contain a password.
        start.Environment[SettingAttribute.Of(nameof(options.Store)).Variable] = options.Store;
        start.Environment[SettingAttribute.Of(nameof(options.SecretKeys)).Variable] = options.SecretKeys;
        start.Environment[NodeService.EndsWithInput] = "1";
        start.Environment[NodeHocon.DevChildVariable] = "1";
        start.Environment[DemoShop.MemberVariable] = options.IsDemo ? "1" : null;
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        return start;
    }
}
