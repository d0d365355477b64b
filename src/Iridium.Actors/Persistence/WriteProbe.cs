namespace Iridium.Actors.Persistence;

/// <summary>
/// Finds out whether the store takes commits, after one has failed. The commits themselves cannot tell: one can fail
/// because of its own data, and a node that is not ready gets no calls that would show a recovery. Nor can a renewal of
/// the lease, which succeeds on a full disk. It is thread-safe.
/// </summary>
internal sealed class WriteProbe
{
    private int _isDue;

    /// <summary>Why commits fail; null if they are not known to.</summary>
    public string? Problem { get; private set; }

    public bool IsDue => Volatile.Read(ref _isDue) != 0;

    public void NoteFailedCommit() => Volatile.Write(ref _isDue, 1);

    /// <summary>Makes one attempt. Only one may run at a time.</summary>
    public async Task RunAsync(IProgramStore store, long node)
    {
        Volatile.Write(ref _isDue, 0);
        try
        {
            await store.ProbeAsync(node).ConfigureAwait(false);
            Problem = null;
        }
        catch (StoreUnavailableException failure)
        {
            Problem = $"Commits fail. {failure.Message}";
            NoteFailedCommit();
        }
    }
}
