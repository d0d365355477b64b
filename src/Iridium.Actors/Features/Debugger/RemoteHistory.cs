using Iridium.Actors.Engine.Tenants;
using Iridium.Runtime.Debugger;

namespace Iridium.Actors.Features.Debugger;

/// <summary>
/// A history that a worker replays. This side keeps only the position, because a few stored kilobytes can unpack to
/// many megabytes. If the worker has dropped the history, it is read again, so this needs no disposing.
/// </summary>
/// <param name="reached">The fuel that the program is known to have used.</param>
/// <param name="instance">The number under which the worker keeps its timeline.</param>
internal sealed class RemoteHistory(TenantTools tools, Func<Task<RecordedHistory>> load, long instance, long reached)
    : HistoryHandle
{
    private readonly long _session = Random.Shared.NextInt64();
    private long? _lastSequence;
    private HistoryMoved _state = null!;

    protected override HistoryMoved State => _state;

    /// <summary>Has a worker load the history. It must precede all other calls.</summary>
    public async Task OpenAsync(CancellationToken cancellationToken) =>
        _state = await SendAsync(position: null, cancellationToken).ConfigureAwait(false);

    protected override T Run<T>(HistoryCommand command, CancellationToken cancellationToken)
    {
        Task<T> running = tools.UseHistoryAsync<T>(new UseHistory(_session, command), ReopenAsync, cancellationToken);
        T answer = running.GetAwaiter().GetResult();
        _state = answer as HistoryMoved ?? _state;
        return answer;

        async Task ReopenAsync()
        {
            if ((await SendAsync(Position, cancellationToken).ConfigureAwait(false)).Start > Position)
                throw Expired();
        }
    }

    /// <summary>Gives the worker the history, without what has been added since it was first read.</summary>
    private Task<HistoryMoved> SendAsync(long? position, CancellationToken cancellationToken)
    {
        return tools.AskAsync<HistoryMoved>(PrepareAsync, cancellationToken);

        async Task<WorkerRequest> PrepareAsync()
        {
            RecordedHistory history = await load().WaitAsync(cancellationToken).ConfigureAwait(false);
            long last = _lastSequence ??= history.Stored.LastSequence;
            StoredHistory stored = history.Stored with
            {
                Snapshots = [.. history.Stored.Snapshots.Where(snapshot => snapshot.SequenceNr <= last)],
                Entries = [.. history.Stored.Entries.Where(entry => entry.SequenceNr <= last)],
                LastSequence = last,
            };
            return position is not null && stored is { Snapshots: [], Entries: [] }
                ? throw Expired()
                : new OpenHistory(_session, history with { Stored = stored }, reached, instance, position);
        }
    }

    private static ProgramRejectedException Expired() =>
        new("The program's history no longer has this position. Open the history again.");
}
