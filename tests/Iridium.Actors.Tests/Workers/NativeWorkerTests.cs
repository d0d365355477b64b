using System.Diagnostics;
using System.Runtime.Versioning;
using Iridium.Actors.Engine.Workers;
using Iridium.Runtime;

namespace Iridium.Actors.Tests.Workers;

/// <summary>When a node uses the native worker, and how that is confined.</summary>
/// <remarks>Computations yield to everything else, so beside other tests none would reach a high rate.</remarks>
[Collection(nameof(NativeWorkerTests))]
[Trait("Category", "Long")]
[SupportedOSPlatform("linux")]
public sealed class NativeWorkerTests : IDisposable
{
    private static readonly WorkerSettings Settings = new(Environment.ProcessId, 1, true, 256 << 20, 1 << 20)
    {
        IsNative = true,
    };

    private readonly string _copy = Path.GetTempFileName();

    public void Dispose() => File.Delete(_copy);

    [NativeFact]
    public async Task Every_thread_is_confined_as_in_a_managed_worker_even_if_the_file_is_not_executable()
    {
        await File.WriteAllBytesAsync(_copy, await File.ReadAllBytesAsync(NativeWorker.Find()!));
        string[] managed = await ReadConfinementAsync(path: null);

        Assert.Contains("Seccomp:\t2", managed);
        Assert.Contains("OOM score 1000", managed);
        Assert.Equal(managed, await ReadConfinementAsync(NativeWorker.Find()));
        Assert.Equal(managed, await ReadConfinementAsync(_copy));
    }

    [NativeFact]
    public async Task A_native_worker_restricts_itself_without_starting_again()
    {
        using var launcher = new WorkerLauncher("");
        using Process worker = await launcher.StartAsync(Settings);
        await worker.StandardOutput.BaseStream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(TestNode.Patience);

        string environment = await File.ReadAllTextAsync($"/proc/{worker.Id}/environ");
        Assert.DoesNotContain("RESTARTED", environment, StringComparison.Ordinal);
    }

    [NativeFact]
    public async Task A_tenant_that_computes_a_lot_continues_its_call_in_a_managed_worker()
    {
        await using TestNode node = await WorkerNode.StartAsync(options => options.Vm.MaxCallFuel = long.MaxValue);
        const string Source = """
            import asyncio
            goes_on = True

            async def compute():
                while goes_on:
                    for _ in range(3_000_000): pass
                    await asyncio.sleep(0.001)
                return 42

            def switch(value):
                global goes_on
                goes_on = value
                return value
            """;
        ProgramHandle busy = await node.DeployIsolatedAsync("busy", Source);
        await busy.Call<bool>("switch", true);
        WorkerDescription first = node.WorkerOf()!;
        Assert.True(first.IsNative);

        Task<int> computing = busy.Call<int>("compute");
        await TestNode.Until(() => node.WorkerOf() is { IsNative: false } && !WorkerNode.IsAlive(first.ProcessId));
        await busy.Call<bool>("switch", false);

        Assert.Equal(42, await computing);
        ProgramHandle other = await node.DeployIsolatedAsync("counter", Sources.Counter, "other");
        await other.Call<int>("add", 1);
        Assert.True(node.WorkerOf("other")!.IsNative);
    }

