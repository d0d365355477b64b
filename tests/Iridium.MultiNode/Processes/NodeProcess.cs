using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;

namespace Iridium.MultiNode.Processes;

/// <summary>
/// A real node process, driven through its standard input and output. Tests wait for lines of output, never for time to
/// pass. A wait that fails reports the transcript.
/// </summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    /// <summary>Only a failing test waits this long, even on a busy machine.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    /// <summary>The test runner needs minutes to print a much longer transcript.</summary>
    private const int MaxTranscriptLines = 2000;

    private readonly Process _process;
    private readonly List<string> _lines = [];
    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _keyboard = new(1);
    private readonly Task _reading;
    private TaskCompletionSource _more = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _seen;

    private NodeProcess(string name, Process process)
    {
        Name = name;
        _process = process;
        _reading = Task.WhenAll(Read(process.StandardOutput, ""), Read(process.StandardError, "stderr: "));
    }

    public string Name { get; }

    /// <summary>The highest resident set size so far.</summary>
    public long PeakMemoryBytes
    {
        get
        {
            _process.Refresh();
            return _process.PeakWorkingSet64;
        }
    }

    public bool HasExited => _process.HasExited;

    /// <summary>Completes when the process has closed its output.</summary>
    public Task Ended => _reading;

    /// <summary>The most recent output.</summary>
    public string Transcript
    {
        get
        {
            // Programs' output must not displace the node's own messages.
            lock (_lock)
            {
                IEnumerable<string> kept = _lines.Where((line, at) => at > _lines.Count - 50 || !line.Contains(" | "));
                return $"--- {Name} ---\n{string.Join('\n', kept.TakeLast(MaxTranscriptLines))}\n";
            }
        }
    }

    /// <param name="environment">Replaces all inherited <c>IRIDIUM_</c> variables.</param>
    public static NodeProcess Start(
        string name,
        string[] words,
        IReadOnlyDictionary<string, string> environment,
        string executable = "iridium"
    )
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, executable), words)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            StandardInputEncoding = new UTF8Encoding(false),
        };
        foreach (
            string variable in start
                .Environment.Keys.Where(k => k.StartsWith("IRIDIUM_", StringComparison.Ordinal))
                .Except([Iridium.Tests.TransactionBoundAttribute.Variable])
                .ToArray()
        )
            start.Environment.Remove(variable);
        // In a process that runs for seconds, only the hottest methods are worth optimizing, and none is worth a
        // profile.
        start.Environment["DOTNET_TieredPGO"] = "0";
        start.Environment["DOTNET_TC_CallCountThreshold"] = $"{4096:X}";
        // The log belongs in the transcript.
        start.Environment["IRIDIUM_LOG_FILE"] = "-";
        foreach ((string variable, string value) in environment)
            start.Environment[variable] = value;
        return new NodeProcess(name, Process.Start(start)!);
    }

    /// <summary>Types a line. Several tasks can type at once, and each line arrives whole and once.</summary>
    public async Task Type(string line)
    {
        await _keyboard.WaitAsync();
        try
        {
            await _process.StandardInput.WriteLineAsync(line);
            await _process.StandardInput.FlushAsync();
        }
        finally
        {
            _keyboard.Release();
        }
    }

    /// <summary>Waits for the next line that matches, after those already waited for.</summary>
    public async Task<Match> Says(string pattern)
    {
        var wanted = new Regex(pattern);
        using var timeout = new CancellationTokenSource(Timeout);
        while (true)
        {
            Task more;
            lock (_lock)
            {
                for (; _seen < _lines.Count; _seen++)
                {
                    if (wanted.Match(_lines[_seen]) is not { Success: true } match)
                        continue;
                    _seen++;
                    return match;
                }
                more = _more.Task;
            }
            if (_reading.IsCompleted && more == _more.Task)
                throw Failure(pattern, "has ended");
            try
            {
                await more.WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                throw Failure(pattern, $"did not print this within {Timeout.TotalSeconds} s");
            }
        }
    }

    /// <summary>
    /// Waits until a program has called the test application's host function <c>report</c>. This skips no lines for
    /// other waits.
    /// </summary>
    public async Task Reports(string text)
    {
        for (Task more = _more.Task; Count($"^report: {text}$") == 0; more = _more.Task)
            await more.WaitAsync(Timeout);
    }

    /// <summary>The cluster port, which a node prints at its start if it chose a free one.</summary>
    public async Task<int> Port() =>
        int.Parse((await Says(@"The cluster's endpoint is at 127\.0\.0\.1:(\d+)\.")).Groups[1].Value);

    /// <summary>Waits until every pattern has matched some line, in whatever order they come.</summary>
    public async Task SaysAll(params string[] patterns)
    {
        List<string> open = [.. patterns];
        while (open.Count > 0)
        {
            Match match = await Says(string.Join('|', open.Select(pattern => $"(?:{pattern})")));
            open.RemoveAll(pattern => Regex.IsMatch(match.Value, pattern));
        }
    }

    /// <summary>The first group of each matching line so far.</summary>
    public string[] All(string pattern)
    {
        lock (_lock)
            return
            [
                .. _lines
                    .Select(line => Regex.Match(line, pattern))
                    .Where(match => match.Success)
                    .Select(m => m.Groups[1].Value),
            ];
    }

    /// <summary>The number of matching lines so far.</summary>
    public int Count(string pattern) => All(pattern).Length;

    /// <summary>
    /// Waits until exactly these members are Up and reachable. It lists them again after each membership event.
    /// </summary>
    public async Task Lists(params string[] aliases)
    {
        const string change = "  akka.";
        string[] expected = [.. aliases.Select(alias => $"{alias} Up")];
        while (true)
        {
            await Type("!cluster_members");
            await Says("^>>> !cluster_members");
            List<string> members = [];
            bool hasChanged = false;
            // The echo of the next command ends the table.
            await Type("!symbols");
            while ((await Says(".*")).Value is var line && !line.StartsWith(">>> !symbols", StringComparison.Ordinal))
            {
                Match row = Regex.Match(line, @"^(\S+) +akka\.\S+ +(\S+) .* reachable");
                if (row.Success)
                    members.Add($"{row.Groups[1].Value} {row.Groups[2].Value}");
                else
                    hasChanged |= line.Contains(change, StringComparison.Ordinal);
            }
            if (members.Order(StringComparer.Ordinal).SequenceEqual(expected))
                return;
            if (!hasChanged)
                await Says(change);
        }
    }

    /// <summary>Sends SIGKILL to the node's child processes.</summary>
    /// <returns>How many there were.</returns>
    public int KillWorkers()
    {
        int[] workers = WorkerIds();
        foreach (int id in workers)
        {
            try
            {
                using var worker = Process.GetProcessById(id);
                worker.Kill();
            }
            catch (ArgumentException)
            {
                // The node has just stopped it.
            }
        }
        return workers.Length;
    }

    /// <summary>Returns the ids of the node's child processes.</summary>
    public int[] WorkerIds()
    {
        using Process list = Process.Start(
            new ProcessStartInfo("pgrep", ["-P", $"{_process.Id}"]) { RedirectStandardOutput = true }
        )!;
        return
        [
            .. list.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse),
        ];
    }

    /// <summary>
    /// Pauses the process at a moment at which it does not hold SQLite's lock, which all writers need.
    /// </summary>
    public async Task StopOutsideTransaction(string sqliteFile)
    {
        await using var connection = new SqliteConnection($"Data Source={sqliteFile};Pooling=false");
        await connection.OpenAsync();
        await using SqliteTransaction writeLock = connection.BeginTransaction(deferred: false);
        await Send("STOP");
    }

    /// <summary>Sends SIGKILL.</summary>
    public async Task Kill()
    {
        _process.Kill();
        await Exits();
    }

    /// <param name="signal">Its name, such as <c>TERM</c>.</param>
    public async Task Send(string signal)
    {
        using Process kill = Process.Start("kill", ["-s", signal, $"{_process.Id}"]);
        await kill.WaitForExitAsync();
        Assert.Equal(0, kill.ExitCode);
    }

    /// <summary>Waits for the end of the process.</summary>
    /// <returns>Its exit code.</returns>
    public async Task<int> Exits()
    {
        try
        {
            // The last lines can arrive after the process has exited.
            await Task.WhenAll(_process.WaitForExitAsync(), _reading).WaitAsync(Timeout);
        }
        catch (TimeoutException)
        {
            throw Failure("exit", "is still running");
        }
        return _process.ExitCode;
    }

    /// <summary>Ends the input, and waits for the end of the process.</summary>
    public Task<int> EndInput()
    {
        _process.StandardInput.Close();
        return Exits();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            await Kill();
        await _reading.WaitAsync(Timeout);
        _process.Dispose();
    }

    private async Task Read(StreamReader from, string mark)
    {
        while (await from.ReadLineAsync() is { } line)
            Add(mark + line);
        Add($"{mark}(closed)");
    }

    private void Add(string line)
    {
        TaskCompletionSource waiting;
        lock (_lock)
        {
            _lines.Add(line);
            waiting = _more;
            _more = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        waiting.TrySetResult();
    }

    private Xunit.Sdk.XunitException Failure(string pattern, string why) =>
        new($"{Name} {why}: {pattern}\n{Transcript}");
}
