using Google.Protobuf;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Archives;

/// <summary>What is remembered of a template in an archive.</summary>
/// <param name="Settings">The hash of everything in it but its image.</param>
internal sealed record KnownTemplate(
    ProgramOrigin Origin,
    BlobHash Settings,
    string? Handlers,
    int RecipeVersion,
    bool IsStartedModule
);

/// <summary>
/// Decides whether the records of an archive are consistent, one at a time. Everything that a record refers to must
/// precede it in the same archive, so an archive cannot reach what a store already holds.
/// </summary>
internal sealed class ArchiveRules
{
    /// <summary>Images and templates are the only records that are remembered, so this bounds the memory.</summary>
    private const int MaxCodeRecords = 500_000;

    private static readonly MessageParser<Template> TemplateParser = Template.Parser.WithDiscardUnknownFields(true);

    private readonly HashSet<string> _images = [];
    private readonly Dictionary<string, KnownTemplate> _templates = [];
    private readonly Dictionary<(string Deployment, int Version), string> _versions = [];
    private readonly HashSet<string> _deployments = [];
    private ArchiveHeader? _header;
    private ProgramRules? _program;
    private bool _hasDeletions;
    private long _records;
    private int _drafts;

    public long Programs { get; private set; }

    /// <summary>The identity in the latest record, if that is a snapshot or a first entry; otherwise null.</summary>
    public Identity? Identity { get; private set; }

    /// <summary>Describes the archive as far as it has been checked.</summary>
    public ArchiveSummary Summary =>
        new()
        {
            Tenant = _header!.Tenant,
            ExportedAt = ArchiveFormat.ToTime(_header.ExportedAt),
            Program = _header.Program.Length > 0 ? _header.Program : null,
            IsMove = _header.IsMove,
            Deployments = _deployments.Count,
            Programs = Programs,
        };

    public static void Require(bool condition, string problem)
    {
        if (!condition)
            throw new InvalidDataException(problem);
    }

    public static void RequireTime(long time) =>
        Require(time >= 0 && time <= ArchiveFormat.MaxTime, "a time is out of range");

