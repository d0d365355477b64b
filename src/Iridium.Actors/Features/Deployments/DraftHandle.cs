using Iridium.Actors.Client;
using Iridium.Actors.Engine.Node;
using Iridium.Actors.Engine.Store;
using Iridium.Actors.Engine.Tenants;
using Iridium.Client.Http;
using Iridium.Palladium.Analysis;

namespace Iridium.Actors.Features.Deployments;

/// <summary>What the person who approves a draft compares between it and the current version.</summary>
internal sealed record VersionOutline(
    Deployment Version,
    IReadOnlyList<string> Arguments,
    IReadOnlyList<Ability> Abilities
);

/// <param name="Current">Null if the deployment is new.</param>
/// <param name="Plan">Null unless it was asked for.</param>
internal sealed record DraftReview(VersionOutline? Current, VersionOutline Proposed, DeploymentPlan? Plan);

/// <summary>The stored draft of a deployment, which need not exist yet.</summary>
/// <remarks>
/// The parameter <c>ifMatch</c> is the revision that the caller has seen, or 0 if it has seen that there is no draft.
/// Without it, an author can change only its own draft. A conflict is a <see cref="DeploymentRejectedException"/>.
/// </remarks>
internal sealed class DraftHandle(IridiumClient client, string name)
{
    private string Tenant => client.Tenant;

    private ClientContext Context => client.Context;

    public async Task<DeploymentDraft?> GetAsync(CancellationToken cancellationToken) =>
        await Context
            .UseStoreAsync(store => store.Drafts.FindAsync(Tenant, name), cancellationToken)
            .ConfigureAwait(false)
            is { } json
            ? DraftTable.Decode(json)
            : null;

