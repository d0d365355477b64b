using Google.Protobuf;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Debugger;

/// <summary>
/// Gathers a program's retained history and the code of every version that it ran on, for a worker to replay.
/// </summary>
internal sealed class HistoryLoader(NodeServices node, ProgramRecord program)
{
    /// <summary>When the images of earlier versions have this size together, the history begins with those.</summary>
    private const long MaxEarlierImageBytes = 64 << 20;

    /// <summary>Returns whether a failure means that a history cannot be read or replayed.</summary>
    public static bool IsDamage(Exception error) =>
        error is InvalidDataException or StoreDamagedException or ProgramNotFoundException or ReplayDivergenceException;

    public async Task<RecordedHistory> LoadAsync(bool allowsDamage = false)
    {
        ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        StoredHistory stored = program.Packed?.History
            ?? await store.History.LoadAllAsync(program, allowsDamage).ConfigureAwait(false);
        // It may have been packed since its row was read.
        if (stored is { Snapshots: [], Entries: [] })
            stored = (await store.PackedInstances.FindAsync(program.Id).ConfigureAwait(false))?.Packed!.History
                ?? stored;
        return await AddCodeAsync(stored).ConfigureAwait(false);
    }

    /// <summary>Loads only what a recovery would read.</summary>
    public async Task<RecordedHistory> LoadLatestAsync()
    {
        ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        StoredProgram stored = await store.History.LoadAsync(program).ConfigureAwait(false);
        var history = new StoredHistory(stored.Snapshot is { } snapshot ? [snapshot] : [], stored.Entries);
        return await AddCodeAsync(history).ConfigureAwait(false);
    }

    public async Task<RecordedHistory> AddCodeAsync(StoredHistory stored)
    {
        string current = program.Origin.Template.Hex;
        OrderedDictionary<string, StoredVersion> versions = new()
        {
            [current] = await node.Catalog.GetVersionAsync(program.Id.Tenant, current).ConfigureAwait(false),
        };
        long? start = null;
        foreach ((long sequenceNr, string template) in StartingPoints(stored).AsEnumerable().Reverse())
        {
            bool isFull =
                versions.Values.Skip(1).Sum(version => (long)version.Image!.Bytes.Length) > MaxEarlierImageBytes;
            try
            {
                if (!versions.ContainsKey(template) && !isFull)
                    versions.Add(template, await LoadEarlierAsync(template).ConfigureAwait(false));
            }
            catch (Exception lost) when (start is not null && IsDamage(lost))
            {
                // History can outlive its retention, and with it the version that it ran on. It then begins later.
            }
            if (!versions.ContainsKey(template))
            {
                stored = stored with
                {
                    Snapshots = [.. stored.Snapshots.Where(snapshot => snapshot.SequenceNr >= start)],
                    Entries = [.. stored.Entries.Where(entry => entry.SequenceNr > start)],
                };
                break;
            }
            start = sequenceNr;
        }
        return new RecordedHistory(program.Id, [.. versions.Values], stored, node.RuntimeOptions);
    }

    /// <summary>
    /// Loads a version that the history names. A worker has written that name, so it may be anyone's.
    /// </summary>
    private async Task<StoredVersion> LoadEarlierAsync(string hash)
    {
        bool isHash = hash.Length == program.Origin.Template.Hex.Length && hash.All(char.IsAsciiHexDigitLower);
        ProgramStore store = await node.Session.GetAsync().ConfigureAwait(false);
        bool isOwn =
            isHash && await store.Blobs.HasVersionAsync(program.Id.Tenant, new BlobHash(hash)).ConfigureAwait(false);
        Template? template = isOwn
            ? await node.Catalog.GetTemplateAsync(program.Id.Tenant, hash).ConfigureAwait(false)
            : null;
        return template?.Deployment == program.Origin.Deployment
            ? await node.Catalog.GetVersionAsync(program.Id.Tenant, hash).ConfigureAwait(false)
            : throw new InvalidDataException("Its history names a version that its deployment does not have.");
    }

    /// <summary>
    /// Returns the points from which a replay can start, in order, each with the hash of its template.
    /// </summary>
    private static List<(long SequenceNr, string Template)> StartingPoints(StoredHistory stored)
    {
        try
        {
            List<(long, string)> points = [];
            if (
                stored.Entries is [{ SequenceNr: 1 } first, ..]
                && HistoryHeaders.OfFirstEntry(first.Data) is { } created
            )
                points.Add((0, created.Template));
            foreach (StoredEntry snapshot in stored.Snapshots)
            {
                if (HistoryHeaders.OfSnapshot(snapshot.Data) is { } identity)
                    points.Add((snapshot.SequenceNr, identity.Template));
            }
            return points;
        }
        catch (InvalidProtocolBufferException corrupt)
        {
            throw new InvalidDataException($"The journal or snapshot is corrupt: {corrupt.Message}", corrupt);
        }
    }
}
