using Iridium.Actors.Engine.Workers;
using Iridium.Palladium;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>Has a tenant's workers compile, verify and read its code, which the node never does itself.</summary>
internal sealed class TenantTools(WorkerPool pool, Tenant tenant)
{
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
        return await pool.AskAsync<T>(tenant.ToolsWorker, tenant.Name, request, cancellationToken)
            .ConfigureAwait(false);
    }

    public Task<T> AskAsync<T>(WorkerRequest request, CancellationToken cancellationToken)
        where T : WorkerResponse => AskAsync<T>(() => Task.FromResult(request), cancellationToken);

    /// <summary>
    /// Runs a short request in the worker for programs, because a program that needs it is about to run there.
    /// </summary>
    public Task<T> AskBesideProgramsAsync<T>(WorkerRequest request, CancellationToken cancellationToken)
        where T : WorkerResponse => pool.AskAsync<T>(tenant.ProgramsWorker, tenant.Name, request, cancellationToken);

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
}
