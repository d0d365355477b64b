using Google.Protobuf;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Protocol;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Recipes;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Deployments;
using Iridium.Vm.Image;

namespace Iridium.Actors.Features.Deployments;

/// <summary>A version that has been compiled and checked, but not stored.</summary>
/// <param name="Current">The latest version as it was read; null if the deployment is new.</param>
/// <param name="Previous">The code of that version.</param>
internal sealed record Candidate(StoredVersion Code, DeploymentRecord? Current, StoredVersion? Previous)
{
    public Template Template => Code.Template;

    /// <summary>Whether the node can serve its host calls and events, but not those of the latest version.</summary>
    public bool IsRepair { get; init; }

    /// <remarks>After going back to an older release, the same source replaces a version that it cannot run.</remarks>
    public bool IsUnchanged =>
        Template.RolledBackTo == 0
        && !IsRepair
        && Previous?.Template is { OldestLevel: <= Compatibility.Level } previous
        && previous.IsEquivalentTo(Template);

    public Blob Image => Code.Image!;

    /// <summary>Whether it or the latest version gets events.</summary>
    public bool HasHandlers =>
        Template.ProgramKind == ProgramKind.Service
        && (Template.ParsedHandlers.Length > 0 || Previous?.Template.ParsedHandlers.Length > 0);
}

