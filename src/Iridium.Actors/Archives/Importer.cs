using Iridium.Actors.Persistence;
using Iridium.Actors.Runtime;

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
internal sealed class Importer(IProgramStore store, string tenant, TenantLimits quotas, RecordedLimits programLimits)
{
    /// <summary>What a snapshot can hold beside two copies of the heap: queued calls, results and timers.</summary>
    private const long MaxRuntimeBytes = 192 << 20;

    private readonly ImportSession _session = new(store.Database, tenant, quotas);
    private readonly HashSet<OriginKey> _origins = [];
    private ImportBatch _batch = new();
    private StagedProgram? _program;
    private long _historyBytes;

    // The ids of created programs ascend with time, and stay below this range for about a century.
    private long _nextInstance = Random.Shared.NextInt64(1L << 62, long.MaxValue - (1L << 40));

    public async Task<ImportSummary> RunAsync(
        Stream source,
        IProgress<StoreProgress>? progress,
        CancellationToken cancellationToken
    )
    {
        long maxRecordBytes = 2L * programLimits.HeapBytes + MaxRuntimeBytes;
        var reader = new ArchiveReader(source)
        {
            MaxRecordBytes = (int)Math.Min(maxRecordBytes, ArchiveFormat.MaxRecordBytes),
        };
        ArchiveHeader header = await reader.ReadHeaderAsync(cancellationToken).ConfigureAwait(false);
        ArchiveRules rules = reader.Rules;
        _session.JoinsDeployment = header.Program.Length > 0;
        await using (_session.ConfigureAwait(false))
        {
            while (await reader.ReadAsync(cancellationToken).ConfigureAwait(false) is { } record)
            {
                Add(record, rules);
                if (!_batch.IsFull)
                    continue;
                await StageAsync(cancellationToken).ConfigureAwait(false);
                progress?.Report(new StoreProgress(rules.Programs, Math.Max(rules.Programs, header.ExpectedPrograms)));
            }
            await StageAsync(cancellationToken).ConfigureAwait(false);
            await _session.PublishAsync().ConfigureAwait(false);
        }
        progress?.Report(new StoreProgress(rules.Programs, rules.Programs));
        return new ImportSummary(Suspensions.Format(_session.Id), tenant, rules.Summary);
    }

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
                AddVersion(record.Version, rules.OriginOf(record.Version.Template));
                break;
            case ArchiveRecord.KindOneofCase.Program:
                AddProgram(record.Program, rules.OriginOf(record.Program.Template));
                break;
            case ArchiveRecord.KindOneofCase.Entry:
                PackedEntry entry = Pack(record.Entry, compress: false);
                _batch.AddEntry(_program!, entry);
                _historyBytes += entry.Data.Length;
                break;
            case ArchiveRecord.KindOneofCase.Snapshot:
                PackedEntry snapshot = Pack(record.Snapshot, compress: true);
                _batch.AddSnapshot(_program!, snapshot, _historyBytes);
                _historyBytes += snapshot.Data.Length;
                break;
            case ArchiveRecord.KindOneofCase.Output:
                AddOutput(record.Output);
                break;
            case ArchiveRecord.KindOneofCase.Result:
                AddResult(record.Result);
                break;
            case ArchiveRecord.KindOneofCase.Watch:
                AddWatch(record.Watch);
                break;
        }
    }

    private void AddVersion(ArchivedVersion version, ProgramOrigin origin) =>
        _batch.AddVersion(
            new DeploymentRecord(
                tenant,
                origin.Deployment,
                origin.Version,
                origin.Template,
                origin.Image,
                ArchiveFormat.ToTime(version.DeployedAt)
            )
            {
                Canary = version.CanaryPercent > 0 ? new Canary(version.CanaryPercent, version.StableVersion) : null,
            }
        );

    private void AddProgram(ArchivedProgram program, ProgramOrigin origin)
    {
        var record = new ProgramRecord(
            _nextInstance++,
            new ProgramId(tenant, program.Name),
            origin with
            {
                CreatedAt = ArchiveFormat.ToTime(program.CreatedAt),
            },
            Epoch: Suspensions.NewId(),
            program.ToState() with
            {
                MemoryBytes = Math.Min(program.MemoryBytes, programLimits.HeapBytes),
            },
            PreferredNode: null
        )
        {
            ImportedSender = program.Sender,
        };
        _program = new StagedProgram(record, program.LastSequence, program.OutputEnd);
        _historyBytes = 0;
        _batch.AddProgram(_program, program.CalculateSize());
    }

    /// <summary>
    /// A history is replayed with the limits and the code that it names. The limits must not exceed the tenant's, and
    /// the code must stay in the store.
    /// </summary>
    private void AddIdentity(Identity identity, ArchiveRules rules)
    {
        RecordedLimits recorded = identity.Limits;
        CheckLimit(recorded.HeapBytes, programLimits.HeapBytes, "the tenant's max-program-memory-bytes");
        CheckLimit(recorded.CallFuel, programLimits.CallFuel, "the tenant's max-fuel-per-call");
        CheckLimit(recorded.StackSlots, programLimits.StackSlots, "iridium.vm.max-stack-slots");
        CheckLimit(recorded.PayloadBytes, programLimits.PayloadBytes, "iridium.limits.max-payload-bytes");
        CheckLimit(recorded.MaxTasks, programLimits.MaxTasks, "iridium.limits.max-tasks");
        CheckLimit(recorded.MaxTimers, programLimits.MaxTimers, "iridium.limits.max-timers");
        CheckLimit(recorded.MaxHostCalls, programLimits.MaxHostCalls, "iridium.limits.max-host-calls-in-flight");
        bool isUnboundedScript = _program!.Record.Origin.Kind == ProgramKind.Script && !recorded.BoundsScripts;
        if (isUnboundedScript && programLimits.BoundsScripts)
            throw new QuotaExceededException(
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
                $"The history of '{_program!.Record.Id}' ran with a limit of {recorded:N0}, and {setting} is "
                    + $"{allowed:N0} here. Nothing was imported. Raise the limit, and import again."
            );
    }

    private PackedEntry Pack(ArchivedEvent archived, bool compress)
    {
        var stored = new StoredEntry(archived.Sequence, ArchiveFormat.ToTime(archived.At), archived.Data.Memory);
        return PackedEntry.Pack(_program!.Record.Instance, stored, compress) with
        {
            PinnedAfter = archived.HasPinnedAfter ? archived.PinnedAfter : null,
        };
    }

    private void AddOutput(ArchivedOutput output)
    {
        string text = ColumnCodec.DecodeText(output.Text.ToArrayWithoutCopy());
        var chunk = new OutputChunk(output.Offset, ArchiveFormat.ToTime(output.At), text, output.IsError);
        _batch.AddOutput(_program!, OutputRow.Of(_program!.Record.Instance, chunk));
    }

    private void AddResult(ArchivedResult result) =>
        _batch.AddResult(
            _program!,
            ResultRow.Of(
                _program!.Record.Instance,
                result.Key.ToArrayWithoutCopy(),
                ArchiveFormat.ToTime(result.ExpiresAt),
                result.Data.Memory
            )
        );

    private void AddWatch(ArchivedWatch watch) =>
        _batch.AddWatch(
            new WatchRecord(
                WatchRecord.KeyOf(tenant, watch.Key),
                ProgramId.Parse(tenant, watch.Watched),
                _program!.Record.Id.Name,
                watch.Function,
                watch.Arguments.ToArrayWithoutCopy()
            ),
            watch.IsDue
        );
}
