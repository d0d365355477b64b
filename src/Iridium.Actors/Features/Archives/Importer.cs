using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Store.Sql;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.Pauses;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.Schedules;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Archives;

/// <summary>
/// Turns the records of an archive into rows, which an <see cref="ImportSession"/> stages in batches and publishes at
/// once.
/// </summary>
/// <remarks>
/// Every program gets a new instance id, so nothing in an archive can name a row of the store. It keeps its sender id,
/// which has a meaning only within a tenant.
/// </remarks>
/// <param name="limitsWith">
/// Returns the limits that the tenant and its programs have on this node, or will have with an archive's settings.
/// </param>
internal sealed class Importer(
    ProgramStore store,
    string tenant,
    Func<TenantSettings?, (TenantLimits Quotas, RecordedLimits OfPrograms)> limitsWith
)
{
    /// <summary>What a snapshot can hold beside two copies of the heap: queued calls, results and timers.</summary>
    private const long MaxRuntimeBytes = 192 << 20;

    /// <summary>A record is copied about this often on its way to the store.</summary>
    private const int CopiesPerRecord = 4;

    /// <summary>What a record can hold beside a payload: names, keys and a traceback.</summary>
    private const int MaxEnvelopeBytes = 4 << 20;

    private readonly ImportSession _session = new(store.Database, tenant, limitsWith(null).Quotas);
    private readonly List<string> _omissions = [];
    private readonly HashSet<OriginKey> _origins = [];
    private RecordedLimits _programLimits = limitsWith(null).OfPrograms;
    private ImportBatch _batch = new();
    private StagedProgram? _program;
    private long _historyBytes;
    private long _eventIds;

    // The ids of created programs ascend with time, and stay below this range for about a century.
    private long _nextInstance = Random.Shared.NextInt64(1L << 62, long.MaxValue - (1L << 40));

    public required LargeRecordGate LargeRecords { get; init; }

    /// <summary>The memory that the node has for programs.</summary>
    public required long MemoryBytes { get; init; }

    public required StoreOptions Retention { get; init; }

    /// <summary>Null unless an operator imports, who alone may give a tenant the settings of an archive.</summary>
    public SecretKeys? OperatorKeys { get; init; }

    private long MaxSnapshotBytes => 2L * _programLimits.HeapBytes + MaxRuntimeBytes;

    public async Task<ImportSummary> RunAsync(
        Stream source,
        IProgress<OperationProgress>? progress,
        CancellationToken cancellationToken
    )
    {
        var reader = new ArchiveReader(source) { MaxRecordBytes = FindMaxRecordBytes() };
        ArchiveRules rules = reader.Rules;
        await using (_session.ConfigureAwait(false))
        {
            await _session.BeginAsync(cancellationToken).ConfigureAwait(false);
            ArchiveHeader header = await reader.ReadHeaderAsync(cancellationToken).ConfigureAwait(false);
            if (header.Program.Length > 0)
                throw new InvalidArchiveException(
                    $"The archive has only the program '{header.Program}', for `iridium debug`. Nothing was imported. "
                        + "Export the whole tenant to import it."
                );
            // A link names its tenant, so under another name none of them arrives.
            _session.LinkEpoch = header.Tenant == tenant ? header.LinkEpoch : 0;
            while (await TryAddNextAsync(reader, cancellationToken).ConfigureAwait(false))
            {
                if (_batch.IsEmpty)
                    progress?.Report(
                        new OperationProgress(rules.Programs, Math.Max(rules.Programs, header.ExpectedPrograms))
                    );
            }
            await StageAsync(cancellationToken).ConfigureAwait(false);
            _omissions.AddRange(await _session.PublishAsync().ConfigureAwait(false));
        }
        progress?.Report(new OperationProgress(rules.Programs, rules.Programs));
        return new ImportSummary
        {
            Tenant = tenant,
            Archive = rules.Summary,
            Omissions = _omissions,
        };
    }

    private int FindMaxRecordBytes()
    {
        long maxImageBytes = Vm.Image.ImageFormat.MaxBytes + MaxEnvelopeBytes;
        long affordable = Math.Max(MemoryBytes / CopiesPerRecord, LargeRecordGate.MinBytes);
        long needed = Math.Min(Math.Max(MaxSnapshotBytes, maxImageBytes), ArchiveFormat.MaxRecordBytes);
        return (int)Math.Min(needed, affordable);
    }

    /// <summary>Reads a record, and stages the batch if that fills it, as a large record always does.</summary>
    /// <returns>False at the end of the archive.</returns>
    private async ValueTask<bool> TryAddNextAsync(ArchiveReader reader, CancellationToken cancellationToken)
    {
        int length = await reader.PeekLengthAsync(cancellationToken).ConfigureAwait(false);
        using LargeRecordGate.Permit? permit =
            length < LargeRecordGate.MinBytes
                ? null
                : await LargeRecords.EnterAsync(tenant, cancellationToken).ConfigureAwait(false);
        ArchiveRecord? record = permit is null
            ? await reader.ReadAsync(cancellationToken).ConfigureAwait(false)
            : await ReadWithPermitAsync(reader, permit, cancellationToken).ConfigureAwait(false);
        if (record is null)
            return false;
        CheckSize(record, length);
        Add(record, reader.Rules);
        if (record.Settings is { } settings)
            AddSettings(settings, reader);
        foreach (ArchivedDeletion deletion in record.Deletions?.Items ?? [])
        {
            long? subject = deletion.HasSubject ? deletion.Subject : null;
            _batch.AddDeletion(new Deletion(subject, deletion.Number, deletion.IsReplacement));
            if (_batch.IsFull)
                await StageAsync(cancellationToken).ConfigureAwait(false);
        }
        if (_batch.IsFull || permit is not null)
            await StageAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    private static async Task<ArchiveRecord?> ReadWithPermitAsync(
        ArchiveReader reader,
        LargeRecordGate.Permit permit,
        CancellationToken cancellationToken
    )
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, permit.Revoked);
        try
        {
            return await reader.ReadAsync(reading.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new QuotaExceededException(
                "MaxLargeImports",
                "A large record of the archive arrived too slowly while other imports were waiting. Nothing was "
                    + "imported. Import again later, or from nearer to the node."
            );
        }
    }

    /// <summary>
    /// Shared work later reads these rows by the page, so they may be no larger than a running program can make them.
    /// </summary>
    private void CheckSize(ArchiveRecord record, int length)
    {
        bool isPayload = record is { Watch: not null } or { Result: not null } or { Output: not null };
        if (isPayload && length > (long)_programLimits.PayloadBytes + MaxEnvelopeBytes)
            throw TooLarge($"a watch, result or output of {length:N0} bytes", "iridium.limits.max-payload-bytes");
        long maxHistoryBytes = 2 * MaxSnapshotBytes + Retention.MaxHistoryBytes + 2L * Retention.MaxPinnedHistoryBytes;
        bool isHistory = record is { Entry: not null } or { Snapshot: not null };
        if (isHistory && (length > MaxSnapshotBytes || _historyBytes > maxHistoryBytes))
            throw TooLarge("too large a history", "max-program-memory-bytes");
    }

    private QuotaExceededException TooLarge(string what, string setting, string? program = null) =>
        new(
            $"'{program ?? _program!.Record.Id.Name}' has {what}. Nothing was imported. "
                + $"Raise {setting}, and import again."
        );

    private async Task StageAsync(CancellationToken cancellationToken)
    {
        await _session.StageAsync(_batch, cancellationToken).ConfigureAwait(false);
        _batch = new ImportBatch();
    }

    private void Add(ArchiveRecord record, ArchiveRules rules)
    {
        if (rules.Identity is { } identity)
            AddIdentity(identity, rules);
        switch (record.KindCase)
        {
            case ArchiveRecord.KindOneofCase.Image:
                _batch.AddBlob(record.Image.Memory);
                break;
            case ArchiveRecord.KindOneofCase.Template:
                _batch.AddBlob(record.Template.Memory);
                break;
            case ArchiveRecord.KindOneofCase.Version:
                AddVersion(record.Version, rules.TemplateOf(record.Version.Template));
                break;
            case ArchiveRecord.KindOneofCase.Draft:
                byte[] json = record.Draft.ToArrayWithoutCopy();
                SqlText put = DraftTable.Put(_session.TenantId, DraftTable.Decode(json), json);
                _batch.AddRow(json.Length, write => write.Add(put));
                break;
            case ArchiveRecord.KindOneofCase.Program:
                AddProgram(record.Program, rules.TemplateOf(record.Program.Template).Origin);
                break;
            case ArchiveRecord.KindOneofCase.Entry:
                AddHistory(record.Entry, isSnapshot: false);
                break;
            case ArchiveRecord.KindOneofCase.Snapshot:
                AddHistory(record.Snapshot, isSnapshot: true);
                break;
            case ArchiveRecord.KindOneofCase.Output:
                AddOutput(record.Output);
                break;
            case ArchiveRecord.KindOneofCase.Result:
                AddResult(record.Result);
                break;
            case ArchiveRecord.KindOneofCase.Delivery:
                AddDelivery(record.Delivery);
                break;
            case ArchiveRecord.KindOneofCase.LoggedEvent:
                AddEvent(record.LoggedEvent.Event.ToArrayWithoutCopy(), record.LoggedEvent.PublishedAt);
                break;
            case ArchiveRecord.KindOneofCase.Run:
                _batch.AddRow(record.CalculateSize(), write => _session.Events.AddRun(write, record.Run));
                break;
            case ArchiveRecord.KindOneofCase.EventId:
                AddEventId(record.EventId);
                break;
            case ArchiveRecord.KindOneofCase.Watch:
                AddWatch(record.Watch);
                break;
        }
    }

    private void AddVersion(ArchivedVersion archived, KnownTemplate known)
    {
        (string name, int number, BlobHash template, BlobHash image, _, _) = known.Origin;
        DateTimeOffset deployedAt = ArchiveFormat.ToTime(archived.DeployedAt);
        var version = new DeploymentRecord(tenant, name, number, template, image, deployedAt)
        {
            Handlers = known.Handlers,
            RecipeVersion = known.RecipeVersion,
            Schedules = archived.Schedules.Length == 0 ? null : ReadSchedules(),
            State = archived.State switch
            {
                "" => DeploymentState.Active,
                "paused" => DeploymentState.Paused,
                "disabled" => DeploymentState.Disabled,
                _ => throw Invalid(),
            },
        };
        _batch.AddVersion(version);
        // A version without an origin counts as never used, and would be pruned before its packed instances are.
        if (version.Handlers is not null)
            AddOrigin(new OriginKey(tenant, known.Origin));

        string? ReadSchedules()
        {
            try
            {
                bool fits = archived.Schedules.Length <= ScheduleState.MaxLength;
                return fits ? ScheduleState.Format(ScheduleState.Parse(archived.Schedules)) : throw Invalid();
            }
            catch (System.Text.Json.JsonException)
            {
                throw Invalid();
            }
        }

        InvalidArchiveException Invalid() =>
            new($"The state or the schedules of '{name}' are invalid. Nothing was imported. Export it again.");
    }

    private void AddProgram(ArchivedProgram program, ProgramOrigin origin)
    {
        var name = new ProgramId(tenant, program.Name);
        origin = origin with { CreatedAt = ArchiveFormat.ToTime(program.CreatedAt) };
        var state = program.ToState() with { MemoryBytes = Math.Min(program.MemoryBytes, _programLimits.HeapBytes) };
        var record = new ProgramRecord(_nextInstance++, name, origin, PauseTable.NewId(), state, PreferredNode: null)
        {
            ImportedSender = program.Sender,
            PreviousDeletion = program.PreviousDeletion,
            StartedBy = program.StartedBy,
            Parent = program.HasParent
                ? new Parentage(program.Parent, program.HasParentSender ? program.ParentSender : null)
                : null,
        };
        _program = new StagedProgram(record, program.LastSequence, program.OutputEnd);
        _historyBytes = 0;
        _batch.AddProgram(_program, program.CalculateSize());

        foreach ((string id, long number) in program.StartedHostCalls)
            _batch.AddRow(0, write => PendingCallTable.InsertStart(write, new(record.Instance, number, id)));
    }

    /// <summary>
    /// A history is replayed with the limits and the code that it names. The limits must not exceed the tenant's, and
    /// the code must stay in the store.
    /// </summary>
    private void AddIdentity(Identity identity, ArchiveRules rules)
    {
        RecordedLimits recorded = identity.Limits;
        CheckLimit(recorded.HeapBytes, _programLimits.HeapBytes, "max-program-memory-bytes");
        CheckLimit(recorded.CallFuel, _programLimits.CallFuel, "max-fuel-per-call");
        CheckLimit(recorded.StackSlots, _programLimits.StackSlots, "iridium.vm.max-stack-slots");
        CheckLimit(recorded.PayloadBytes, _programLimits.PayloadBytes, "iridium.limits.max-payload-bytes");
        CheckLimit(recorded.OutputBytes, _programLimits.OutputBytes, "iridium.vm.output.total");
        // A longer wait costs the node nothing, so the source may have had another timeout.
        CheckLimit(recorded.CallTimeout, int.MaxValue, "iridium.limits.call-timeout");
        CheckLimit(recorded.MaxTasks, _programLimits.MaxTasks, "iridium.limits.max-tasks");
        CheckLimit(recorded.MaxTimers, _programLimits.MaxTimers, "iridium.limits.max-timers");
        CheckLimit(recorded.MaxHostCalls, _programLimits.MaxHostCalls, "iridium.limits.max-host-calls-in-flight");
        bool isUnboundedOneShot = _program!.Record.Origin.Kind == ProgramKind.OneShot && !recorded.BoundsOneShots;
        if (isUnboundedOneShot && _programLimits.BoundsOneShots)
            throw new QuotaExceededException(
                nameof(TenantLimits.MaxFuelPerCall),
                $"The script '{_program.Record.Id}' ran without a limit on its fuel, which only the tenant "
                    + $"{ProgramId.DefaultTenant} allows. Nothing was imported. Import it there, or delete it first."
            );
        AddOrigin(OriginKey.Of(_program.Record with { Origin = rules.TemplateOf(identity.Template).Origin }));
    }

    private void AddOrigin(OriginKey origin)
    {
        if (_origins.Add(origin))
            _batch.Origins.Add(origin);
    }

    private void CheckLimit(long recorded, long allowed, string setting)
    {
        if (recorded < 0 || recorded > allowed)
            throw new QuotaExceededException(
                setting,
                $"The history of '{_program!.Record.Id}' ran with a limit of {recorded:N0}, and {setting} is "
                    + $"{allowed:N0} here. Nothing was imported. Raise the limit, and import again."
            );
    }

    private void AddHistory(ArchivedEvent archived, bool isSnapshot)
    {
        (long instance, long bytesBefore) = (_program!.Record.Instance, _historyBytes);
        var row = PackedEntry.Pack(instance, ArchivedHistory.ItemOf(archived), compress: isSnapshot);
        row = row with { PinnedAfter = archived.HasPinnedAfter ? archived.PinnedAfter : null };
        _historyBytes += row.Data.Length;
        if (!isSnapshot)
        {
            _batch.AddRow(row.Data.Length, write => HistoryTables.Insert(write, instance, row));
            return;
        }
        _batch.AddRow(row.Data.Length, write => HistoryTables.InsertSnapshot(write, instance, row, $"{bytesBefore}"));
        _batch.Inserts.Add(write => HistoryRetention.MarkImported(write, instance));
        _batch.Expiring.Add(instance);
    }

    private void AddOutput(ArchivedOutput output)
    {
        string text = ColumnCodec.DecodeText(output.Text.ToArrayWithoutCopy());
        var chunk = new OutputChunk(output.Offset, ArchiveFormat.ToTime(output.At), text, output.IsError);
        long instance = _program!.Record.Instance;
        var row = OutputRow.Of(instance, chunk);
        SqlText sequence = $"{_program.LastSequence}";
        _batch.AddRow(row.Data.Length, write => OutputTable.Insert(write, instance, row, sequence));
        _batch.Expiring.Add(instance);
    }

    private void AddResult(ArchivedResult result)
    {
        (long instance, byte[] key) = (_program!.Record.Instance, result.Key.ToArrayWithoutCopy());
        var row = ResultRow.Of(instance, key, ArchiveFormat.ToTime(result.ExpiresAt), result.Data.Memory);
        SqlText insert = ResultTable.Insert(instance, row, $"{_program.LastSequence}");
        _batch.AddRow(row.Data.Length + key.Length, write => write.Add(insert));
    }

    private void AddEventId(ArchivedEventId id)
    {
        var identity = new EventIdentity(id.IdHash, id.SourceHash, id.ContentHash);
        // No quota counts ids, so an archive must not choose how long they stay, or how many limits they get.
        long now = ArchiveFormat.TimeOf(store.Database.Environment.Time.GetUtcNow());
        DateTimeOffset at = ArchiveFormat.ToTime(Math.Min(id.PublishedAt, now));
        string? webhook = OperatorKeys is not null && id.Webhook.Length > 0 ? id.Webhook : null;
        _eventIds++;
        if (OperatorKeys is null && _eventIds > store.Database.Storage.MaxEventIds)
            throw new QuotaExceededException(
                $"The archive has over {store.Database.Storage.MaxEventIds:N0} ids of events. "
                    + "Have an operator import it."
            );
        _batch.AddRow(0, write => _session.Events.AddId(write, identity, webhook, at));
    }

    /// <returns>Null if it is left out.</returns>
    private RoutedEvent? AddEvent(byte[] whole, long publishedAt, bool isAwaited = false)
    {
        if (whole.Length > (long)_programLimits.PayloadBytes + MaxEnvelopeBytes)
            throw TooLarge($"an event of {whole.Length:N0} bytes", "iridium.limits.max-payload-bytes", tenant);
        StoredEvent header = StoredEvent.Parser.WithDiscardUnknownFields(true).ParseFrom(whole).ToHeader();
        // A tenant can write any archive, and a redelivery would take a forged event from the log to the handlers.
        if (OperatorKeys is null && EventNames.HealthTypes.Contains(header.Type))
        {
            const string Omission = "Only an operator can import health events and their runs.";
            // Each deployment has been enabled, so every archive would have this omission.
            if ((isAwaited || header.Type != EventNames.Enabled) && !_omissions.Contains(Omission))
                _omissions.Add(Omission);
            return null;
        }
        var identity = EventIdentity.Of(header);
        DateTimeOffset at = ArchiveFormat.ToTime(publishedAt);
        _batch.AddRow(whole.Length, write =>
            write.Add(store.Events.Insert(_session.TenantId, identity, header, whole, at, isImported: true))
        );
        return new RoutedEvent(_session.TenantId, EventLog.NumberOf(_session.TenantId, identity), header, at);
    }

    /// <remarks>It has its event again, because that may have been published after the log was exported.</remarks>
    private void AddDelivery(ArchivedDelivery delivery)
    {
        byte[] whole = delivery.Event.ToArrayWithoutCopy();
        if (AddEvent(whole, delivery.PublishedAt, isAwaited: true) is not { } added)
            return;
        RoutedEvent routed = added with { PinnedVersion = delivery.HasPinnedVersion ? delivery.PinnedVersion : null };
        var route = new EventRoute(delivery.Target, delivery.Function, delivery.IsSerial, delivery.Key);
        _batch.AddRow(0, write => _session.Events.AddDelivery(write, routed, route, delivery.Routing));
    }

    private void AddSettings(ArchivedSettings settings, ArchiveReader reader)
    {
        if (OperatorKeys is null)
        {
            _omissions.Add("Only an operator can import limits, grants, tokens, secrets and webhooks.");
            return;
        }
        if (!OperatorKeys.Verify(settings.ToSigned(reader.Rules.Summary.Tenant), settings.Signature.ToByteArray()))
        {
            _omissions.Add(
                "The limits, grants, tokens, secrets and webhooks were left out, because no key of this cluster has "
                    + "signed them. Give both clusters the same iridium.secrets.keys, and move the tenant again."
            );
            return;
        }
        ArchiveSummary summary = reader.Rules.Summary;
        _session.Settings = settings.ToSettings(summary.Tenant, tenant, OperatorKeys, _omissions) with
        {
            ExportedAt = summary.ExportedAt,
        };
        (_session.Quotas, _programLimits) = limitsWith(_session.Settings);
        reader.MaxRecordBytes = FindMaxRecordBytes();
    }

    private void AddWatch(ArchivedWatch archived)
    {
        (ProgramId target, string watched) = (_program!.Record.Id, ProgramId.Parse(tenant, archived.Watched).Name);
        Notice notice = archived.HasCall
            ? new Notice(InboxKind.Result, target, archived.Key) { Awaits = watched, Call = archived.Call }
            : Notice.OfWatch(target, archived.Key, watched, archived.Function, archived.Arguments.ToArrayWithoutCopy());
        _batch.AddRow(archived.Arguments.Length, write => Notices.Put(write, notice, archived.IsDue));
    }
}
