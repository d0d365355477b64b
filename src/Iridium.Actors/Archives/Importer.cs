using Iridium.Actors.Store;
using Iridium.Actors.Store.Sql;

namespace Iridium.Actors.Archives;

/// <summary>
/// Turns the records of an archive into rows, which an <see cref="ImportSession"/> stages in batches and publishes at
/// once.
/// </summary>
/// <remarks>
/// Every program gets a new instance id, so nothing in an archive can name a row of the store. It keeps its sender id,
/// which has a meaning only within a tenant.
/// </remarks>
/// <param name="programLimits">The limits that the tenant's programs have on this node.</param>
internal sealed class Importer(ProgramStore store, string tenant, TenantLimits quotas, RecordedLimits programLimits)
{
    /// <summary>What a snapshot can hold beside two copies of the heap: queued calls, results and timers.</summary>
    private const long MaxRuntimeBytes = 192 << 20;

    /// <summary>A record is copied about this often on its way to the store.</summary>
    private const int CopiesPerRecord = 4;

    /// <summary>What a record can hold beside a payload: names, keys and a traceback.</summary>
    private const int MaxEnvelopeBytes = 4 << 20;

    private readonly ImportSession _session = new(store.Database, tenant, quotas);
    private readonly HashSet<OriginKey> _origins = [];
    private ImportBatch _batch = new();
    private StagedProgram? _program;
    private long _historyBytes;

    // The ids of created programs ascend with time, and stay below this range for about a century.
    private long _nextInstance = Random.Shared.NextInt64(1L << 62, long.MaxValue - (1L << 40));

    public required LargeRecordGate LargeRecords { get; init; }

    /// <summary>The memory that the node has for programs.</summary>
    public required long MemoryBytes { get; init; }

    public required StoreOptions Retention { get; init; }

    private long MaxSnapshotBytes => 2L * programLimits.HeapBytes + MaxRuntimeBytes;

    public async Task<ImportSummary> RunAsync(
        Stream source,
        IProgress<OperationProgress>? progress,
        CancellationToken cancellationToken
    )
    {
        long maxImageBytes = Vm.Image.ImageFormat.MaxBytes + MaxEnvelopeBytes;
        long affordable = Math.Max(MemoryBytes / CopiesPerRecord, LargeRecordGate.MinBytes);
        long needed = Math.Min(Math.Max(MaxSnapshotBytes, maxImageBytes), ArchiveFormat.MaxRecordBytes);
        var reader = new ArchiveReader(source) { MaxRecordBytes = (int)Math.Min(needed, affordable) };
        ArchiveRules rules = reader.Rules;
        await using (_session.ConfigureAwait(false))
        {
            await _session.BeginAsync(cancellationToken).ConfigureAwait(false);
            ArchiveHeader header = await reader.ReadHeaderAsync(cancellationToken).ConfigureAwait(false);
            _session.JoinsDeployment = header.Program.Length > 0;
            while (await TryAddNextAsync(reader, cancellationToken).ConfigureAwait(false))
            {
                if (_batch.IsEmpty)
                    progress?.Report(
                        new OperationProgress(rules.Programs, Math.Max(rules.Programs, header.ExpectedPrograms))
                    );
            }
            await StageAsync(cancellationToken).ConfigureAwait(false);
            await _session.PublishAsync().ConfigureAwait(false);
        }
        progress?.Report(new OperationProgress(rules.Programs, rules.Programs));
        return new ImportSummary
        {
            Id = Suspensions.Format(_session.Id),
            Tenant = tenant,
            Archive = rules.Summary,
        };
    }

