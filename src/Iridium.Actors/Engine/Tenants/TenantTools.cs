using Iridium.Actors.Engine.Diagnostics;
using Iridium.Actors.Engine.Workers;
using Iridium.Palladium;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// Has a tenant's workers compile, read and run its code, which the node never does itself. Every request but a step
/// passes through here, and the tenant pays for its answer.
/// </summary>
/// <param name="deployment">The one in whose usage the work is; empty for none.</param>
internal sealed class TenantTools(WorkerPool pool, Tenant tenant, string deployment)
{
    private long _fuel;

    /// <summary>All that has been charged.</summary>
    public long Fuel => Interlocked.Read(ref _fuel);

    /// <summary>
    /// Runs a request in the worker for tools. One tenant's requests take turns, and never wait for another's.
    /// </summary>
    /// <param name="prepare">
    /// Reads what the request needs. It runs in the request's turn, because that can be large.
    /// </param>
    public async Task<T> AskAsync<T>(Func<Task<WorkerRequest>> prepare, CancellationToken cancellationToken)
        where T : WorkerResponse
    {
        using var permit = await SemaphorePermit
            .TakeAsync(tenant.ToolRequests, cancellationToken)
            .ConfigureAwait(false);
        WorkerRequest request = await prepare().ConfigureAwait(false);
        return await SendAsync<T>(tenant.ToolsWorker, request, cancellationToken).ConfigureAwait(false);
    }

    public Task<T> AskAsync<T>(WorkerRequest request, CancellationToken cancellationToken)
        where T : WorkerResponse => AskAsync<T>(() => Task.FromResult(request), cancellationToken);

    /// <summary>
    /// Runs a short request in the worker for programs, because a program that needs it is about to run there.
    /// </summary>
    public Task<T> AskBesideProgramsAsync<T>(WorkerRequest request, CancellationToken cancellationToken)
        where T : WorkerResponse => SendAsync<T>(tenant.ProgramsWorker, request, cancellationToken);

    /// <summary>Runs a command of the debugger. It takes no turn, because it needs one to reopen its history.</summary>
    public Task<T> UseHistoryAsync<T>(UseHistory request, Func<Task> reopen, CancellationToken cancellationToken)
        where T : WorkerResponse => SendAsync<T>(tenant.ToolsWorker, request, cancellationToken, reopen);

    /// <summary>Returns the request that compiles a source against some host functions.</summary>
    public static Compile CompilationOf(ProgramSource source, HostFunctions? host)
    {
        var modules = source.Modules.Select(module => (module.Key, module.Value));
        IEnumerable<Blob> files = Vm
            .Image.ProgramFiles.From(source.Files)
            .Bundles.Select(bundle => new Blob(Convert.ToHexStringLower(bundle.Hash.Span), bundle.Bytes));
        var data = new SourceData(new PythonModule(source.Text, source.File), [.. modules], [.. files]);
        return new Compile(data, HostInterface.Of(host));
    }

    public async Task<CompilationResult> CompileAsync(
        ProgramSource source,
        HostFunctions host,
        CancellationToken cancellationToken
    )
    {
        // A version's hash depends on how its files are bundled, and over HTTP they always arrive as one bundle.
        if (source.Files is Vm.Image.ProgramFiles { Bundles.Length: > 1 })
            source = source with { Files = source.Files.ToDictionary() };
        Compiled compiled = await AskAsync<Compiled>(CompilationOf(source, host), cancellationToken)
            .ConfigureAwait(false);
        ProgramImage? image = compiled.Image is null ? null : new ProgramImage(source.File, compiled.Image);
        return new CompilationResult(image, compiled.Errors, compiled.Warnings) { Connections = compiled.Connections };
    }

    private async Task<T> SendAsync<T>(
        WorkerKey worker,
        WorkerRequest request,
        CancellationToken cancellationToken,
        Func<Task>? reopen = null
    )
        where T : WorkerResponse
    {
        long fuel = 0;
        try
        {
            return await pool.AskAsync<T>(worker, tenant.Name, request, used => fuel += used, cancellationToken, reopen)
                .ConfigureAwait(false);
        }
        finally
        {
            // Checking a source must neither hold up the programs nor create a tenant. Its CPU time is limited anyway.
            bool hasRun = request is not Compile;
            tenant.FuelRate?.Spend(hasRun ? fuel : 0);
            Interlocked.Add(ref _fuel, fuel);
            Telemetry.RecordFuel(tenant.Name, fuel);
            await tenant.RecordUsageAsync(new(deployment, 0, fuel), mayCreate: hasRun).ConfigureAwait(false);
        }
    }
}
