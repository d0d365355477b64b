using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Deployments;
using Iridium.Actors.Features.Events;
using Iridium.Actors.Features.PendingCalls;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Archives;

/// <summary>Writes a tenant, or one program for the debugger, to an archive. It needs only the store.</summary>
internal sealed class Exporter(
    ProgramStore store,
    string tenant,
    ExportOptions options,
    Stream destination,
    CancellationToken cancellationToken
)
{
    /// <summary>Bounds each query, so that an export does not load a tenant's whole catalog at once.</summary>
    private const int Page = 500;

    private readonly ArchiveWriter _writer = new(destination);
    private readonly ArchiveRules _rules = new();
    private readonly ProgramScanner _scanner = new(store.Database, tenant);
    private readonly HashSet<BlobHash> _blobs = [];
    private readonly Dictionary<string, int> _latestVersions = [];

    /// <summary>Whether any program of the archive may have an undelivered request.</summary>
    private bool _mayRepeatRequests;

    /// <summary>Sign the settings of a tenant that moves; null if no node makes the export.</summary>
    public SecretKeys? Keys { get; init; }
    private long? _move;

    private string? ProgramName => options.Program is { } name ? ProgramId.Parse(tenant, name).Name : null;

    /// <param name="announce">
    /// Tells the nodes that a move has paused the tenant, or has taken the given programs from their owners.
    /// </param>
    public async Task<ArchiveSummary> RunAsync(DateTimeOffset now, Func<IReadOnlyList<ProgramRecord>, Task> announce)
    {
        await store.OpenAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        long generation = store.Database.Generation;
        long total = await CountAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        if (options.Move)
            await SuspendAsync(now, announce).ConfigureAwait(false);
        // An archive has no cursors, and its tenant would acknowledge a repetition of an event that lacks runs.
        await store.Events.Fanout.FinishAsync(tenant, now).WaitAsync(cancellationToken).ConfigureAwait(false);
        await store.Deletions.FinishClosuresAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await WriteHeaderAsync(now, total).ConfigureAwait(false);
            await (ProgramName is { } name ? WriteOneAsync(name, now) : WriteTenantAsync(now, total)).ConfigureAwait(
                false
            );
            if (store.Database.HasGoneBack || store.Database.Generation != generation)
                throw new StoreUnavailableException("The store has gone back in time during the export. Export again.");
            var end = new ArchiveEnd { Programs = _rules.Programs };
            await WriteAsync(new() { End = end }).ConfigureAwait(false);
            await _writer.FlushAsync(cancellationToken).ConfigureAwait(false);
            return _rules.Summary;
        }
        catch (IridiumException failure) when (_writer.HasFlushed)
        {
            // A reader at the other end of a stream learns the reason only this way.
            await _writer.WriteAsync(new() { Failure = failure.Message }, cancellationToken).ConfigureAwait(false);
            await _writer.FlushAsync(cancellationToken).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Checks that there is something to export, and returns about how many programs it has.</summary>
    private async Task<long> CountAsync()
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        if (options.Program is not null)
            return options.Move ? throw new ArgumentException("Only a whole tenant can move.", nameof(options)) : 1;
        await new ImportTable(store.Database).RequireNoneAsync(tenant).ConfigureAwait(false);
        return (await store.Tenants.FindAsync(tenant).ConfigureAwait(false))?.Usage.Programs
            ?? throw new ProgramNotFoundException($"There is no tenant '{tenant}'.");
    }

    /// <summary>
    /// Stops the creation of instances, and then fences the programs. A message between two of them is then either in
    /// the sender's history, which sends it again, or in both, where the recipient recognizes it.
    /// </summary>
    private async Task SuspendAsync(DateTimeOffset now, Func<IReadOnlyList<ProgramRecord>, Task> announce)
    {
        _move = await store.Pauses.BeginMoveAsync(tenant).ConfigureAwait(false);
        await announce([]).ConfigureAwait(false);
        await store.ShortRuns.PromoteAsync(tenant, deployment: null).ConfigureAwait(false);
        await foreach (ProgramRecord[] page in ListAsync().Chunk(Page).ConfigureAwait(false))
        {
            List<ProgramRecord> active = await store.Pauses.FenceAsync(tenant, page, now).ConfigureAwait(false);
            if (active.Count > 0)
                await announce(active).ConfigureAwait(false);
        }
    }

    private async Task WriteHeaderAsync(DateTimeOffset now, long total)
    {
        TenantDescription stored = await store.Tenants.FindAsync(tenant).ConfigureAwait(false)
            ?? throw new ProgramNotFoundException($"There is no tenant '{tenant}'.");
        var header = new ArchiveHeader
        {
            Format = ArchiveFormat.Version,
            Tenant = tenant,
            Program = ProgramName ?? "",
            LinkEpoch = stored.LinkEpoch,
            ExportedAt = ArchiveFormat.TimeOf(now),
            IsMove = options.Move,
            ExpectedPrograms = total,
        };
        await WriteAsync(new() { Header = header }).ConfigureAwait(false);
        if (!options.Move)
            return;
        TenantSettings settings = await TenantSettings.ReadAsync(store, stored).ConfigureAwait(false);
        var archived = ArchivedSettings.Of(settings);
        archived.Signature = ByteString.CopyFrom(Keys?.Sign(archived.ToSigned(tenant)) ?? []);
        await WriteAsync(new() { Settings = archived }).ConfigureAwait(false);
    }

    private async Task WriteOneAsync(string name, DateTimeOffset now)
    {
        ProgramRecord program = await store.FindWithPackedAsync(ProgramId.Parse(tenant, name)).ConfigureAwait(false)
            ?? throw new ProgramNotFoundException($"There is no program '{name}' in the tenant {tenant}.");
        await foreach (
            ProgramRows rows in _scanner.ReadAsync([program.Instance], cancellationToken).ConfigureAwait(false)
        )
            await WriteProgramAsync(rows, now).ConfigureAwait(false);
        if (_rules.Programs > 0)
            return;
        // A packed instance has no rows, and its run has its history.
        await WriteVersionsAsync(program.Origin.Deployment).ConfigureAwait(false);
        var runs = new EventExport(store.Database, tenant, name, cancellationToken);
        await WriteLogAsync(runs.ReadRunsAsync()).ConfigureAwait(false);
    }

    /// <remarks>
    /// While programs run, the inbox comes before them. An event that is delivered meanwhile is then in both places,
    /// where its instance recognizes it, and never in neither. In a move it comes last, so its runs stay the newest.
    /// </remarks>
    private async Task WriteTenantAsync(DateTimeOffset now, long total)
    {
        DateTimeOffset? began = options.Move ? null : now;
        var log = new EventExport(store.Database, tenant, program: null, cancellationToken) { Began = began };
        await WriteDeploymentsAsync().ConfigureAwait(false);
        await WriteLogAsync(log.ReadEventsAsync()).ConfigureAwait(false);
        if (!options.Move)
            await WriteLogAsync(log.ReadDeliveriesAsync()).ConfigureAwait(false);
        await store.ShortRuns.PromoteAsync(tenant, deployment: null).ConfigureAwait(false);
        await foreach (ProgramRecord[] page in ListAsync().Chunk(Page).ConfigureAwait(false))
        {
            await WriteProgramsAsync([.. page.Select(program => program.Instance)], now).ConfigureAwait(false);
            options.Progress?.Report(new OperationProgress(_rules.Programs, Math.Max(total, _rules.Programs)));
        }
        if (_mayRepeatRequests)
            await WriteDeletionsAsync().ConfigureAwait(false);
        var waiting = await log.SummarizeWaitingAsync().ConfigureAwait(false);
        await WriteLogAsync(log.ReadRunsAsync()).ConfigureAwait(false);
        if (!options.Move)
            return;
        await WriteLogAsync(log.ReadDeliveriesAsync()).ConfigureAwait(false);
        // After a deploy, an event can be routed to an instance that the pages have already passed.
        if (waiting != await log.SummarizeWaitingAsync().ConfigureAwait(false))
            throw new ProgramRejectedException("Events were routed again or discarded during the move. Export again.");
        if (_move is null || _move != await store.Pauses.FindMoveAsync(tenant).ConfigureAwait(false))
            throw new ProgramRejectedException(
                $"Tenant {tenant} was resumed or deleted during the move, so two copies could act. Export again."
            );
    }

    private async Task WriteProgramsAsync(long[] instances, DateTimeOffset now)
    {
        await foreach (ProgramRows rows in _scanner.ReadAsync(instances, cancellationToken).ConfigureAwait(false))
        {
            if (await CommitPage.FinishAsync(store.Database, rows.Program).ConfigureAwait(false))
                await WriteProgramsAsync([rows.Program.Instance], now).ConfigureAwait(false);
            else
                await WriteProgramAsync(rows, now).ConfigureAwait(false);
        }
    }

    private async Task WriteLogAsync(IAsyncEnumerable<ArchiveRecord> records)
    {
        await foreach (ArchiveRecord record in records.ConfigureAwait(false))
        {
            if (record.Delivery?.Target.Split('/')[0] is { } deployment && !_latestVersions.ContainsKey(deployment))
                await WriteVersionsAsync(deployment).ConfigureAwait(false);
            await WriteAsync(record).ConfigureAwait(false);
        }
    }

    /// <remarks>They come last, so that they include a callee that was deleted before its turn.</remarks>
    private async Task WriteDeletionsAsync()
    {
        var deletions = new ArchivedDeletions();
        foreach (Deletion one in await DeletionLog.ExportAsync(store.Database, tenant).ConfigureAwait(false))
        {
            var item = new ArchivedDeletion { Number = one.Number, IsReplacement = one.IsReplacement };
            if (one.Subject is { } subject)
                item.Subject = subject;
            deletions.Items.Add(item);
        }
        if (deletions.Items.Count > 0)
            await WriteAsync(new() { Deletions = deletions }).ConfigureAwait(false);
    }

    private IAsyncEnumerable<ProgramRecord> ListAsync() => store.Catalog.ReadAllAsync(tenant, new(), cancellationToken);

    private async Task WriteDeploymentsAsync()
    {
        var deployments = Paging.ReadAllAsync<DeploymentRecord>(
            pageSize: 1,
            last => store.Deployments.ListAsync(tenant, last?.Name, Page),
            cancellationToken
        );
        await foreach (DeploymentRecord deployment in deployments.ConfigureAwait(false))
            await WriteVersionsAsync(deployment.Name).ConfigureAwait(false);
        var drafts = Paging.ReadAllAsync<DraftSummary>(
            Page,
            last => store.Drafts.ListAsync(tenant, last?.Name, Page),
            cancellationToken
        );
        await foreach (DraftSummary draft in drafts.ConfigureAwait(false))
        {
            if (await store.Drafts.FindAsync(tenant, draft.Name).ConfigureAwait(false) is { } json)
                await WriteAsync(new() { Draft = json.ToByteString() }).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the versions of a deployment that the archive does not have yet.</summary>
    private async Task WriteVersionsAsync(string deployment)
    {
        int written = _latestVersions.GetValueOrDefault(deployment);
        var versions = Paging.ReadAllAsync<DeploymentRecord>(
            pageSize: 1,
            last => store.Deployments.ListVersionsAsync(tenant, deployment, last?.Version ?? written, Page),
            cancellationToken
        );
        await foreach (DeploymentRecord version in versions.ConfigureAwait(false))
        {
            await WriteCodeAsync(version.Template).ConfigureAwait(false);
            var record = new ArchivedVersion
            {
                Template = version.Template.Hex,
                DeployedAt = ArchiveFormat.TimeOf(version.DeployedAt),
                State = version.State == DeploymentState.Active ? "" : Engine.Store.Sql.StoredName.Of(version.State),
                Schedules = version.Schedules ?? "",
            };
            await WriteAsync(new() { Version = record }).ConfigureAwait(false);
            _latestVersions[deployment] = version.Version;
        }
    }

    private async ValueTask WriteCodeAsync(BlobHash template)
    {
        if (!_blobs.Add(template))
            return;
        byte[] bytes = await store.Blobs.GetAsync(tenant, template).ConfigureAwait(false);
        var image = new BlobHash(Template.Parser.ParseFrom(bytes).Image);
        if (_blobs.Add(image))
        {
            byte[] code = await store.Blobs.GetAsync(tenant, image).ConfigureAwait(false);
            await WriteAsync(new() { Image = code.ToByteString() }).ConfigureAwait(false);
        }
        await WriteAsync(new() { Template = bytes.ToByteString() }).ConfigureAwait(false);
    }

    private async Task WriteProgramAsync(ProgramRows rows, DateTimeOffset now)
    {
        ProgramRecord program = rows.Program;
        var history = new HistoryCheck(program.Instance, rows.Snapshots, rows.Entries, rows.ProvenSequence);
        if (history.Problems is [var problem, ..])
            throw Damaged(program, problem);
        ProgramOrigin origin = program.Origin;
        if (origin.Version > _latestVersions.GetValueOrDefault(origin.Deployment))
            await WriteVersionsAsync(origin.Deployment).ConfigureAwait(false);
        await WriteCodeAsync(origin.Template).ConfigureAwait(false);
        var record = ArchivedProgram.Of(program, history.LastSequence, rows.OutputEnd, now);
        // An archive has no pending calls and no decisions. The program is woken, so that it asks for them again.
        if (rows.HasPendingCalls && program.State.Status.CanRun)
            record.WakeAt = ArchiveFormat.TimeOf(now);
        // One that cannot run has no wake-up time until it is resumed or restored.
        _mayRepeatRequests |= record.HasWakeAt || record.HasDetail || program.State.Status == ProgramStatus.Faulted;
        foreach (HostCallRow started in rows.StartedHostCalls.OrderBy(row => row.Number))
            record.StartedHostCalls[started.Id] = started.Number;
        await WriteAsync(new() { Program = record }).ConfigureAwait(false);
        await WriteHistoryAsync(rows).ConfigureAwait(false);
        foreach (OutputRow chunk in rows.Output)
        {
            if (!chunk.IsIntact(program.Instance))
                throw Damaged(program, "Its output is corrupt");
            var output = new ArchivedOutput
            {
                Offset = chunk.StartOffset,
                At = ArchiveFormat.TimeOf(chunk.WrittenAt),
                IsError = chunk.IsError,
                Text = chunk.Data.ToByteString(),
            };
            await WriteAsync(new() { Output = output }).ConfigureAwait(false);
        }
        await foreach (ResultRow row in _scanner.ReadResultsAsync(rows, cancellationToken).ConfigureAwait(false))
        {
            if (!row.IsIntact(program.Instance))
                throw Damaged(program, "A retained result is corrupt");
            var result = new ArchivedResult
            {
                Key = row.Key.ToByteString(),
                ExpiresAt = Math.Min(ArchiveFormat.TimeOf(row.ExpiresAt), ArchiveFormat.MaxTime),
                Data = UnsafeByteOperations.UnsafeWrap(row.Data),
            };
            await WriteAsync(new() { Result = result }).ConfigureAwait(false);
        }
        foreach ((Notice row, bool isDue) in rows.Watches.OrderBy(one => one.Watch.Key, StringComparer.Ordinal))
        {
            var watch = new ArchivedWatch
            {
                Key = row.Key,
                Watched = row.Awaits,
                Function = row.Function ?? "",
                Arguments = (row.Arguments ?? []).ToByteString(),
                // An awaited call can end between the export of its caller and that of its callee.
                IsDue = isDue || row.Kind == InboxKind.Result,
            };
            if (row.Call is { } call)
                watch.Call = call;
            await WriteAsync(new() { Watch = watch }).ConfigureAwait(false);
        }
    }

    private async Task WriteHistoryAsync(ProgramRows rows)
    {
        // The sort is stable, so a snapshot follows the entry of its sequence number.
        List<(PackedEntry Row, bool IsSnapshot)> history =
        [
            .. rows
                .Entries.Select(row => (Row: row, IsSnapshot: false))
                .Concat(rows.Snapshots.Select(row => (Row: row, IsSnapshot: true)))
                .OrderBy(one => one.Row.SequenceNr),
        ];
        int start = await WriteCodeOfHistoryAsync(rows.Program, history).ConfigureAwait(false);
        foreach ((PackedEntry row, bool isSnapshot) in history.Skip(start))
        {
            var archived = new ArchivedEvent
            {
                Sequence = row.SequenceNr,
                At = ArchiveFormat.TimeOf(row.Timestamp),
                Data = UnsafeByteOperations.UnsafeWrap(row.Unpack().Data),
            };
            if (row.PinnedAfter is { } pin)
                archived.PinnedAfter = pin;
            ArchiveRecord record = isSnapshot ? new() { Snapshot = archived } : new() { Entry = archived };
            await WriteAsync(record).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Writes the code that a history ran on, going backward until it meets a version that has been pruned.
    /// </summary>
    /// <returns>The index from which the history can be replayed.</returns>
    private async Task<int> WriteCodeOfHistoryAsync(
        ProgramRecord program,
        List<(PackedEntry Row, bool IsSnapshot)> history
    )
    {
        int start = history.Count;
        for (int index = history.Count - 1; index >= 0; index--)
        {
            (PackedEntry row, bool isSnapshot) = history[index];
            if (!isSnapshot && row.SequenceNr != 1)
                continue;
            ReadOnlyMemory<byte> data = row.Unpack().Data;
            Identity? identity = isSnapshot ? HistoryHeaders.OfSnapshot(data) : HistoryHeaders.OfFirstEntry(data);
            var template = new BlobHash(identity?.Template ?? "");
            bool lacksVersion =
                !_blobs.Contains(template)
                && !await store.Blobs.HasVersionAsync(program.Id.Tenant, template).ConfigureAwait(false);
            if (lacksVersion)
                break;
            await WriteCodeAsync(template).ConfigureAwait(false);
            start = index;
        }
        return start;
    }

    /// <summary>
    /// The rules are checked here too, so an export never succeeds with a file that no import accepts.
    /// </summary>
    private ValueTask WriteAsync(ArchiveRecord record)
    {
        try
        {
            _rules.Check(record);
        }
        catch (InvalidDataException broken)
        {
            throw new StoreDamagedException(
                $"The archive would be invalid: {broken.Message}. If a deployment was deleted meanwhile, export "
                    + "again. Otherwise run `iridium store verify`."
            );
        }
        return _writer.WriteAsync(record, cancellationToken);
    }

    private static StoreDamagedException Damaged(ProgramRecord program, string problem) =>
        new(
            $"'{program.Id}' cannot be exported. {problem} in the store. `iridium store verify` says how to repair it."
        );
}