    /// <summary>Reads a record, and stages the batch if that fills it, as a large record always does.</summary>
    /// <returns>False at the end of the archive.</returns>
    private async ValueTask<bool> TryAddNextAsync(ArchiveReader reader, CancellationToken cancellationToken)
    {
        int length = await reader.PeekLengthAsync(cancellationToken).ConfigureAwait(false);
        using LargeRecordGate.Turn? turn =
            length < LargeRecordGate.MinBytes
                ? null
                : await LargeRecords.EnterAsync(cancellationToken).ConfigureAwait(false);
        ArchiveRecord? record = turn is null
            ? await reader.ReadAsync(cancellationToken).ConfigureAwait(false)
            : await ReadInTurnAsync(reader, turn, cancellationToken).ConfigureAwait(false);
        if (record is null)
            return false;
        CheckSize(record, length);
        Add(record, reader.Rules);
        foreach (ArchivedDeletion deletion in record.Deletions?.Items ?? [])
        {
            _batch.AddDeletion(new Deletion(deletion.Subject, deletion.Number, deletion.IsReplacement));
            if (_batch.IsFull)
                await StageAsync(cancellationToken).ConfigureAwait(false);
        }
        if (_batch.IsFull || turn is not null)
            await StageAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    private static async Task<ArchiveRecord?> ReadInTurnAsync(
        ArchiveReader reader,
        LargeRecordGate.Turn turn,
        CancellationToken cancellationToken
    )
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, turn.Revoked);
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
        if (isPayload && length > (long)programLimits.PayloadBytes + MaxEnvelopeBytes)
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
                AddVersion(record.Version, rules);
                break;
            case ArchiveRecord.KindOneofCase.Program:
                AddProgram(record.Program, rules.OriginOf(record.Program.Template));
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
            case ArchiveRecord.KindOneofCase.EventId:
                AddEventId(record.EventId);
                break;
            case ArchiveRecord.KindOneofCase.Watch:
                AddWatch(record.Watch);
                break;
        }
    }

    private void AddVersion(ArchivedVersion archived, ArchiveRules rules)
    {
        (string name, int number, BlobHash template, BlobHash image, _, _) = rules.OriginOf(archived.Template);
        DateTimeOffset deployedAt = ArchiveFormat.ToTime(archived.DeployedAt);
        var version = new DeploymentRecord(tenant, name, number, template, image, deployedAt)
        {
            Handlers = rules.HandlersOf(archived.Template),
            Canary = archived.CanaryPercent > 0 ? new Canary(archived.CanaryPercent, archived.StableVersion) : null,
        };
        _batch.AddVersion(version);
    }

    private void AddProgram(ArchivedProgram program, ProgramOrigin origin)
    {
        var name = new ProgramId(tenant, program.Name);
        origin = origin with { CreatedAt = ArchiveFormat.ToTime(program.CreatedAt) };
        var state = program.ToState() with { MemoryBytes = Math.Min(program.MemoryBytes, programLimits.HeapBytes) };
        var record = new ProgramRecord(_nextInstance++, name, origin, Suspensions.NewId(), state, PreferredNode: null)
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
        CheckLimit(recorded.HeapBytes, programLimits.HeapBytes, "max-program-memory-bytes");
        CheckLimit(recorded.CallFuel, programLimits.CallFuel, "max-fuel-per-call");
        CheckLimit(recorded.StackSlots, programLimits.StackSlots, "iridium.vm.max-stack-slots");
        CheckLimit(recorded.PayloadBytes, programLimits.PayloadBytes, "iridium.limits.max-payload-bytes");
        CheckLimit(recorded.OutputBytes, programLimits.OutputBytes, "iridium.vm.output.total");
        // A longer wait costs the node nothing, so the source may have had another timeout.
        CheckLimit(recorded.CallTimeout, int.MaxValue, "iridium.limits.call-timeout");
        CheckLimit(recorded.MaxTasks, programLimits.MaxTasks, "iridium.limits.max-tasks");
        CheckLimit(recorded.MaxTimers, programLimits.MaxTimers, "iridium.limits.max-timers");
        CheckLimit(recorded.MaxHostCalls, programLimits.MaxHostCalls, "iridium.limits.max-host-calls-in-flight");
        bool isUnboundedScript = _program!.Record.Origin.Kind == ProgramKind.Script && !recorded.BoundsScripts;
        if (isUnboundedScript && programLimits.BoundsScripts)
            throw new QuotaExceededException(
                nameof(TenantLimits.MaxFuelPerCall),
                $"The script '{_program.Record.Id}' ran without a limit on its fuel, which only the tenant "
                    + $"{ProgramId.DefaultTenant} allows. Nothing was imported. Import it there, or leave it out."
            );
        var origin = OriginKey.Of(_program.Record with { Origin = rules.OriginOf(identity.Template) });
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
        Action<SqlTransaction> insert = isSnapshot
            ? write => HistoryTables.InsertSnapshot(write, instance, row, $"{bytesBefore}")
            : write => HistoryTables.Insert(write, instance, row);
        _batch.AddData(_program, row.Data.Length, insert, canExpire: isSnapshot);
        if (isSnapshot)
            _batch.Inserts.Add(write => HistoryRetention.MarkImported(write, instance));
        _historyBytes += row.Data.Length;
    }

    private void AddOutput(ArchivedOutput output)
    {
        string text = ColumnCodec.DecodeText(output.Text.ToArrayWithoutCopy());
        var chunk = new OutputChunk(output.Offset, ArchiveFormat.ToTime(output.At), text, output.IsError);
        long instance = _program!.Record.Instance;
        var row = OutputRow.Of(instance, chunk);
        int bytes = row.Data.Length;
        _batch.AddData(_program, bytes, write => OutputTable.Insert(write, instance, row), canExpire: true);
    }

    private void AddResult(ArchivedResult result)
    {
        (long instance, byte[] key) = (_program!.Record.Instance, result.Key.ToArrayWithoutCopy());
        var row = ResultRow.Of(instance, key, ArchiveFormat.ToTime(result.ExpiresAt), result.Data.Memory);
        SqlText insert = ResultTable.Insert(instance, row, $"{_program.LastSequence}");
        _batch.AddData(_program, row.Data.Length + key.Length, write => write.Add(insert));
    }

    private void AddEventId(ArchivedEventId id)
    {
        var identity = new EventIdentity(id.IdHash, id.SourceHash, id.ContentHash);
        DateTimeOffset at = ArchiveFormat.ToTime(id.PublishedAt);
        _batch.AddRow(0, write =>
            store.Events.Insert(write, _session.TenantId, identity, header: null, whole: null, at, _session.Id)
        );
    }

    private void AddDelivery(ArchivedDelivery delivery)
    {
        byte[] whole = delivery.Event.ToArrayWithoutCopy();
        if (whole.Length > (long)programLimits.PayloadBytes + MaxEnvelopeBytes)
            throw TooLarge($"an event of {whole.Length:N0} bytes", "iridium.limits.max-payload-bytes", delivery.Target);
        StoredEvent header = StoredEvent.Parser.WithDiscardUnknownFields(true).ParseFrom(whole).ToHeader();
        var route = new EventRoute(delivery.Target, delivery.Function, delivery.IsSerial, delivery.Key);
        _batch.AddRow(whole.Length, write =>
        {
            var identity = EventIdentity.Of(header);
            DateTimeOffset at = ArchiveFormat.ToTime(delivery.PublishedAt);
            store.Events.Insert(write, _session.TenantId, identity, header, whole, at, _session.Id);
            var routed = new RoutedEvent(_session.TenantId, EventLog.NumberOf(_session.TenantId, identity), header, at)
            {
                Import = _session.Id,
            };
            EventRouter.Add(write, routed, route, delivery.Routing);
        });
    }

    private void AddWatch(ArchivedWatch archived)
    {
        (ProgramId target, string watched) = (_program!.Record.Id, ProgramId.Parse(tenant, archived.Watched).Name);
        Notice notice = archived.HasCall
            ? new Notice(InboxKind.Result, target, archived.Key) { Awaits = watched, Call = archived.Call }
            : Notice.OfWatch(target, archived.Key, watched, archived.Function, archived.Arguments.ToArrayWithoutCopy());
        _batch.AddRow(archived.Arguments.Length, write => Notices.Stage(write, notice, archived.IsDue, _session.Id));
    }
}