    [NativeFact]
    public async Task An_unnamed_script_starts_in_a_managed_worker_because_it_could_not_move()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);
        IridiumClient client = node.Client.ForTenant(WorkerNode.Tenant);
        await counter.Call<int>("add", 1);
        await using InteractiveSession prompt = await client.OpenSessionAsync();
        await prompt.AskAsync<PromptViewed>(new PromptRequest.View(VmPart.Registers));
        WorkerDescription first = node.WorkerOf()!;
        Assert.True(first.IsNative);

        ProgramHandle script = await client.SpawnAsync(TestNode.Source("input()", "script.py"));
        await TestNode.Until(script, described => described.Status == ProgramStatus.Waiting);

        Assert.False(node.WorkerOf()!.IsNative);
        // The counter follows the script, and the prompt stays.
        await TestNode.Until(() =>
            node.Cluster.Status.Workers.Any(one => one.ProcessId == first.ProcessId && one.Programs == 1)
        );
        Assert.Equal(2, await counter.Call<int>("add", 1));
        await prompt.AskAsync<PromptViewed>(new PromptRequest.View(VmPart.Registers));
    }

    [NativeFact]
    public async Task A_native_worker_that_cannot_run_costs_a_warning_and_no_call()
    {
        await using TestNode node = await WorkerNode.StartAsync();
        node.Services.Workers.Launcher.NativePath = _copy;
        ProgramHandle counter = await node.DeployIsolatedAsync("counter", Sources.Counter);

        Assert.Equal(1, await counter.Call<int>("add", 1));

        Assert.False(node.WorkerOf()!.IsNative);
        Assert.Equal(0, node.Services.Workers.FailedStarts);
        Assert.Single(node.Log, line => line.Contains($"{_copy} cannot be used", StringComparison.Ordinal));
    }

    [NativeFact]
    public async Task A_trial_that_the_kernel_kills_does_not_rule_the_native_worker_out()
    {
        await File.WriteAllTextAsync(_copy, "kill -9 $$");
        using var launcher = new WorkerLauncher("") { NativePath = _copy };
        launcher.Starting = start => start.FileName = "/bin/sh";

        await Assert.ThrowsAsync<IOException>(() => launcher.StartAsync(Settings));

        Assert.Equal(_copy, launcher.NativePath);
    }

    [NativeFact]
    public async Task A_native_worker_refuses_a_node_of_another_build()
    {
        var start = new ProcessStartInfo(NativeWorker.Find()!, ["--build", "other"]) { RedirectStandardError = true };
        using Process worker = Process.Start(start)!;

        Assert.Contains("another build", await worker.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
    }

    /// <summary>Returns what the kernel reports about a ready worker, and about any of its threads.</summary>
    private static async Task<string[]> ReadConfinementAsync(string? path)
    {
        const string Inherited = "/etc/passwd";
        using var launcher = new WorkerLauncher("") { NativePath = path };
        launcher.Starting = start =>
        {
            string[] command = ["-c", $"exec \"$0\" \"$@\" 9<{Inherited}", start.FileName];
            foreach ((int place, string argument) in command.Index())
                start.ArgumentList.Insert(place, argument);
            start.FileName = "/bin/sh";
        };
        using Process worker = await launcher.StartAsync(Settings);
        await worker.StandardOutput.BaseStream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(TestNode.Patience);
        Assert.Equal(path, launcher.NativePath);
        Assert.DoesNotContain(new DirectoryInfo($"/proc/{worker.Id}/fd").GetFileSystemInfos(), descriptor =>
            descriptor.LinkTarget == Inherited
        );
        string[] names = ["Seccomp", "NoNewPrivs", "Cap", "Max address", "Max file size", "Max core", "OOM", "Nice"];
        List<string> lines = [.. await File.ReadAllLinesAsync($"/proc/{worker.Id}/limits")];
        lines.Add($"OOM score {(await File.ReadAllTextAsync($"/proc/{worker.Id}/oom_score_adj")).Trim()}");
        foreach (string thread in Directory.GetDirectories($"/proc/{worker.Id}/task"))
        {
            try
            {
                lines.AddRange(await File.ReadAllLinesAsync($"{thread}/status"));
                // It is the seventeenth field after the name; see proc_pid_stat(5).
                lines.Add($"Nice {(await File.ReadAllTextAsync($"{thread}/stat")).Split(") ")[^1].Split(' ')[16]}");
            }
            catch (IOException)
            {
                // The thread that builds the library has just ended.
            }
        }
        return [.. lines.Where(line => names.Any(line.StartsWith)).Distinct().Order()];
    }
}

[CollectionDefinition(nameof(NativeWorkerTests), DisableParallelization = true)]
public sealed class NativeWorkerTestsRunAlone;

/// <summary>A test that needs the native worker beside its assembly.</summary>
internal sealed class NativeFactAttribute : FactAttribute
{
    public NativeFactAttribute() => Skip = NativeWorker.Find() is null ? "Run .ci/nightly native_worker." : null;
}
