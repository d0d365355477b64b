using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Runs;

namespace Iridium.Actors.Features.Archives;

/// <summary>Converts between a run and its record.</summary>
internal sealed partial class ArchivedRun
{
    /// <summary>Runs are listed by the page, so an untrusted archive must not make them large.</summary>
    private const int MaxBytes = 256 << 10;

    public static ArchivedRun Of(PortableRun portable)
    {
        ProgramRun run = portable.Run;
        var record = new ArchivedRun
        {
            IdHash = portable.Event.IdHash,
            SourceHash = portable.Event.SourceHash,
            ContentHash = portable.Event.ContentHash,
            Program = portable.Program.Name,
            Handler = portable.Handler ?? "",
            Target = run.Target ?? "",
            Call = run.Call?.ToByteString() ?? ByteString.Empty,
            Retry = portable.Retry,
            HasInstance = portable.HasInstance,
            Key = run.Key,
            Status = run.Status.ToString(),
            HoldsEvents = run.HoldsEvents,
            StartedAt = ArchiveFormat.TimeOf(run.StartedAt),
            OutputStart = run.OutputStart,
            Cause = run.Cause.ToByteString(),
            PackedInstance = portable.Packed?.ToByteString() ?? ByteString.Empty,
            PackedVersion = (int)(portable.PackedVersion ?? 0),
            Outcome = ColumnCodec.Encode(run.Outcome).ToByteString(),
            Traceback = ColumnCodec.Encode(run.Traceback).ToByteString(),
        };
        if (run.EndedAt is { } endedAt)
            record.EndedAt = ArchiveFormat.TimeOf(endedAt);
        if (portable.ExpiresAt is { } expiresAt)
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
            PortableRun portable = ToRun(ProgramId.DefaultTenant);
            foreach (string name in new[] { Handler, portable.Run.Subject }.OfType<string>().Where(name => name != ""))
                Names.ValidateNonEmpty(name, "", "function's or subject's name");
        });
    }

    public PortableRun ToRun(string tenant) =>
        new(
            new EventIdentity(IdHash, SourceHash, ContentHash),
            ProgramId.Parse(tenant, Program),
            Handler is "" ? null : Handler,
            Retry,
            HasInstance,
            new ProgramRun(Key, RunCause.Parser.ParseFrom(Cause), ArchiveFormat.ToTime(StartedAt), OutputStart)
            {
                Status = Enum.Parse<RunStatus>(Status),
                HoldsEvents = HoldsEvents,
                EndedAt = HasEndedAt ? ArchiveFormat.ToTime(EndedAt) : null,
                DueAt = HasDueAt ? ArchiveFormat.ToTime(DueAt) : null,
                Target = Target is "" ? null : ProgramId.Parse(tenant, Target).Name,
                Call = Call.IsEmpty ? null : Call.ToByteArray(),
                OutputEnd = HasOutputEnd ? OutputEnd : null,
                Outcome = ColumnCodec.DecodeText(Outcome.ToByteArray()),
                Traceback = ColumnCodec.DecodeText(Traceback.ToByteArray()),
            }
        )
        {
            Packed = PackedInstance.IsEmpty ? null : Events.PackedInstance.Parser.ParseFrom(PackedInstance),
            PackedVersion = PackedInstance.IsEmpty ? null : PackedVersion,
            ExpiresAt = HasExpiresAt && IdHash == 0 ? ArchiveFormat.ToTime(ExpiresAt) : null,
        };
}
