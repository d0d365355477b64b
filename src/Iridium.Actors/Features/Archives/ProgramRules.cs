using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Palladium.Library.Modules.Programs;

namespace Iridium.Actors.Features.Archives;

/// <summary>The part of the <see cref="ArchiveRules"/> that concerns one program's records.</summary>
internal sealed class ProgramRules(ArchivedProgram program, ProgramOrigin origin, ArchiveRules archive)
{
    /// <summary>Counters must stay far from overflowing when a program continues.</summary>
    private const long MaxCounter = 1L << 60;

    /// <summary>Bounds the text that an untrusted archive can put into a program's catalog row.</summary>
    private const int MaxTextBytes = 4 << 20;

    private long _sequence;
    private bool _isAtSnapshot;
    private long _outputEnd;
    private ByteString _resultKey = ByteString.Empty;
    private string _watchKey = "";

    public void CheckStart()
    {
        Require(program.Sender != 0, "has no id");
        Require(program.CalculateSize() <= MaxTextBytes, "has too long a description");
        var status = (ProgramStatus)program.Status;
        bool isAtRest = status is StoredStatus.Passivated or ProgramStatus.Faulted;
        Require(isAtRest || (status.IsFinal && status != ProgramStatus.Lost), "has an invalid status");
        Require(status.IsFinal || !program.HasDetail, "has a reason for an end that it has not reached");
        Require(ProgramLabels.Parse(program.Labels) is not null, "has invalid labels");
        long[] counters =
        [
            program.Calls,
            program.Fuel,
            program.MemoryBytes,
            program.Failures,
            program.Restarts,
            program.HeldVersion,
            program.LastSequence,
            program.OutputEnd,
            program.PreviousDeletion,
        ];
        Require(Array.TrueForAll(counters, count => count is >= 0 and <= MaxCounter), "has a count out of range");
        long[] times = [program.CreatedAt, program.WakeAt, program.EndedAt, program.LastFailure?.At ?? 0];
        foreach (long time in times)
            ArchiveRules.RequireTime(time);
        Require(program.HasValidTasks, "has an invalid description of its tasks");
        Require(program.StartedHostCalls.Keys.All(PendingCallId.IsValid), "has a host call with an invalid id");
    }

    /// <returns>The identity in the record, if it has one.</returns>
    public Identity? Check(ArchiveRecord record)
    {
        if (record.Entry is { } entry)
            return CheckEntry(entry);
        if (record.Snapshot is { } snapshot)
            return CheckSnapshot(snapshot);
        if (record.Output is { } output)
            CheckOutput(output);
        else if (record.Result is { } result)
            CheckResult(result);
        else
            CheckWatch(record.Watch);
        return null;
    }

    public void CheckEnd() =>
        Require(_sequence > 0 && _sequence == program.LastSequence, "lacks the end of its history");

    private Identity? CheckEntry(ArchivedEvent entry)
    {
        Require(entry.Sequence == _sequence + 1, $"has entry {entry.Sequence} after entry {_sequence}");
        ArchiveRules.RequireTime(entry.At);
        _sequence = entry.Sequence;
        _isAtSnapshot = false;
        return entry.Sequence == 1 ? CheckIdentity(HistoryHeaders.OfFirstEntry(entry.Data.Memory)) : null;
    }

    private Identity CheckSnapshot(ArchivedEvent snapshot)
    {
        // Retention removes all entries between two snapshots, or none.
        bool followsGap = _isAtSnapshot || _sequence == 0;
        Require(
            followsGap ? snapshot.Sequence > _sequence : snapshot.Sequence == _sequence,
            $"has snapshot {snapshot.Sequence} after entry {_sequence}"
        );
        Require(snapshot.Sequence <= program.LastSequence, "has a snapshot beyond its history");
        Require(snapshot.PinnedAfter >= 0 && snapshot.PinnedAfter < snapshot.Sequence, "has an invalid pin");
        ArchiveRules.RequireTime(snapshot.At);
        _sequence = snapshot.Sequence;
        _isAtSnapshot = true;
        return CheckIdentity(HistoryHeaders.OfSnapshot(snapshot.Data.Memory));
    }

    private Identity CheckIdentity(Identity? identity)
    {
        Require(identity is { Limits: not null, Engine: not null }, "has a history without a header");
        ProgramOrigin earlier = archive.TemplateOf(identity!.Template).Origin;
        bool isOwn = origin.Deployment.Length == 0 ? earlier == origin : earlier.Deployment == origin.Deployment;
        Require(isOwn, "has a history with the code of another deployment");
        return identity;
    }

    private void CheckOutput(ArchivedOutput output)
    {
        ArchiveRules.RequireTime(output.At);
        int length = ColumnCodec.DecodeText(output.Text.ToArrayWithoutCopy()).Length;
        bool isInOrder = output.Offset >= _outputEnd && output.Offset <= program.OutputEnd - length;
        Require(length > 0 && isInOrder, "has output that is out of order");
        _outputEnd = output.Offset + length;
    }

    private void CheckResult(ArchivedResult result)
    {
        ArchiveRules.RequireTime(result.ExpiresAt);
        Require(result.Key.Length <= ResultTable.MaxKeyBytes, "has a result whose key is too long");
        Require(
            result.Key.Span.SequenceCompareTo(_resultKey.Span) > 0,
            "has results that are repeated or out of order"
        );
        _resultKey = result.Key;
    }

    private void CheckWatch(ArchivedWatch watch)
    {
        ArchiveRules.RequireName("a watch", () =>
        {
            Names.ValidateNonEmpty(watch.Key, "", "key");
            if (!watch.HasCall)
                Names.ValidateNonEmpty(watch.Function, "", "function's name");
            ProgramId.Parse(ProgramId.DefaultTenant, watch.Watched);
        });
        Require(string.CompareOrdinal(watch.Key, _watchKey) > 0, "has watches that are repeated or out of order");
        _watchKey = watch.Key;
    }

    private void Require(bool condition, string predicate)
    {
        if (!condition)
            throw new InvalidDataException($"the program '{program.Name}' {predicate}");
    }
}
