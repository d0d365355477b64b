using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Runs;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Archives;

/// <summary>Converts between a run and its record, which lacks the numbers that tie it to a store.</summary>
internal sealed partial class ArchivedRun
{
    /// <summary>Runs are listed by the page, so an untrusted archive must not make them large.</summary>
    private const int MaxBytes = 256 << 10;

    /// <summary>Reads a row of <c>iridium_run</c>, with the hashes of its event.</summary>
    public static ArchivedRun Read(SqlRow row)
    {
        ProgramRun run = RunTable.Read(row);
        // An archive does not have the redelivery of a timer or a send, so that needs a repair again.
        if (run.Status == RunStatus.Queued)
            run = run with
            {
                Status = RunStatus.Failed,
                EndedAt = run.StartedAt,
                Outcome = "It was exported before its redelivery.",
            };
        PackedInstance? packed = Events.PackedInstance.FromStored(row.BytesOrNull("packed_instance"));
        var record = new ArchivedRun
        {
            IdHash = row.Long("id_hash"),
            SourceHash = row.Long("source_hash"),
            ContentHash = row.Long("content_hash"),
            Program = row.Text("program"),
            Handler = row.TextOrNull("handler") ?? "",
            Target = run.Target ?? "",
            Call = row.BytesOrNull("call")?.ToByteString() ?? ByteString.Empty,
            Retry = row.Long("retry"),
            HasInstance = row.LongOrNull("instance") is not null,
            Key = run.Key,
            Status = run.Status.ToString(),
            HoldsEvents = run.HoldsEvents,
            StartedAt = ArchiveFormat.TimeOf(run.StartedAt),
            OutputStart = run.OutputStart,
            Cause = run.Cause.ToByteString(),
            PackedInstance = packed?.ToByteString() ?? ByteString.Empty,
            PackedVersion = (int)(row.LongOrNull("packed_version") ?? 0),
            Outcome = ColumnCodec.Encode(run.Outcome).ToByteString(),
            Traceback = ColumnCodec.Encode(run.Traceback).ToByteString(),
        };
        if (run.EndedAt is { } endedAt)
            record.EndedAt = ArchiveFormat.TimeOf(endedAt);
        if (row.TimeOrNull("expires_at") is { } expiresAt)
            record.ExpiresAt = ArchiveFormat.TimeOf(expiresAt);
        if (run.DueAt is { } dueAt)
            record.DueAt = ArchiveFormat.TimeOf(dueAt);
        if (run.OutputEnd is { } outputEnd)
            record.OutputEnd = outputEnd;
        return record;
    }

    /// <inheritdoc cref="ArchiveRules.Check" path="/exception"/>
    public void Check()
    {
        bool hasStatus = Enum.GetNames<RunStatus>().Contains(Status) && Status != nameof(RunStatus.Queued);
        ArchiveRules.Require(hasStatus, "a run has an invalid status");
        ArchiveRules.Require(CalculateSize() - Call.Length <= MaxBytes, "a run is too large");
        ArchiveRules.Require(
            Retry is >= 0 and < int.MaxValue && OutputStart >= 0 && OutputEnd >= 0,
            "a run has a count out of range"
        );
        bool mayBePacked =
            Status == nameof(RunStatus.Succeeded)
            && HasEndedAt
            && Handler is not ""
            && IdHash != 0
            && EventNames.IsOwnName(Program);
        ArchiveRules.Require(
            PackedInstance.Length <= (mayBePacked ? Events.PackedInstance.MaxBytes : 0),
            "a run has an invalid instance"
        );
        ArchiveRules.Require(ProgramRun.IsKept(Call.Span), "a run has an invalid call");
        ArchiveRules.RequireTime(ExpiresAt);
        ArchiveRules.RequireTime(StartedAt);
        ArchiveRules.RequireTime(EndedAt);
        ArchiveRules.RequireTime(DueAt);
        ArchiveRules.RequireName("a run", () =>
        {
            ParseName(Program);
            foreach (string name in new[] { Handler, ToRun().Subject }.OfType<string>().Where(name => name != ""))
                Names.ValidateNonEmpty(name, "", "function's or subject's name");
        });
        // One that cannot be decoded must fail here, and not in the import's transaction.
        ReadPacked();
    }

    /// <summary>Parses a program's name. Its tenant does not matter.</summary>
    public static ProgramId ParseName(string name) => ProgramId.Parse(ProgramId.DefaultTenant, name);

    public PackedInstance? ReadPacked() =>
        PackedInstance.IsEmpty ? null : Events.PackedInstance.Parser.ParseFrom(PackedInstance);

    public ProgramRun ToRun() =>
        new(Key, RunCause.Parser.ParseFrom(Cause), ArchiveFormat.ToTime(StartedAt), OutputStart)
        {
            Status = Enum.Parse<RunStatus>(Status),
            HoldsEvents = HoldsEvents,
            EndedAt = HasEndedAt ? ArchiveFormat.ToTime(EndedAt) : null,
            DueAt = HasDueAt ? ArchiveFormat.ToTime(DueAt) : null,
            Target = Target is "" ? null : ParseName(Target).Name,
            Call = Call.IsEmpty ? null : Call.ToByteArray(),
            OutputEnd = HasOutputEnd ? OutputEnd : null,
            Outcome = ColumnCodec.DecodeText(Outcome.ToByteArray()),
            Traceback = ColumnCodec.DecodeText(Traceback.ToByteArray()),
        };
}
