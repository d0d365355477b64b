using System.Globalization;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Revision">That of the draft which the person has seen.</param>
internal sealed record DraftApproval(long Revision) : RolloutRequest;

/// <summary>Saves, reads and deploys the stored drafts of deployments.</summary>
internal static class DraftRoutes
{
    private const string Draft = "/deployments/{deployment}/draft";

    private static readonly ApiParameter IfMatch = new(
        "If-Match",
        "string",
        "The draft's revision. Another author's draft needs it.",
        IsHeader: true
    );

    private static readonly ApiParameter Assistant = new(
        "assistant",
        "boolean",
        "Act as the caller's assistant, which is another author."
    );

    public static ApiRoute[] All =>
        [
            Get("getDraft", Draft, IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Returns a deployment's stored draft.")
                .AsCostly()
                .Returns(async request =>
                    Tag(request, await HandleOf(request).GetAsync(request.Cancellation) ?? throw NotFound(request))
                ),
            Put("saveDraft", Draft, IridiumRoles.Draft | IridiumRoles.Deploy)
                .WithSummary("Stores the body of a deploy as the draft, and does not compile it.")
                .WithParameters(IfMatch, Assistant)
                .AsCostly()
                .Accepts<DeployRequest>()
                .Returns(SaveAsync),
            Delete("deleteDraft", Draft, IridiumRoles.Draft | IridiumRoles.Deploy)
                .WithSummary("Deletes the draft.")
                .WithParameters(IfMatch, Assistant)
                .Runs(DeleteAsync),
            Post("deployDraft", $"{Draft}/deploy", IridiumRoles.Deploy)
                .WithSummary("Deploys a revision of the draft, unless the draft or the deployed version has changed.")
                .AsCostly()
                .Returns<DraftApproval, DeployResult>(DeployAsync),
        ];

    private static DraftHandle HandleOf(ApiRequest request) =>
        request.Client.GetDraftHandle(request.Segment("deployment"));

    private static async Task<DeploymentDraft> SaveAsync(ApiRequest request)
    {
        (_, ProgramSource source, DeployOptions options) = await DeploymentRoutes.ReadAsync(request);
        options = options with { IsByAssistant = request.Flag(Assistant) };
        return Tag(request, await HandleOf(request).SaveAsync(source, options, SeenBy(request), request.Cancellation));
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        var caller = new DeployOptions { Author = request.Caller.Name, IsByAssistant = request.Flag(Assistant) };
        if (!await HandleOf(request).DeleteAsync(caller, SeenBy(request), request.Cancellation))
            throw NotFound(request);
    }

    private static async Task<DeployResult> DeployAsync(ApiRequest request, DraftApproval body) =>
        DeploymentRoutes.ResultOf(
            request,
            await HandleOf(request)
                .DeployAsync(body.Revision, RolloutRoutes.OptionsOf(request, body), request.Cancellation)
        );

    private static DeploymentDraft Tag(ApiRequest request, DeploymentDraft draft)
    {
        request.Context.Response.Headers.ETag = $"\"{draft.Revision}\"";
        return draft;
    }

    /// <remarks>A compressing proxy makes a tag weak. <c>*</c> would replace what the caller has not read.</remarks>
    private static long? SeenBy(ApiRequest request) =>
        request.Text(IfMatch)?.Replace("W/", "").Trim('"') is not { } tag ? null
        : long.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? revision
        : throw ApiProblem.Conflict("If-Match is not the draft's revision, so nothing was changed. Read the draft.");

    private static ApiProblem NotFound(ApiRequest request) =>
        ApiProblem.NotFound($"The tenant '{request.Client.Tenant}' has no draft of '{request.Segment("deployment")}'.");
}
