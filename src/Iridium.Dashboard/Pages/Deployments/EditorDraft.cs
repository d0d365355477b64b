using System.Text.Json;
using Iridium.Actors.Features.Deployments;
using Iridium.Client.Http;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>Keeps the editor's work as the stored draft, and gives it back when the editor opens.</summary>
/// <remarks>Each save names the editor's revision, so it never replaces one that the user has not seen.</remarks>
internal static class EditorDraft
{
    /// <summary>Renders the stored draft for <c>editor.js</c>, as its differences from the opened version.</summary>
    /// <remarks>
    /// Another author's draft is opened only from its proposal. It could otherwise be deployed as the user's own work.
    /// </remarks>
    public static async Task<Html> RenderAsync(Visit visit, int version, ProgramSource original)
    {
        DeploymentDraft? draft =
            visit.Text("name") is { } name && visit.CanDraft
                ? await visit.Client.GetDraftHandle(name).GetAsync(visit.Cancellation)
                : null;
        if (draft is null)
            return Status(visit, null);
        bool isOwn = !draft.IsByAssistant && draft.Author == visit.Caller.Name;
        if (!(isOwn || draft.Revision == visit.Number("revision")) || !Draft.IsOnlyCode(draft, original))
        {
            Html other = H($"There is another draft. Until it is deployed or discarded, your changes are not saved.");
            Html review = LinkButton(visit.Link("proposal", ("name", draft.Deployment)), T("Review"));
            return $"""{Notice($"""<span class="grow">{other}</span>{review}""", "warn row")}{Status(visit, null)}""";
        }
        ProgramSource source = draft.ToSource();
        IEnumerable<string[]> texts =
            from path in Draft.OtherFilesOf(source)
            where
                !Draft.OtherFilesOf(original).Contains(path)
                || Draft.TextOf(source, path) != Draft.TextOf(original, path)
            select new[] { path, Draft.TextOf(source, path) };
        IEnumerable<string> removed = Draft.OtherFilesOf(original).Except(Draft.OtherFilesOf(source));
        string json = JsonSerializer.Serialize(
            new
            {
                texts = texts.Prepend(["", source.Text]),
                removed,
                note = draft.Note,
            }
        );
        string about =
            draft.BaseVersion == version
                ? T("This is the saved draft. It is not deployed.")
                : T(
                    $"This is a draft of version {draft.BaseVersion}. Choose Changes to see whether it would undo "
                        + $"anything in version {version}."
                );
        return $"""<div class="notice info" id="restored" data-stored="{json}">{about}</div>{Status(visit, draft)}""";
    }

    /// <summary>Saves the form. A draft without any change is deleted, and so is one whose name has changed.</summary>
    public static async Task<Html> SaveAsync(Visit visit)
    {
        await DraftActions.CheckNewNameAsync(visit);
        (string name, string? earlier) = (Draft.NameOf(visit), visit.Text("saved"));
        long revision = visit.Number("revision") ?? 0;
        DraftHandle handle = visit.Client.GetDraftHandle(name);
        DeployOptions options = DraftActions.OptionsOf(visit);
        DeploymentDraft? saved = null;
        if (visit.Text("unchanged") is null)
        {
            ProgramSource source = await Draft.ReadAsync(visit);
            saved = await handle.SaveAsync(source, options, name == earlier ? revision : 0, visit.Cancellation);
        }
        if (earlier is not null && earlier != saved?.Deployment)
            await visit.Client.GetDraftHandle(earlier).ForgetAsync(revision);
        return Status(visit, saved);
    }

    /// <summary>Deletes the stored draft if it is what the editor has just deployed.</summary>
    public static async Task ForgetAsync(Visit visit, ProgramSource deployed)
    {
        DraftHandle handle = visit.Client.GetDraftHandle(Draft.NameOf(visit));
        if (
            await handle.GetAsync(visit.Cancellation) is { } draft
            && Draft.IsOnlyCode(draft, deployed)
            && Draft.FilesOf(draft.ToSource() with { File = deployed.File }).SequenceEqual(Draft.FilesOf(deployed))
        )
            await handle.ForgetAsync(draft.Revision);
    }

    /// <summary>Says that the draft is saved, and has the addresses with which the editor goes on.</summary>
    private static Html Status(Visit visit, DeploymentDraft? draft)
    {
        if (draft is null)
            return $"""<div id="saved"></div>""";
        (string, object?) name = ("name", draft.Deployment);
        return $"""
            <div id="saved" class="row muted" data-name="{draft.Deployment}" data-revision="{draft.Revision}"
              data-editor="{visit.Link("editor", name)}">{T("The draft is saved.")}
              {Anchor(visit.Link("proposal", name), T("Review or discard it"))}</div>
            """;
    }
}
