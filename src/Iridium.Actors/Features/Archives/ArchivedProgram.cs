using System.Collections.Immutable;
using System.Text.Json;
using Iridium.Actors.Engine.Store;

namespace Iridium.Actors.Features.Archives;

/// <summary>Converts between a catalog row and its record. What ties a row to a node or a store is left out.</summary>
internal sealed partial class ArchivedProgram
{
    private static readonly JsonSerializerOptions Strict = new()
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public bool HasValidTasks
    {
        get
        {
            try
            {
                return ReadTasks()?.All(task => task is not null) ?? true;
            }
            catch (JsonException)
            {
                return false;
            }
        }
    }

    /// <param name="now">When an active or stalled program is woken, because its timers are not in its row.</param>
    public static ArchivedProgram Of(ProgramRecord record, long lastSequence, long outputEnd, DateTimeOffset now)
    {
        CatalogState state = record.State;
        var program = new ArchivedProgram
        {
            Name = record.Id.Name,
            Sender = record.Sender,
            PreviousDeletion = record.PreviousDeletion,
            StartedBy = record.StartedBy,
            Template = record.Origin.Template.Hex,
            CreatedAt = ArchiveFormat.TimeOf(record.Origin.CreatedAt),
            Status = (int)(state.Status.CanRun ? StoredStatus.Passivated : state.Status),
            ExitCode = state.ExitCode,
            Restarts = state.Restarts,
            Calls = state.Calls,
            Fuel = state.Fuel,
            MemoryBytes = state.MemoryBytes,
            Failures = state.Failures,
            Labels = state.Labels,
            WaitsAt = state.WaitsAt?.ToString() ?? "",
            OldCalls = state.OldCalls,
            HeldVersion = state.HeldVersion,
            LastSequence = lastSequence,
            OutputEnd = outputEnd,
        };
        if ((state is { Owner: null, Status: not ProgramStatus.Stalled } ? state.WakeAt : now) is { } wakeAt)
            program.WakeAt = Math.Clamp(ArchiveFormat.TimeOf(wakeAt), 0, ArchiveFormat.MaxTime);
        if (record.Parent is { } parent)
            program.Parent = parent.NameHash;
        if (record.Parent?.Sender is { } sender)
            program.ParentSender = sender;
        if (state.EndedAt is { } endedAt)
            program.EndedAt = ArchiveFormat.TimeOf(endedAt);
        if (state.Rejection is { } rejection)
            program.Rejection = rejection;
        if (state is { Status.IsFinal: true, Detail: { } detail })
            program.Detail = detail;
        if (state.Tasks is { } tasks)
            program.Tasks = JsonSerializer.SerializeToUtf8Bytes(tasks).ToByteString();
        if (state.LastFailure is { } failure)
        {
            program.LastFailure = new ArchivedFailure
            {
                At = ArchiveFormat.TimeOf(failure.Time),
                Function = failure.Function,
                Type = failure.Type,
                Message = failure.Message,
                Traceback = failure.Traceback,
            };
        }
        return program;
    }

    public CatalogState ToState() =>
        new()
        {
            Status = (ProgramStatus)Status,
            WakeAt = HasWakeAt ? ArchiveFormat.ToTime(WakeAt) : null,
            EndedAt = HasEndedAt ? ArchiveFormat.ToTime(EndedAt) : null,
            ExitCode = ExitCode,
            Restarts = Restarts,
            Calls = Calls,
            Fuel = Fuel,
            MemoryBytes = MemoryBytes,
            Failures = Failures,
            Labels = Labels,
            WaitsAt = SourceLocation.TryParse(WaitsAt, out SourceLocation? place) ? place : null,
            OldCalls = OldCalls,
            HeldVersion = HeldVersion,
            Rejection = HasRejection ? Rejection : null,
            Detail = HasDetail ? Detail : null,
            Tasks = ReadTasks(),
            LastFailure = LastFailure is { } failure
                ? new ProgramFailure(
                    ArchiveFormat.ToTime(failure.At),
                    failure.Function,
                    failure.Type,
                    failure.Message,
                    failure.Traceback
                )
                : null,
        };

    private ImmutableArray<ProgramTask>? ReadTasks() =>
        Tasks.IsEmpty ? null : JsonSerializer.Deserialize<ImmutableArray<ProgramTask>?>(Tasks.Span, Strict);
}
