using System.Globalization;
using Iridium.Actors.Node;
using Iridium.Actors.Store;
using Iridium.Actors.Tenants;
using Iridium.Actors.Workers;
using Iridium.Palladium;
using Iridium.Vm.Image;

namespace Iridium.Actors.Operations;

/// <summary>
/// The program that each notebook runs. It has no deployment, so a notebook is never upgraded: it keeps the code with
/// which it was created, and later releases must go on reading that code's replies. It is thread-safe.
/// </summary>
/// <remarks>
/// The node compiles it once for all tenants, in its own process. That is safe because no tenant supplies any of the
/// source, whereas an image from one tenant's worker could not be given to another.
/// </remarks>
internal sealed class NotebookCode(NotebookOptions options)
{
    private const string File = "notebook.py";

    /// <summary>A nominal size, which turns the cache's budget of bytes into a limit on entries.</summary>
    private const int EntryBytes = 1000;

    private const string Owner = ProgramId.DefaultTenant;

    private readonly FairCache<StoredVersion> _compiled = new(32 << 20, code => code.Image!.Bytes.Length);
    private readonly FairCache<Creation> _stored = new(4 << 20, _ => EntryBytes);

    private readonly Lazy<ProgramFiles> _packages = new(
        () => CollectPackages(options.Packages),
        LazyThreadSafetyMode.PublicationOnly
    );

    /// <summary>The worker that compiles the code. The simulator replaces it, because it has real threads.</summary>
    public WorkerKey Compiler { get; set; } = new(IsolationKind.InProcess, "", WorkerRole.Tools, 0, 0);

    /// <remarks>
    /// The modules that <c>_share</c> names are compiled into the image, which all notebooks share. Any other is
    /// compiled when a cell imports it, and is then part of that notebook's state.
    /// </remarks>
    private string Source =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            import _notebook
            from iridium import end, me, send

            _cells = _notebook.Notebook({options.MaxOutputCharacters}, {options.IdleTimeout.TotalSeconds})
            variables = _cells.variables

            def run(code, key):
                return _cells.run(code, key)

            def _expire():
                if (seconds := _cells.idle_seconds_left()) > 0.001:
                    send(_expire, after=min(seconds, 1e9))
                else:
                    end(me())

            def _share():
                import asyncio, collections, copy, csv, dataclasses, datetime, decimal, enum, functools, io, itertools
                import json, operator, os, pathlib, pprint, random, re, statistics, string, textwrap, typing, uuid
                return (asyncio, collections, copy, csv, dataclasses, datetime, decimal, enum, functools, io, itertools,
                        json, operator, os, pathlib, pprint, random, re, statistics, string, textwrap, typing, uuid,
                        exec)

            send(_expire, after=min({options.IdleTimeout.TotalSeconds}, 1e9))
            """
        );

    /// <summary>Returns how to create a notebook, if that is known without compiling or storing anything.</summary>
    public Creation? Find(NodeServices node, string tenant) => _stored.Find(KeyOf(node, tenant));

    /// <summary>
    /// Compiles the code ahead of the first cell. If that fails, the cell tries again and reports why.
    /// </summary>
    public async Task PrepareAsync(NodeAccessor accessor)
    {
        await Task.Run(CompileOnceAsync).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task CompileOnceAsync()
        {
            NodeServices node = await accessor.GetAsync(CancellationToken.None).ConfigureAwait(false);
            await GetCompiledAsync(node).ConfigureAwait(false);
        }
    }

    public ValueTask<Creation> StoreAsync(NodeServices node, string tenant) =>
        _stored.GetOrAddAsync(tenant, KeyOf(node, tenant), async _ =>
        {
            StoredVersion code = await GetCompiledAsync(node).ConfigureAwait(false);
            Blob image = node.Catalog.Intern(tenant, code.Image!);
            BlobHash template = await node
                .Catalog.PutAsync(new BlobOwner(tenant, "notebooks", BlobOwnerKind.BuiltIn), code.Template, image.Bytes)
                .ConfigureAwait(false);
            return new Creation(template.Hex, null);
        });

    /// <summary>
    /// Stored code is held for a day, unless a deletion removes it, so it is stored again every hour.
    /// </summary>
    private static string KeyOf(NodeServices node, string tenant) =>
        $"{tenant}/{node.Catalog.GenerationOf(tenant)}/"
        + $"{node.Environment.Time.GetUtcNow().Ticks / TimeSpan.TicksPerHour}";

    private static ProgramFiles CollectPackages(string path)
    {
        try
        {
            return path.Length == 0 ? ProgramFiles.Empty : new PythonDependencies { Packages = [path] }.Collect([], []);
        }
        catch (Exception unreadable)
            when (unreadable is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new ProgramRejectedException(
                $"No notebook can be created, because iridium.notebooks.packages cannot be read: {unreadable.Message}"
            );
        }
    }

    private ValueTask<StoredVersion> GetCompiledAsync(NodeServices node) =>
        _compiled.GetOrAddAsync(Owner, File, _ => CompileAsync(node.Workers));

    private async Task<StoredVersion> CompileAsync(WorkerPool workers)
    {
        var source = new ProgramSource(Source, File) { Files = _packages.Value };
        Compiled compiled = await workers
            .AskAsync<Compiled>(Compiler, Owner, TenantTools.CompilationOf(source, host: null), CancellationToken.None)
            .ConfigureAwait(false);
        ReadOnlyMemory<byte> bytes = compiled.Image ?? throw new InvalidScriptException(compiled.Errors);
        var image = new Blob(Template.HashOf(bytes.Span), bytes);
        Examined examined = await workers
            .AskAsync<Examined>(Compiler, Owner, new Examine(image), CancellationToken.None)
            .ConfigureAwait(false);
        var template = Template.For(examined.Summary, image.Hash, File, ProgramKind.Service);
        return new StoredVersion(template, image);
    }
}
