using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Events;
using Iridium.Runtime.Debugger;

namespace Iridium.Actors.Features.Archives;

/// <summary>Opens the history of one program in an archive, for the debugger.</summary>
/// <remarks>
/// The archive is read twice, first for the history and then for the code that it names, so that only this program's
/// data is kept in memory. The history is replayed in this process. It calls no host function and no other program.
/// </remarks>
/// <param name="archive">It must be seekable.</param>
internal sealed class ArchivedHistory(Stream archive)
{
    /// <summary>Keeps an error message short when it suggests programs from a large archive.</summary>
    private const int SuggestedNames = 5;

    private readonly List<StoredEntry> _snapshots = [];
    private readonly List<StoredEntry> _entries = [];
    private readonly HashSet<string> _templates = [];
    private readonly HashSet<string> _images = [];
    private ArchivedProgram? _program;

    /// <param name="name">Null for the archive's only program.</param>
    /// <exception cref="InvalidArchiveException">The archive is truncated, corrupt or inconsistent.</exception>
    /// <exception cref="ProgramNotFoundException">The archive has no such program.</exception>
    /// <exception cref="ProgramRejectedException">The history cannot be replayed.</exception>
    public async Task<HistoryHandle> OpenAsync(string? name = null)
    {
        long start = archive.Position;
        ProgramId id = await ReadHistoryAsync(name).ConfigureAwait(false);
        archive.Position = start;
        try
        {
            Dictionary<string, StoredVersion> versions = await ReadCodeAsync().ConfigureAwait(false);
            StoredVersion current = versions[_program!.Template];
            versions.Remove(_program.Template);
            var stored = new StoredHistory(_snapshots, _entries);
            var history = new RecordedHistory(id, [current, .. versions.Values], stored, RuntimeOptions.Default);
            return HistorySessions.OpenHere(history, _program.Fuel);
        }
        catch (Exception unreadable)
            when (unreadable is InvalidDataException or InvalidProtocolBufferException or ReplayDivergenceException)
        {
            throw new ProgramRejectedException($"The history of '{id}' cannot be replayed. {unreadable.Message}");
        }
    }

    private async Task<ProgramId> ReadHistoryAsync(string? name)
    {
        var reader = new ArchiveReader(archive);
        ArchiveHeader header = await reader.ReadHeaderAsync(default).ConfigureAwait(false);
        name ??= header.Program.Length > 0 ? header.Program : null;
        List<string> names = [];
        bool isWanted = false;
        while (await reader.ReadAsync(default).ConfigureAwait(false) is { } record)
        {
            if (record.Program is { } program)
            {
                if (names.Count < SuggestedNames)
                    names.Add(program.Name);
                isWanted = _program is null && (name is null || name == program.Name);
            }
            if (isWanted)
                Keep(record, reader.Rules);
            if (_program is null && record.Run is { PackedInstance.IsEmpty: false } run && run.Program == name)
                Unpack(run, ProgramId.Parse(header.Tenant, run.Program), reader.Rules);
        }
        long count = reader.Rules.Programs;
        if (_program is not null && (name is not null || count == 1))
            return new ProgramId(header.Tenant, _program.Name);
        string contents =
            count == 0 ? "It has no programs." : $"Name one of its {count:N0}, such as {string.Join(", ", names)}.";
        throw new ProgramNotFoundException(
            name is null
                ? $"The archive does not have exactly one program. {contents}"
                : $"The archive has no program '{name}'. {contents}"
        );
    }

    private void Unpack(ArchivedRun run, ProgramId id, ArchiveRules rules)
    {
        PackedInstance packed = run.ReadPacked()!;
        if (
            rules.FindTemplate(id.Deployment, run.PackedVersion) is not { } template
            || !packed.HasRunOn(new BlobHash(template))
        )
            return;
        var program = new ArchivedProgram
        {
            Name = id.Name,
            Template = template,
            Fuel = packed.Fuel,
        };
        Keep(new ArchiveRecord { Program = program }, rules);
        _entries.AddRange(packed.History.Entries);
    }

    private void Keep(ArchiveRecord record, ArchiveRules rules)
    {
        _program ??= record.Program;
        if (record.Entry is { } entry)
            _entries.Add(ItemOf(entry));
        if (record.Snapshot is { } snapshot)
            _snapshots.Add(ItemOf(snapshot));
        if ((record.Program?.Template ?? rules.Identity?.Template) is not { } template)
            return;
        _templates.Add(template);
        _images.Add(rules.TemplateOf(template).Origin.Image.Hex);
    }

    private async Task<Dictionary<string, StoredVersion>> ReadCodeAsync()
    {
        var reader = new ArchiveReader(archive);
        await reader.ReadHeaderAsync(default).ConfigureAwait(false);
        Dictionary<string, Blob> images = [];
        Dictionary<string, StoredVersion> versions = [];
        while (versions.Count < _templates.Count)
        {
            ArchiveRecord record = await reader.ReadAsync(default).ConfigureAwait(false)
                ?? throw new InvalidDataException("The archive changed while it was being read.");
            if (record.HasImage && BlobHash.Of(record.Image.Span).Hex is var image && _images.Contains(image))
                images[image] = new Blob(image, record.Image.Memory);
            if (record.HasTemplate && BlobHash.Of(record.Template.Span).Hex is var hash && _templates.Contains(hash))
            {
                Template template = Template.Parser.ParseFrom(record.Template);
                template.Hash = hash;
                versions[hash] = new StoredVersion(template, images[template.Image]);
            }
        }
        return versions;
    }

    public static StoredEntry ItemOf(ArchivedEvent archived) =>
        new(archived.Sequence, ArchiveFormat.ToTime(archived.At), archived.Data.Memory);
}
