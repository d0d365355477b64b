using System.Diagnostics;
using System.Globalization;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>The other nodes of <c>iridium dev</c>: child processes of this one, on free ports, joined to it. Each
/// holds a pipe from this process, so that it ends when this one does, whatever ends it.</summary>
internal sealed class DevCluster : IAsyncDisposable
{
    private const int LinesShown = 10;

    private readonly List<Child> _children = [];

    private DevCluster()
    {
    }

    /// <param name="first">The address of the node that the others join.</param>
    /// <param name="options">Those of the first node.</param>
    /// <param name="folder">Where every node keeps its data and its log, in files of its alias.</param>
    /// <param name="tell">Hears of a child that ends while it should run.</param>
    public static DevCluster Start(Endpoint first, NodeSettings options, string folder, Action<string> tell)
    {
        var cluster = new DevCluster();
        for (int n = 2; n <= options.DevNodes; n++)
            cluster._children.Add(new Child(AliasOf(n), CommandOf(AliasOf(n), first, options, folder), tell));
        return cluster;
    }

    public static string AliasOf(int node) => string.Create(CultureInfo.InvariantCulture, $"node{node}");

    public async ValueTask DisposeAsync() => await Task.WhenAll(_children.Select(child => child.End()));

    private sealed class Child
    {
        private readonly Process _process;
        private readonly Queue<string> _last = [];
        private readonly Task _watching;
        private bool _isEnding;

        public Child(string alias, ProcessStartInfo command, Action<string> tell)
        {
            _process = Process.Start(command)!;
            _watching = Watch(alias, tell);
        }

        /// <summary>The child leaves the cluster in order, unless that takes longer than for any node.</summary>
        public async Task End()
        {
            _isEnding = true;
            _process.StandardInput.Close();
            if (await Task.WhenAny(_watching, Task.Delay(NodeApplication.LeaveTimeout)) != _watching) _process.Kill();
            await _watching;
            _process.Dispose();
        }

        private async Task Watch(string alias, Action<string> tell)
        {
            await Task.WhenAll(
                _process.StandardOutput.BaseStream.CopyToAsync(Stream.Null), KeepErrors(), _process.WaitForExitAsync());
            if (!_isEnding) tell(string.Join('\n', _last.Prepend($"{alias} has ended with code {_process.ExitCode}.")));
        }

        private async Task KeepErrors()
        {
            while (await _process.StandardError.ReadLineAsync() is { } line)
            {
                if (_last.Count == LinesShown) _last.Dequeue();
                _last.Enqueue(line);
            }
        }
    }

    private static ProcessStartInfo CommandOf(string alias, Endpoint first, NodeSettings options, string folder)
    {
        ProcessStartInfo start = Self();
        string[] words =
        [
            "--daemon-mode", $"--node-alias={alias}", $"--join={first}", $"--server-bind-host={first.Host}",
            "--server-bind-port=0", "--pbm-port=0", "--bind-port=0", $"--data-root-dir={folder}",
            $"--log-level={options.LogLevel}",
            $"--log-file={Path.Combine(folder, $"iridium-{alias}.log")}",
        ];
        foreach (string word in words) start.ArgumentList.Add(word);
        if (options.Insecure) start.ArgumentList.Add("--insecure");
        if (options.ConfigFile is { } file) start.ArgumentList.Add($"--config={file}");
        // Not an argument, because it can contain a password.
        start.Environment[SettingTable.Store.Variable] = options.Store;
        start.Environment[NodeService.EndsWithInput] = "1";
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        return start;
    }

    /// <summary>This program, as it was started itself.</summary>
    private static ProcessStartInfo Self()
    {
        string program = Environment.ProcessPath!;
        var start = new ProcessStartInfo(program);
        if (Path.GetFileNameWithoutExtension(program) == "dotnet")
            start.ArgumentList.Add(Path.Combine(AppContext.BaseDirectory, "iridium.dll"));
        return start;
    }
}
