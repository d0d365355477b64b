using System.Collections.Concurrent;
using Iridium.Actors.Node;
using Iridium.AspNetCore.Access;
using Iridium.Palladium;

namespace Iridium.AspNetCore.Routes;

/// <summary>
/// The function signatures of recently called deployments, so that a call neither reads the store nor parses source
/// code.
/// </summary>
internal sealed class InterfaceCache
{
    /// <summary>
    /// The longest delay before this node converts arguments by a version that another node deployed.
    /// </summary>
    private const int MaxAgeMilliseconds = 1000;

    /// <summary>The size of the sources whose interfaces are kept.</summary>
    private const long MaxBytes = 64 << 20;

    /// <summary>What an entry takes apart from its source.</summary>
    private const int EntryBytes = 4 << 10;

    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(5);

    private readonly FairCache<Entry> _entries = new(MaxBytes, entry =>
        EntryBytes + 2 * entry.Interface.Modules.Sum(module => (long)module.Text.Length)
    );

    /// <summary>The reads in flight, because the first calls of a deployment often arrive together.</summary>
    private readonly ConcurrentDictionary<Deployment, Lazy<Task<Entry>>> _reading = [];

    private sealed record Entry(Deployment Deployment, PythonInterface Interface)
    {
        public long CheckedAt { get; set; }

        public CacheRefresh Refresh { get; } = new(TimeProvider.System, RefreshTimeout);
    }

    /// <summary>The interface, if it is known to be recent.</summary>
    public PythonInterface? Find(IIridiumClient client, string name) =>
        _entries.Find(KeyOf(client.Tenant, name)) is { } entry
        && Environment.TickCount64 - entry.CheckedAt < MaxAgeMilliseconds
            ? entry.Interface
            : null;

    /// <summary>The current version with its interface; null if there is no such deployment.</summary>
    public async Task<(Deployment Deployment, PythonInterface Interface)?> LoadAsync(
        IIridiumClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        long now = Environment.TickCount64;
        if (await client.GetDeploymentAsync(name, cancellationToken) is not { } deployment)
            return null;
        Entry entry = Find(deployment)
            ?? await _reading
                .GetOrAdd(deployment, new Lazy<Task<Entry>>(() => ReadAsync(client, deployment)))
                .Value.WaitAsync(cancellationToken);
        entry.CheckedAt = now;
        return (deployment, entry.Interface);
    }

    /// <summary>
    /// Reads the current interface. While the store is unavailable it returns the last one, so that calls wait or run
    /// as they would in .NET.
    /// </summary>
    public Task<PythonInterface> RefreshAsync(IIridiumClient client, string name, CancellationToken cancellationToken)
    {
        return _entries.Find(KeyOf(client.Tenant, name)) is { } known
            ? known.Refresh.RunAsync(known.Interface, ReadAsync).WaitAsync(cancellationToken)
            : ReadAsync(cancellationToken);

        // A program that another one started has no deployment. If it does not exist either, the call says so.
        async Task<PythonInterface> ReadAsync(CancellationToken cancellation) =>
            (await LoadAsync(client, name, cancellation))?.Interface ?? PythonInterface.Empty;
    }

    public void Remove(IIridiumClient client, string name) => _entries.Remove(KeyOf(client.Tenant, name));

    private static string KeyOf(string tenant, string name) => $"{tenant}/{name}";

    private Entry? Find(Deployment deployment) =>
        _entries.Find(KeyOf(deployment.Tenant, deployment.Name)) is { } entry && entry.Deployment == deployment
            ? entry
            : null;

    private async Task<Entry> ReadAsync(IIridiumClient client, Deployment deployment)
    {
        try
        {
            PythonInterface read = await client
                .GetDeploymentHandle(deployment.Name)
                .GetInterfaceAsync(deployment.Version);
            var entry = new Entry(deployment, read);
            _entries.Set(deployment.Tenant, KeyOf(deployment.Tenant, deployment.Name), entry);
            return entry;
        }
        finally
        {
            _reading.TryRemove(deployment, out _);
        }
    }
}