/// <summary>
/// One change of a deployment: it checks a version, runs its plan, stores it, and announces it to all nodes.
/// </summary>
internal sealed class Deployer(
    string tenant,
    string name,
    DeployOptions options,
    ClientContext context,
    NodeServices node,
    ProgramStore store,
    CancellationToken cancellationToken
)
{
    private const string Advice = "Choose another name, or delete it first.";

    /// <summary>Bounds the work that a plan can request for each instance that it tries.</summary>
    private const int MaxReplayCalls = 10_000;

    /// <summary>
    /// How many active instances a deploy waits for, if they have yet to run a migration that it drops.
    /// </summary>
    private const int MaxAwaitedInstances = 200;

    private UrlRecipe UrlRecipe => new(new IridiumClient(tenant, context));

    private string TakenByProgram => $"The name '{name}' is taken by a program that another one started. {Advice}";

    /// <exception cref="ProgramNotFoundException">There is no such deployment.</exception>
    public async Task<DeploymentRecord> ReadAsync() =>
        await FindAsync().ConfigureAwait(false)
        ?? throw new ProgramNotFoundException($"There is no deployment '{name}'.");

    /// <param name="script">
    /// The options of a durable script; null for a service, or to keep the deployment's options.
    /// </param>
    public async Task<Candidate> PrepareAsync(
        ProgramImage image,
        Template? script = null,
        IEnumerable<SourceError>? warnings = null
    )
    {
        DeploymentRecord? current = await FindAsync().ConfigureAwait(false);
        IEnumerable<StoredWarning> kept = StoredWarning.Of(warnings ?? [], image.File);
        return await PrepareAsync(image, script, current, kept, rolledBackTo: 0).ConfigureAwait(false);
    }

    public async Task<Candidate> CompileAsync(ProgramSource source)
    {
        var client = new IridiumClient(tenant, context);
        var compiled = await client.CompileAsync(name, source, options, cancellationToken).ConfigureAwait(false);
        return await PrepareAsync(compiled.GetImage(), warnings: compiled.Warnings).ConfigureAwait(false);
    }

    public async Task<Candidate> PrepareRollbackAsync()
    {
        DeploymentRecord current = await ReadAsync().ConfigureAwait(false);
        DeploymentRecord? earlier = await store
            .Deployments.FindAsync(tenant, name, current.Version - 1)
            .ConfigureAwait(false);
        if (earlier is null)
            throw new DeploymentRejectedException(
                $"'{name}' has only one version, so there is nothing to roll back to."
            );
        return await PrepareStoredAsync(earlier, current, rolledBackTo: earlier.Version).ConfigureAwait(false);
    }

    /// <summary>Prepares the code of the latest version again, for other settings.</summary>
    public async Task<Candidate> PrepareSettingsAsync()
    {
        DeploymentRecord latest = await ReadAsync().ConfigureAwait(false);
        return await PrepareStoredAsync(latest, latest, rolledBackTo: 0).ConfigureAwait(false);
    }

    public async Task<DeploymentPlan> PlanAsync(Candidate candidate)
    {
        var planner = new Planner(tenant, context, node, store, candidate, options, cancellationToken)
        {
            AddBaseAsync = AddBaseAsync,
        };
        if (candidate.IsUnchanged)
            return await planner.AddBacktestAsync(EmptyPlan(candidate)).ConfigureAwait(false);
        await CheckMigrationsAsync(candidate).ConfigureAwait(false);
        DeploymentPlan plan = await planner.RunAsync().ConfigureAwait(false);
        return await AddUndefinedNamesAsync(plan, candidate).ConfigureAwait(false);
    }

    public async Task<Deployment> DeployAsync(Candidate candidate)
    {
        // An unchanged deploy writes nothing, but must not report a version that is being deleted either.
        await store
            .Database.ReadAsync(tenant, read => DeletionJobs.RequireNoneAsync(read, tenant, name))
            .ConfigureAwait(false);
        if (candidate.IsUnchanged)
            return await ConfirmAsync(candidate.Current!).ConfigureAwait(false);
        bool isEnabled = candidate.Template is { Version: 1, ProgramKind: ProgramKind.Service };
        if (isEnabled)
            await node.Publisher.AdmitEnablingAsync(store, tenant, name).ConfigureAwait(false);
        DeploymentPlan? plan = null;
        if (options.SkipPlan)
            await CheckMigrationsAsync(candidate).ConfigureAwait(false);
        else
            plan = await PlanAsync(candidate).ConfigureAwait(false);

        // Undefined names are found without trying anything, so they count even if the plan is skipped.
        PlanGate.Check(
            plan ?? await AddUndefinedNamesAsync(EmptyPlan(candidate), candidate).ConfigureAwait(false),
            options
        );
        (Template template, Blob? image) = await AddBaseAsync(candidate.Code).ConfigureAwait(false);
        var owner = new BlobOwner(tenant, name) { RequiresTenant = candidate.Current is not null };
        var record = new DeploymentRecord(
            tenant,
            name,
            template.Version,
            await node.Catalog.PutAsync(owner, template, image!.Bytes).ConfigureAwait(false),
            new BlobHash(template.Image),
            node.Clock.Now
        )
        {
            Handlers = template.StoredHandlers is { } handlers ? Handler.Format(Handler.Parse(handlers)) : null,
            RecipeVersion = template.RecipeVersion,
            CatchUpSince = options.CatchUpSince,
            DraftRevision = options.DraftRevision,
        };
        cancellationToken.ThrowIfCancellationRequested();
        string rollback = template.RolledBackTo > 0 ? $", a rollback to version {template.RolledBackTo}" : "";
        string action = $"deploy version {record.Version} of {name}{rollback}{DescribeSettings(candidate)}";
        Task<bool> adding = store.Deployments.AddAsync(record, isEnabled ? store.Health : null);
        bool isAdded = await context
            .Audit.RecordAsync(tenant, action, adding, added => added ? "deployed" : "another deploy came first")
            .ConfigureAwait(false);
        if (!isAdded)
            return await OnOvertakenAsync(record, template).ConfigureAwait(false);
        // If the sweep routed the event, a script that is deployed next would sometimes get it.
        if (isEnabled)
            await store.Events.Fanout.FinishAsync(tenant, record.DeployedAt).ConfigureAwait(false);
        return await ConfirmAsync(record).ConfigureAwait(false) with
        {
            IsNew = true,
            Plan = record.Version > 1 || plan?.Backtest?.TotalSubjects > 0 ? plan : null,
        };
    }

    /// <summary>Waits until every node that may run programs has offered them the latest version.</summary>
    public async Task AnnounceAsync()
    {
        if (await context.AnnounceAsync(tenant, new RefreshDeployment(name), cancellationToken).ConfigureAwait(false))
            return;
        throw new NodeUnavailableException(
            $"This node stopped before all members had acknowledged the version of '{name}'. It is deployed."
        );
    }

    public static string? FindMistake(DeployOptions options) =>
        options switch
        {
            { Note: { } note } when !TemplateRules.AllowsNote(note) =>
                $"A note must be one line of at most {DeployOptions.MaxNoteLength} characters.",
            { ExpireAfter: { Ticks: < 0 } or { TotalDays: > 36_500 } } =>
                "The time after which instances expire must be from 0 to 36,500 days.",
            { PlanInstances: < 1 } => "A plan must try at least one instance.",
            { ReplayCalls: < 0 or > MaxReplayCalls } =>
                $"A plan replays from 0 to {MaxReplayCalls:N0} calls of each instance.",
            _ => null,
        };

    /// <summary>Names the changed settings for the audit log, without their values, which can be personal.</summary>
    private static string DescribeSettings(Candidate candidate)
    {
        string[] changed =
        [
            .. from setting in candidate.Template.Settings
            let before = candidate.Previous?.Template.Settings.FirstOrDefault(one => one.Name == setting.Name)
            where setting.Chosen != (before?.Chosen ?? "")
            select setting.Name,
        ];
        return changed is [] ? "" : $", setting {string.Join(", ", changed)}";
    }

    private static void Sign(Template template, DeployOptions options)
    {
        string author = options.Author ?? "";
        template.Author = author[..Math.Min(author.Length, TemplateRules.MaxAuthorLength)];
        template.Note = options.Note ?? "";
    }

    /// <summary>
    /// Announces a stored version, and reads it back, because only the store knows the state and the next occurrence.
    /// </summary>
    /// <remarks>A deploy that changes nothing announces it too: an earlier one may have failed before it did.</remarks>
    private async Task<Deployment> ConfirmAsync(DeploymentRecord written)
    {
        // The version is stored, so its key must follow even if the caller gives up during the announcement.
        if (name == UrlRecipe.Name)
            await UrlRecipe.BindKeyAsync().ConfigureAwait(false);
        // A call finds a first version by its name, but an ask knows only the versions that were announced.
        bool hasHooks = Handler.Parse(written.Handlers ?? "").Any(handler => handler.IsHook);
        if (written.Version > 1 || hasHooks)
            await AnnounceAsync().ConfigureAwait(false);
        if (hasHooks)
            await node.Hooks.PrepareAsync(tenant).WaitAsync(cancellationToken).ConfigureAwait(false);
        DeploymentRecord? stored = await store
            .Deployments.FindAsync(tenant, name, written.Version)
            .ConfigureAwait(false);
        return await node.Catalog.DescribeAsync(stored ?? written).ConfigureAwait(false);
    }

    private Task<DeploymentRecord?> FindAsync() =>
        store.Deployments.FindAsync(tenant, name).WaitAsync(cancellationToken);

    private DeploymentPlan EmptyPlan(Candidate candidate) =>
        new()
        {
            Deployment = name,
            FromVersion = candidate.Template.Version - 1,
            ToVersion = candidate.Template.Version - (candidate.IsUnchanged ? 1 : 0),
            Warnings = StoredWarning.In(candidate.Template),
        };

    /// <inheritdoc cref="DeploymentPlan.UndefinedNames"/>
    /// <remarks>
    /// The first version of a one-shot program is run unchecked, and fails when it reaches such a name.
    /// </remarks>
    private async Task<DeploymentPlan> AddUndefinedNamesAsync(DeploymentPlan plan, Candidate candidate)
    {
        if (candidate.Previous is null && candidate.Template.ProgramKind != ProgramKind.Service)
            return plan;
        TenantTools tools = await node.ToolsOfAsync(tenant, name).ConfigureAwait(false);
        var request = new FindUndefinedNames(candidate.Image, candidate.Previous?.Image);
        NamesFound found = await tools.AskAsync<NamesFound>(request, cancellationToken).ConfigureAwait(false);
        IEnumerable<string> names = found.Errors.Select(error =>
            $"{error.File}:{error.Line}  {error.Kind}: {error.Message}" + (error.Hint is null ? "" : $"; {error.Hint}")
        );
        return plan with { UndefinedNames = [.. names] };
    }

    /// <summary>
    /// Has a worker compute a service's <see cref="VersionBase"/>, and makes that part of the image. It is then stored,
    /// billed, verified, exported and deleted as code is, and whatever has a snapshot also has its base.
    /// </summary>
    private async Task<StoredVersion> AddBaseAsync(StoredVersion code)
    {
        if (code.Template.ProgramKind != ProgramKind.Service)
            return code;
        var id = new ProgramId(tenant, name);
        var copies = new TenantCopies(tenant, name, context, cancellationToken);
        var answer = await copies
            .AskAsync<BaseComputed>(limits => new ComputeBase(id, code, limits))
            .ConfigureAwait(false);
        if (answer.Base.Length is 0 or > ImageFormat.MaxBaseBytes)
            return code;
        Blob image = node.Catalog.Intern(tenant, Blob.Of(ImageFormat.WithBase(code.Image!.Bytes, answer.Base)));
        return new StoredVersion(new Template(code.Template) { Image = image.Hash }, image);
    }

    private async Task<ImageSummary> ExamineAsync(Blob image)
    {
        TenantTools tools = await node.ToolsOfAsync(tenant, name).ConfigureAwait(false);
        return (await tools.AskAsync<Examined>(new Examine(image), cancellationToken).ConfigureAwait(false)).Summary;
    }

    private async Task<Candidate> PrepareStoredAsync(
        DeploymentRecord stored,
        DeploymentRecord current,
        int rolledBackTo
    )
    {
        Template template = await node.Catalog.GetTemplateAsync(tenant, stored.Template.Hex).ConfigureAwait(false);
        byte[] code = await store.Blobs.GetAsync(tenant, stored.Image).ConfigureAwait(false);
        var image = new ProgramImage(template.File, code);
        return await PrepareAsync(image, template, current, template.Warnings, rolledBackTo).ConfigureAwait(false);
    }

    /// <param name="model">A template whose options the version takes; null for those of the current version.</param>
    private async Task<Candidate> PrepareAsync(
        ProgramImage image,
        Template? model,
        DeploymentRecord? current,
        IEnumerable<StoredWarning> warnings,
        int rolledBackTo
    )
    {
        options.Grants?.Validate(nameof(options));
        if (FindMistake(options) is { } mistake)
            throw new ArgumentException(mistake, nameof(options));
        if (Names.FindInternalUse(name) is { } reserved)
            throw new DeploymentRejectedException(reserved);
        await CallAdmission
            .CheckAsync(await node.Tenants.GetAsync(tenant).ConfigureAwait(false), StorageNeed.Code)
            .ConfigureAwait(false);
        int version = current?.Version ?? 0;
        if (options.ExpectedVersion is { } expected && expected != version)
            throw Overtaken();
        // A rollback's image has a base, which was computed with other arguments.
        image = image with { Bytes = ImageFormat.WithBase(image.Bytes, []) };
        Blob blob = node.Catalog.Intern(tenant, image.Bytes);
        ImageSummary summary = await ExamineAsync(blob).ConfigureAwait(false);
        StoredVersion? previous = current is null
            ? null
            : await LoadPreviousAsync(current, image, summary, warnings).ConfigureAwait(false);
        model ??= previous?.Template ?? new Template { Kind = (int)ProgramKind.Service };
        Template? chooser = rolledBackTo > 0 ? model : previous?.Template;
        TenantTools tools = await node.ToolsOfAsync(tenant, name).ConfigureAwait(false);
        // A rollback keeps the current grants, so that it never brings back one that was taken away.
        string grants = options.Grants?.ToStored() ?? previous?.Template.Grants ?? "";
        Func<Uri, string?> adviseOn = await new IridiumClient(tenant, context)
            .GetUrlCheckAsync(Grants.FromStored(grants), cancellationToken)
            .ConfigureAwait(false);
        summary = await new SettingChooser(name, options.Settings, adviseOn, tools, cancellationToken)
            .ApplyAsync(blob, summary, kept: chooser?.ParsedSettings ?? [])
            .ConfigureAwait(false);
        UrlRecipe.Check(node.Tenants[tenant], name, DeploymentSettings.Of(summary.Settings));
        var template = Template.For(summary, blob.Hash, image.File, model.ProgramKind);
        template.Restart = model.Restart;
        template.IsInputClosed = model.IsInputClosed;
        template.Deployment = name;
        template.Version = version + 1;
        template.Prunes = options.Prune;
        template.RolledBackTo = rolledBackTo;
        template.Arguments.AddRange(
            options.Arguments is { } arguments ? context.CheckStrings(arguments, nameof(options)) : model.Arguments
        );
        template.Environment.AddRange(model.Environment);
        template.Warnings.AddRange(warnings);
        RecipeRules.SetOrigin(template, options.RecipeVersion, model, previous?.Template);
        Sign(template, options);
        template.Grants = grants;
        template.ExpireAfter = options.ExpireAfter is { } idle
            ? (long)Math.Ceiling(idle.TotalMilliseconds)
            : previous?.Template.ExpireAfter ?? 0;
        if (TemplateRules.FindViolation(template) is { } violation)
            throw new DeploymentRejectedException($"'{name}' was not deployed: {violation}. Divide it.");

        var candidate = new Candidate(new StoredVersion(template, blob), current, previous);
        // The same source can fit a changed host, for example if it never passed a parameter that is gone.
        if (candidate.IsUnchanged && await HasObstacleAsync(previous!.Template).ConfigureAwait(false))
            candidate = candidate with { IsRepair = !await HasObstacleAsync(template).ConfigureAwait(false) };
        if (candidate.IsUnchanged)
            return candidate;
        string? obstacle = await FindObstacleAsync(candidate, summary).ConfigureAwait(false);
        obstacle ??= rolledBackTo > 0 && !options.AllowFailures ? FindChangedEvent(template) : null;
        obstacle ??= template.HasHooks ? await FindUnsharedAsync(candidate.Code).ConfigureAwait(false) : null;
        obstacle ??= await FindChangeOfMeaningAsync(candidate).ConfigureAwait(false);
        return obstacle is null ? candidate : throw new DeploymentRejectedException(obstacle);
    }

    private async Task<string?> FindUnsharedAsync(StoredVersion code)
    {
        UnsharedFound found = await new TenantCopies(tenant, name, context, cancellationToken)
            .AskAsync<UnsharedFound>(limits => new FindUnshared(new ProgramId(tenant, name), code, limits))
            .ConfigureAwait(false);
        return found.Place is not { } place
            ? null
            : $"'{name}' has a hook, so its top-level code must give every ask the same state. "
                + $"At {Excerpt.Of($"{place}")}, it uses the clock, random numbers, the host or another program, or "
                + "computes for too long, so nothing was deployed. Move that into a function.";
    }

    private async Task<bool> HasObstacleAsync(Template version) =>
        version.DeclaredEvents.Any(one =>
            new ContractComparison(one.Signature, node.Host.ContractOf(one.Name)).Changes.Count > 0
        ) || await node.Hosts.FindObstacleAsync(tenant, version).ConfigureAwait(false) is not null;

    /// <remarks>A backtest cannot find this: it takes each event that does not fit for an outdated one.</remarks>
    private string? FindChangedEvent(Template rollback) =>
        (
            from declared in rollback.DeclaredEvents
            let today = node.Host.ContractOf(declared.Name)
            where today is not null
            from change in new ContractComparison(declared.Signature, today).Changes
            select $"Version {rollback.RolledBackTo} of '{name}' cannot handle today's {declared.Name} because of "
                + $"{change}, so nothing was deployed. Adapt its source and deploy that, or roll back anyway with "
                + "--allow-failures (AllowFailures in the API)."
        ).FirstOrDefault();

    /// <remarks>A rollback is not compiled again, so its code means what it did.</remarks>
    private async Task<string?> FindChangeOfMeaningAsync(Candidate candidate)
    {
        if (candidate.Previous?.Image is not { } previous || candidate.Template.RolledBackTo > 0)
            return null;
        TenantTools tools = await node.ToolsOfAsync(tenant, name).ConfigureAwait(false);
        var request = new CompareMeanings(candidate.Image, previous, IncludesDoubts: !options.AllowFailures);
        var compared = await tools.AskAsync<MeaningsCompared>(request, cancellationToken).ConfigureAwait(false);
        if (compared.Changes.IsEmpty)
            return null;
        return $"The application has changed since version {candidate.Template.Version - 1} of '{name}', and code that "
            + $"you have not changed would now mean something else, so nothing was deployed.\n"
            + string.Join('\n', compared.Changes.Take(MeaningsCompared.Max).Select(line => Excerpt.Of(line, 1000)));
    }

    /// <summary>Returns the code of the latest version, after replacing what is damaged with the new source.</summary>
    /// <remarks>Blobs are stored by their hashes, so only the very bytes that were lost can replace them.</remarks>
    private async Task<StoredVersion> LoadPreviousAsync(
        DeploymentRecord latest,
        ProgramImage image,
        ImageSummary summary,
        IEnumerable<StoredWarning> warnings
    )
    {
        var original = Template.For(summary, Template.HashOf(image.Bytes.Span), image.File, ProgramKind.Service);
        original.Deployment = name;
        original.Version = latest.Version;
        original.Prunes = options.Prune;
        original.Arguments.AddRange(options.Arguments ?? []);
        original.Warnings.AddRange(warnings);
        original.Grants = options.Grants?.ToStored() ?? "";
        Blob? repaired = new(original.Image, image.Bytes);
        bool isDamaged = await IsDamagedAsync(latest.Template).ConfigureAwait(false);
        bool needsRepair = isDamaged || await IsDamagedAsync(latest.Image).ConfigureAwait(false);
        // The same build computes the same base again, within the same limits.
        if (needsRepair && original.Image != latest.Image.Hex)
            (original, repaired) = await AddBaseAsync(new StoredVersion(original, repaired)).ConfigureAwait(false);
        if (await IsDamagedAsync(new BlobHash(original.Image)).ConfigureAwait(false))
            await store.Blobs.PutAsync(repaired!.Bytes, new BlobOwner(tenant, name)).ConfigureAwait(false);
        if (isDamaged && original.Image == latest.Image.Hex)
        {
            if (BlobHash.Of(original.ToByteArray()) != latest.Template)
                Sign(original, options);
            await store.Blobs.PutAsync(original.ToByteArray(), new BlobOwner(tenant, name)).ConfigureAwait(false);
        }
        Template template = await node.Catalog.GetTemplateAsync(tenant, latest.Template.Hex).ConfigureAwait(false);
        try
        {
            return await node.Catalog.GetVersionAsync(tenant, latest.Template.Hex).ConfigureAwait(false);
        }
        catch (StoreDamagedException damage) when (!options.Force)
        {
            throw new DeploymentRejectedException(
                $"Version {latest.Version} of '{name}' is damaged, so its instances cannot be upgraded, and "
                    + $"nothing was "
                    + $"deployed. {damage.Message} If that source is lost, force this deploy: new instances then work."
            );
        }
        catch (StoreDamagedException)
        {
            // The previous image is needed only to check that it is Python, so the new one stands in for it.
            return new StoredVersion(template, node.Catalog.Intern(tenant, image.Bytes));
        }
    }

    private async Task<bool> IsDamagedAsync(BlobHash blob) =>
        await store.Blobs.FindDamageAsync(tenant, blob).ConfigureAwait(false) is not null;

    private async Task<string?> FindObstacleAsync(Candidate candidate, ImageSummary summary)
    {
        if (candidate.Previous is not (var previous, var image))
        {
            ProgramRecord? namesake = await store.FindProgramAsync(new ProgramId(tenant, name)).ConfigureAwait(false);
            return namesake is not null && namesake.Origin.Deployment != name ? TakenByProgram : null;
        }
        bool arePython = summary.IsPython && (await ExamineAsync(image!).ConfigureAwait(false)).IsPython;
        return previous.ProgramKind != candidate.Template.ProgramKind
                ? $"The name '{name}' is taken by a service, which cannot become a one-shot program. {Advice}"
            : !arePython
                ? $"The name '{name}' is taken by a program with other source or options, and only Python can be "
                    + $"upgraded. {Advice}"
            : null;
    }

    /// <summary>
    /// An instance that is behind goes straight to the latest version, so that must still have the migrations which it
    /// has not run.
    /// </summary>
    private async Task CheckMigrationsAsync(Candidate candidate)
    {
        if (candidate.Previous is null || candidate.Template.RolledBackTo > 0)
            return;
        string[] dropped = [.. candidate.Previous.Template.Migrations.Except(candidate.Template.Migrations)];
        if (dropped.Length == 0)
            return;
        IReadOnlyList<int> versions = await store
            .Deployments.ListUsedVersionsAsync(tenant, name)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        foreach (int version in versions)
        {
            if (await store.Deployments.FindAsync(tenant, name, version).ConfigureAwait(false) is not { } record)
                continue;
            Template used = await node.Catalog.GetTemplateAsync(tenant, record.Template.Hex).ConfigureAwait(false);
            if (dropped.Except(used.Migrations).FirstOrDefault() is not { } missed)
                continue;
            if (await FindStragglerAsync(version).ConfigureAwait(false) is not { } straggler)
                continue;
            string instance = options.HidesEvents ? "an instance" : $"{straggler.Id}";
            throw new DeploymentRejectedException(
                $"The new source drops the migration {missed}(), which {instance} has not run: it is still "
                    + $"on version {version}. Nothing was deployed. "
                    + $"Keep the migration until every instance has run it; `iridium upgrade {name}` upgrades "
                    + $"the passivated ones."
            );
        }
    }

    /// <summary>
    /// Returns an instance that is on a version. Active ones are given time to upgrade first, because the previous
    /// deploy did not wait for them.
    /// </summary>
    private async Task<ProgramRecord?> FindStragglerAsync(int version)
    {
        var query = new ProgramQuery
        {
            Deployment = name,
            Version = version,
            IsAlive = true,
        };
        ProgramQuery running = query with { Status = ProgramStatus.Running };
        IReadOnlyList<ProgramRecord> active = await ListAsync(running, MaxAwaitedInstances).ConfigureAwait(false);
        TimeSpan timeout = context.Options.Node.ListTimeout;
        IEnumerable<Task> upgrades = active
            .Where(program => program.State.HeldVersion == 0)
            .Select(program => node.Transmitter.SendAsync(new(program.Id, new Upgrade()), timeout, cancellationToken));
        await Task.WhenAll(upgrades).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await ListAsync(query, 1).ConfigureAwait(false) is [var found] ? found : null;

        Task<IReadOnlyList<ProgramRecord>> ListAsync(ProgramQuery wanted, int limit) =>
            store.Catalog.ListAsync(tenant, wanted, limit).WaitAsync(cancellationToken);
    }

    /// <summary>Several processes that start together deploy the same source, which is not a conflict.</summary>
    private async Task<Deployment> OnOvertakenAsync(DeploymentRecord record, Template template)
    {
        DeploymentRecord winner = await store.Deployments.FindAsync(tenant, name).ConfigureAwait(false)
            ?? throw (record.Version == 1 ? new DeploymentRejectedException(TakenByProgram) : Overtaken());
        Template won = await node.Catalog.GetTemplateAsync(tenant, winner.Template.Hex).ConfigureAwait(false);
        return won.IsEquivalentTo(template) ? await ConfirmAsync(winner).ConfigureAwait(false) : throw Overtaken();
    }

    private DeploymentRejectedException Overtaken() =>
        new(
            $"Another deploy changed '{name}' first, so this one changed nothing. "
                + $"Look at the current version, and deploy again."
        );
}
