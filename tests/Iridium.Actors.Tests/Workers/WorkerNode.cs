using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Iridium.Actors.Engine.Workers;
using Iridium.Runtime.Wire;

namespace Iridium.Actors.Tests.Workers;

/// <summary>
/// Starts nodes whose tenant <see cref="Tenant"/> has a real worker, and lets a test speak for that worker.
/// </summary>
internal static class WorkerNode
{
    public const string Tenant = "guest";

    /// <summary>Code is compiled in process first, so that a test starts only the workers that it is about.</summary>
    public static async Task<TestNode> StartAsync(
        Action<IridiumOptions>? configure = null,
        Action<IIridiumBuilder>? build = null
    ) =>
        await TestNode.StartAsync(
            ":memory:",
            configure: options =>
            {
                options.Isolation.Default = "in-process";
                configure?.Invoke(options);
            },
            build: build
        );

    public static async Task<ProgramHandle> DeployIsolatedAsync(
        this TestNode node,
        string name,
        string source,
        string tenant = Tenant,
        TenantIsolation? isolation = null
    )
    {
        await node.Tenants.SetIsolationAsync(tenant, TenantIsolation.InProcess);
        ProgramHandle program = await node.DeployAsync(name, source, tenant);
        await node.Tenants.SetIsolationAsync(tenant, isolation ?? TenantIsolation.Dedicated);
        return program;
    }

    /// <summary>Spawns an unnamed script, which cannot leave its worker, and waits until it asks for input.</summary>
    public static async Task<ProgramHandle> SpawnIsolatedAsync(
        this TestNode node,
        string source,
        string tenant = Tenant,
        TenantIsolation? isolation = null
    )
    {
        IridiumClient client = node.Client.ForTenant(tenant);
        await node.Tenants.SetIsolationAsync(tenant, TenantIsolation.InProcess);
        ProgramImage image = (await client.CompileAsync(TestNode.Source(source, "script.py"))).GetImage();
        await node.Tenants.SetIsolationAsync(tenant, isolation ?? TenantIsolation.Dedicated);
        ProgramHandle script = await client.SpawnAsync(image);
        await TestNode.Until(script, described => described.Status == ProgramStatus.Waiting);
        return script;
    }

    public static WorkerDescription? WorkerOf(this TestNode node, string owner = Tenant) =>
        node.Cluster.Status.Workers.LastOrDefault(worker =>
            worker is { RunsTools: false, IsReady: true } && worker.Owner == owner
        );

    public static async Task KillAsync(int processId)
    {
        using var process = Process.GetProcessById(processId);
        process.Kill();
        await TestNode.Until(() => !IsAlive(processId));
    }

    public static bool IsAlive(int processId)
    {
        try
        {
            using var process = Process.GetProcessById(processId);
            return !process.HasExited;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    /// <summary>
    /// Passes each answer of every later worker through a function, which returns the bytes that the node reads
    /// instead.
    /// </summary>
    public static void Tamper(this TestNode node, Func<Worker, Answer, byte[]> replace) =>
        node.Services.Workers.Intercept = (worker, answers) =>
        {
            var pipe = new Pipe();
            _ = CopyAsync(answers, pipe.Writer, answer => replace(worker, answer));
            return pipe.Reader.AsStream();
        };

    public static byte[] Encode(Answer answer)
    {
        var writer = new WireWriter();
        writer.Frame(answer);
        return writer.Take().ToArray();
    }

    private static async Task CopyAsync(Stream from, PipeWriter to, Func<Answer, byte[]> replace)
    {
        try
        {
            var header = new byte[WireWriter.HeaderBytes];
            while (true)
            {
                await from.ReadExactlyAsync(header);
                var frame = new byte[BinaryPrimitives.ReadInt32LittleEndian(header)];
                await from.ReadExactlyAsync(frame);
                await to.WriteAsync(replace(WireFormat.Read<Answer>(new WireReader(frame))));
            }
        }
        catch (Exception ended) when (ended is IOException or ObjectDisposedException or OperationCanceledException)
        {
            await to.CompleteAsync();
        }
    }
}