    /// <summary>Replaces the draft. It does not compile, because an editor also saves what is unfinished.</summary>
    /// <param name="options">The expected version is the one on which it is based; by default, the latest.</param>
    public async Task<DeploymentDraft> SaveAsync(
        ProgramSource source,
        DeployOptions options,
        long? ifMatch,
        CancellationToken cancellationToken
    )
    {
        ProgramSource.Validate(source);
        if (options.Force || options.AllowFailures || options.SkipPlan || options.Prune)
            throw new ArgumentException(
                "A draft cannot have force, allowFailures, skipPlan or prune. Only the person who deploys gives those."
            );
        RequireSize(source.Files.Values.Sum(file => (long)file.Length));
        Context.CheckStrings(options.Arguments ?? [], nameof(options));
        (NodeServices node, ProgramStore store) = await Context.GetStoreAsync(cancellationToken).ConfigureAwait(false);
        Tenant owner = await node.Tenants.GetAsync(Tenant).ConfigureAwait(false);
        CallAdmission.ThrowIfSuspended(owner);
        int latest = (await store.Deployments.FindAsync(Tenant, name).ConfigureAwait(false))?.Version ?? 0;
        if (options.ExpectedVersion > latest)
            throw new DeploymentRejectedException(
                $"There is no version {options.ExpectedVersion} of '{name}'. Base the draft on the current version."
            );

        // A counter would repeat its values after a deletion, an import or a rewind of the store.
        long revision =
            (node.Environment.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        DeployRequest body = DeployRequest.Of(source, options);
        byte[] json = DraftTable.Encode(
            new DeploymentDraft(
                name,
                revision,
                options.ExpectedVersion ?? latest,
                AuthorOf(options),
                options.IsByAssistant,
                node.Clock.Now,
                options.Note,
                source.Text,
                source.File,
                body.Modules!,
                body.Files!,
                body.Settings,
                body.Arguments,
                options.Grants,
                options.ExpireAfter
            )
        );
        RequireSize(json.Length);
        DeploymentDraft draft = DraftTable.Decode(json);
        Task saving = store.Drafts.SaveAsync(Tenant, draft, json, owner.Limits.MaxStoredBytes, stored =>
            Check(stored?.Revision == revision ? throw Changed() : stored, options, ifMatch)
        );
        await Context
            .Audit.RecordAsync(Tenant, $"save revision {revision} of the draft of {name}{By(options)}", saving)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(false);
        return draft;
    }

    /// <param name="caller">Says who deletes it.</param>
    /// <returns>Whether there was a draft.</returns>
    public Task<bool> DeleteAsync(DeployOptions caller, long? ifMatch, CancellationToken cancellationToken) =>
        Context.Audit.RecordAsync(
            Tenant,
            $"delete the draft of {name}{By(caller)}",
            Context.UseStoreAsync(
                store => store.Drafts.DeleteAsync(Tenant, name, stored => Check(stored, caller, ifMatch)),
                cancellationToken
            ),
            hasEffect: isDeleted => isDeleted
        );

    /// <summary>Finds out what a draft would change. Nothing in the result is its author's claim.</summary>
    /// <param name="plans">Whether to run its plan, which calls the read-only host functions.</param>
    public async Task<DraftReview> ReviewAsync(DeploymentDraft draft, bool plans, CancellationToken cancellationToken)
    {
        NodeServices node = await Context.Node.GetAsync(cancellationToken).ConfigureAwait(false);
        TenantTools tools = await node.ToolsOfAsync(Tenant, name).ConfigureAwait(false);
        Deployer deployer = await client
            .GetDeploymentHandle(name)
            .OpenAsync(draft.ToOptions(), cancellationToken)
            .ConfigureAwait(false);
        Candidate candidate = await deployer.CompileAsync(draft.ToSource()).ConfigureAwait(false);
        return new(
            candidate.Previous is { } previous ? await OutlineAsync(previous).ConfigureAwait(false) : null,
            await OutlineAsync(candidate.Code).ConfigureAwait(false),
            plans ? await deployer.PlanAsync(candidate).ConfigureAwait(false) : null
        );

        async Task<VersionOutline> OutlineAsync(StoredVersion code)
        {
            var read = await tools
                .AskAsync<AbilitiesRead>(new ReadAbilities(code.Image!), cancellationToken)
                .ConfigureAwait(false);
            var record = new DeploymentRecord(Tenant, name, code.Template.Version, default, default, draft.SavedAt);
            return new(ProgramCatalog.Describe(record, code.Template), code.Template.Arguments, read.Abilities);
        }
    }

    /// <summary>Deploys the revision that a person has seen onto the version on which it is based.</summary>
    /// <param name="options">Those of the person. The note, if any, replaces that of the draft.</param>
    public async Task<Deployment> DeployAsync(long revision, DeployOptions options, CancellationToken cancellationToken)
    {
        if (options is not { Settings: null, Arguments: null, Grants: null, ExpireAfter: null })
            throw new ArgumentException("A draft is deployed with its own settings. Save it again to change them.");
        if (await GetAsync(cancellationToken).ConfigureAwait(false) is not { } draft || draft.Revision != revision)
            throw Changed();
        int latest = (await client.GetDeploymentAsync(name, cancellationToken).ConfigureAwait(false))?.Version ?? 0;
        if (latest != draft.BaseVersion || latest != (options.ExpectedVersion ?? latest))
            throw new DeploymentRejectedException(
                $"Version {latest} of '{name}' has been deployed since, and the draft could undo it. Nothing was "
                    + "deployed. Base the draft on that version, and save it again."
            );
        Deployment deployed = await client
            .DeployAsync(name, draft.ToSource(), draft.ToOptions(options), cancellationToken)
            .ConfigureAwait(false);
        // A draft that changes nothing has had no commit.
        await ForgetAsync(revision).ConfigureAwait(false);
        return deployed;
    }

    /// <summary>Deletes a revision that has been deployed. One that was saved during its plan stays.</summary>
    public Task ForgetAsync(long revision) =>
        Context.UseStoreAsync(
            store => store.Drafts.DeleteAsync(Tenant, name, stored => stored.Revision == revision),
            CancellationToken.None
        );

    private static string AuthorOf(DeployOptions options) =>
        options.Author is { Length: > TemplateRules.MaxAuthorLength } author
            ? author[..TemplateRules.MaxAuthorLength]
            : options.Author ?? "";

    private static string By(DeployOptions options) => options.IsByAssistant ? ", by the assistant" : "";

    private static void RequireSize(long bytes)
    {
        if (bytes > DraftTable.MaxBytes)
            throw new PayloadTooLargeException(
                $"A draft can have {DraftTable.MaxBytes >> 20} MiB with its files, as JSON. Deploy this one directly."
            )
            {
                Limit = "MaxDraftBytes",
            };
    }

    private bool Check(DraftSummary? stored, DeployOptions caller, long? ifMatch)
    {
        if (ifMatch is not null)
            return ifMatch == (stored?.Revision ?? 0) ? true : throw Changed();
        if (stored is null || (stored.Author, stored.IsByAssistant) == (AuthorOf(caller), caller.IsByAssistant))
            return true;
        throw new DeploymentRejectedException(
            $"'{name}' has a draft by {(stored.IsByAssistant ? "the assistant of " : "")}{stored.Author}, so nothing "
                + "was changed. Read it. To replace or delete it, send its revision as If-Match."
        );
    }

    private DeploymentRejectedException Changed() =>
        new($"Someone has saved, deployed or deleted a draft of '{name}', so nothing was changed. Look at it again.");
}