    /// <param name="validate">A check such as those of <see cref="Names"/>.</param>
    public static void RequireName(string what, Action validate)
    {
        try
        {
            validate();
        }
        catch (Exception invalid) when (invalid is ArgumentException or System.Text.Json.JsonException)
        {
            throw new InvalidDataException(
                $"{what} is invalid. {invalid.Message.Split(" (Parameter '")[0].TrimEnd('.')}"
            );
        }
    }

    /// <summary>Returns the hash of a version's template, or null if the archive lacks that version.</summary>
    public string? FindTemplate(string deployment, int version) => _versions.GetValueOrDefault((deployment, version));

    public KnownTemplate TemplateOf(string template) =>
        _templates.GetValueOrDefault(template) ?? throw new InvalidDataException("a template is missing");

    /// <exception cref="InvalidDataException">The record breaks a rule. The message is a clause.</exception>
    public void Check(ArchiveRecord record)
    {
        bool isHeader = record.KindCase == ArchiveRecord.KindOneofCase.Header;
        Require(isHeader ? _header is null : _header is not null, "it must have one header, at its start");
        Identity = null;
        _records++;
        switch (record.KindCase)
        {
            case ArchiveRecord.KindOneofCase.Header:
                CheckHeader(record.Header);
                break;
            case ArchiveRecord.KindOneofCase.Image:
                Require(_images.Add(BlobHash.Of(record.Image.Span).Hex), "an image is repeated");
                break;
            case ArchiveRecord.KindOneofCase.Template:
                CheckTemplate(record.Template);
                break;
            case ArchiveRecord.KindOneofCase.Version:
                CheckVersion(record.Version);
                break;
            case ArchiveRecord.KindOneofCase.Draft:
                Require(record.Draft.Length <= DraftTable.MaxBytes, "a draft is too large");
                Require(++_drafts <= DraftTable.MaxDrafts, "it has too many drafts");
                RequireName("a draft", () => DraftTable.Decode(record.Draft.Span));
                break;
            case ArchiveRecord.KindOneofCase.Program:
                CheckProgram(record.Program);
                break;
            case ArchiveRecord.KindOneofCase.Deletions:
                Require(
                    !_hasDeletions && record.Deletions.Items.Count <= DeletionLog.MaxExported,
                    "it has too many deletions"
                );
                Require(record.Deletions.Items.All(one => one.Number > 0), "a deletion has no number");
                _hasDeletions = true;
                break;
            case ArchiveRecord.KindOneofCase.Delivery:
                CheckDelivery(record.Delivery);
                break;
            case ArchiveRecord.KindOneofCase.EventId:
                RequireTime(record.EventId.PublishedAt);
                Require(IsSource(record.EventId.Webhook), "an event is invalid");
                break;
            case ArchiveRecord.KindOneofCase.LoggedEvent:
                CheckEvent(record.LoggedEvent.Event, record.LoggedEvent.PublishedAt);
                break;
            case ArchiveRecord.KindOneofCase.Run:
                record.Run.Check();
                break;
            case ArchiveRecord.KindOneofCase.Settings:
                Require(_header!.IsMove && _records == 2, "settings must follow the header of a move");
                record.Settings.Check();
                break;
            case ArchiveRecord.KindOneofCase.End:
                _program?.CheckEnd();
                Require(record.End.Programs == Programs, "its number of programs is wrong");
                break;
            case ArchiveRecord.KindOneofCase.None:
                throw new InvalidDataException("a record is of an unknown kind");
            default:
                Require(_program is not null, "a record belongs to no program");
                Identity = _program!.Check(record);
                break;
        }
        Require(_images.Count + _templates.Count <= MaxCodeRecords, "it has too many versions for one archive");
    }

    private static bool IsKey(string key) => key.Length == 32 && key.All(char.IsAsciiHexDigitLower);

    private static bool IsSource(string source) => source.Length <= 4 * Names.MaxBytes && !source.Contains('\0');

    private static void CheckEvent(ByteString whole, long publishedAt)
    {
        StoredEvent stored = StoredEvent.Parser.ParseFrom(whole);
        RequireTime(publishedAt);
        RequireName("an event", () =>
        {
            Names.ValidateNonEmpty(stored.Id, "", "id");
            Names.ValidateKey(stored.Subject, "", "subject");
            if (stored.Deployment.Length > 0)
                Names.ValidateDeployment(stored.Deployment, "");
        });
        bool isValid = EventNames.IsType(stored.Type) && IsSource(stored.Source);
        Require(isValid && stored.Time is >= StoredEvent.MinTime and <= StoredEvent.MaxTime, "an event is invalid");
    }

    private void CheckDelivery(ArchivedDelivery delivery)
    {
        CheckEvent(delivery.Event, delivery.PublishedAt);
        ProgramId target = null!;
        RequireName("an event", () =>
        {
            target = ProgramId.Parse(_header!.Tenant, delivery.Target);
            Names.ValidateNonEmpty(delivery.Function, "", "function's name");
        });
        Require(IsKey(delivery.Key), "an event is invalid");
        bool hasDeployment = target.Name == delivery.Target && _deployments.Contains(target.Deployment);
        Require(hasDeployment, $"an event for '{target}' has no deployment");
    }

    private void CheckHeader(ArchiveHeader header)
    {
        if (header.Format is 1 or 2)
            throw new InvalidArchiveException(
                "The archive was exported by a pre-release version of Iridium (1.0.0-rc.3 or earlier), which alone can "
                    + "read it. Nothing was changed. Deploy its sources again instead."
            );
        if (header.Format != ArchiveFormat.Version)
            throw new InvalidArchiveException(
                $"The archive has format {header.Format}, and this release of Iridium reads format "
                    + $"{ArchiveFormat.Version}. Use the release that exported it, or a later one."
            );
        RequireName("the tenant's name", () => Names.ValidateTenant(header.Tenant, ""));
        if (header.Program.Length > 0)
            RequireName("the program's name", () => ProgramId.Parse(header.Tenant, header.Program));
        RequireTime(header.ExportedAt);
        Require(header.LinkEpoch is >= 0 and < 1L << 60, "its latest revocation of links is out of range");
        _header = header;
    }

    private void CheckTemplate(ByteString bytes)
    {
        Require(bytes.Length <= TemplateRules.MaxBytes, "a template is too large");
        Template template = TemplateParser.ParseFrom(bytes);
        if (TemplateRules.FindViolation(template) is { } violation)
            throw new InvalidDataException(violation);
        Require(_images.Contains(template.Image), "the image of a template is missing, or has another hash");
        Require(Enum.IsDefined((ProgramKind)template.Kind), "a template is of an unknown kind");
        bool hasDeployment = template.Deployment.Length > 0;
        if (hasDeployment)
            RequireName("a deployment's name", () => Names.ValidateDeployment(template.Deployment, ""));
        Require(
            hasDeployment ? template.Version is > 0 and < int.MaxValue / 2 : template.Version == 0,
            "a version's number is out of range"
        );
        var hash = BlobHash.Of(bytes.Span);
        var origin = new ProgramOrigin(
            template.Deployment,
            template.Version,
            hash,
            new BlobHash(template.Image),
            (ProgramKind)template.Kind,
            CreatedAt: default
        );
        var settings = new Template(template) { Image = "" };
        settings.OldHostFunctions.Clear();
        var known = new KnownTemplate(
            origin,
            BlobHash.Of(settings.ToByteArray()),
            template.StoredHandlers is { } handlers ? Handler.Format(Handler.Parse(handlers)) : null,
            Math.Max(0, template.RecipeVersion),
            IsStartedModule: template.Module.Length > 0
        );
        Require(_templates.TryAdd(hash.Hex, known), "a template is repeated");
        Require(!known.IsStartedModule || origin.Kind == ProgramKind.Service, "a started module is not a service");
    }

    private void CheckVersion(ArchivedVersion version)
    {
        (ProgramOrigin origin, _, _, _, bool isStartedModule) = TemplateOf(version.Template);
        Require(origin.Deployment.Length > 0, "a version has no deployment");
        Require(!isStartedModule, "a version is a started module");
        RequireTime(version.DeployedAt);
        Require(
            _versions.TryAdd((origin.Deployment, origin.Version), version.Template),
            $"version {origin.Version} of '{origin.Deployment}' is repeated"
        );
        _deployments.Add(origin.Deployment);
    }

    private void CheckProgram(ArchivedProgram program)
    {
        _program?.CheckEnd();
        ProgramId id = null!;
        RequireName("a program's name", () => id = ProgramId.Parse(_header!.Tenant, program.Name));
        Require(id.Name == program.Name, "a program's name ends with a slash");
        (ProgramOrigin origin, BlobHash settings, _, _, bool isStartedModule) = TemplateOf(program.Template);
        Require(id.Key.Length == 0 || id.Deployment == origin.Deployment, $"'{id}' has the code of another deployment");
        Require(id.Key.Length == 0 || !isStartedModule, $"'{id}' is an instance with the code of a started module");
        // A program that a script has started outlives the script's deployment.
        bool needsVersion = origin.Deployment.Length > 0 && !isStartedModule;
        Require(!needsVersion || IsOfVersion(origin, settings), $"the version of '{id}' is missing");
        _program = new ProgramRules(program, origin, this);
        _program.CheckStart();
        Programs++;
    }

    /// <summary>
    /// Returns whether a template is that of a version in the archive. Its image can differ, because a program that was
    /// upgraded while a task waited has an image of its own, with that task's old code.
    /// </summary>
    private bool IsOfVersion(ProgramOrigin origin, BlobHash settings) =>
        _versions.TryGetValue((origin.Deployment, origin.Version), out string? version)
        && _templates[version].Settings == settings;
}
