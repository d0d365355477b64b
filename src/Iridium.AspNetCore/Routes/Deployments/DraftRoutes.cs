using System.Globalization;
using System.Text.Json;
using Iridium.Actors.Features.Backtests;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <param name="Revision">That of the draft which the person has seen.</param>
internal sealed record DraftApproval(long Revision) : RolloutRequest;

/// <summary>The body of a deploy, and one event to try it on.</summary>
internal sealed record TrialRequest(string Source) : DeployRequest(Source)
{
    /// <summary>The id of a logged event, or the type of a sample. The default is that of the first handler.</summary>
    public string? Event { get; init; }

    /// <summary>The data of a sample. The default is made from its declared type.</summary>
    public JsonElement? Data { get; init; }
}

/// <param name="Input">A sentence that says which event it has run.</param>
internal sealed record TrialResult(string Input, SourceProblem[] Warnings, BacktestStep[] Steps);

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
                    await TagAsync(
                        request,
                        await HandleOf(request).GetAsync(request.Cancellation) ?? throw NotFound(request)
                    )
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
            Post("tryEvent", "/deployments/{deployment}/try", IridiumRoles.Draft | IridiumRoles.Deploy)
                .WithSummary("Runs source code on one event, in virtual time and without effects. It needs read too.")
                .AsCostly()
                .Accepts<TrialRequest>()
                .Returns(TryAsync),
        ];

    private static DraftHandle HandleOf(ApiRequest request) =>
        request.Client.GetDraftHandle(request.Segment("deployment"));

    private static async Task<DeploymentDraft> SaveAsync(ApiRequest request)
    {
        (_, ProgramSource source, DeployOptions options) = await DeploymentRoutes.ReadAsync<DeployRequest>(request);
        options = options with { IsByAssistant = request.Flag(Assistant) };
        return await TagAsync(
            request,
            await HandleOf(request).SaveAsync(source, options, SeenBy(request), request.Cancellation)
        );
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

    private static async Task<TrialResult> TryAsync(ApiRequest request)
    {
        if (!request.Caller.HasAny(IridiumRoles.Read))
            throw ApiProblem.Forbidden("Running an event needs the role read too, because it shows the event.");
        var (body, source, options) = await DeploymentRoutes.ReadAsync<TrialRequest>(request);
        EventTrial trial = await RolloutRoutes
            .HandleOf(request)
            .GetRunner(source, request.Cancellation)
            .TryEventAsync(body.Event ?? "", body.Data, options);
        return trial.Result.Timelines is [var only]
            ? new(trial.Input, [.. trial.Warnings.Select(SourceProblem.From)], [.. only.Draft])
            : throw ApiProblem.BadRequest("The run needs more time, or more reads, than a trial has.");
    }

    private static async Task<DeploymentDraft> TagAsync(ApiRequest request, DeploymentDraft draft)
    {
        request.Context.Response.Headers.ETag = $"\"{draft.Revision}\"";
        ApiAddress address = request.Client.Context.Options.Node.Api;
        HttpRequest http = request.Context.Request;
        string server = await address.FindServerAsync(request.Cancellation)
            ?? (http.Host.HasValue ? $"{http.Scheme}://{http.Host}{http.PathBase}" : "");
        var query = QueryString.Create("name", draft.Deployment).Add("tenant", request.Client.Tenant);
        return address.DashboardPrefix is { } prefix
            ? draft with
            {
                Url = $"{server.TrimEnd('/')}{prefix}/proposal{query}",
            }
            : draft;
    }

    /// <remarks>A compressing proxy makes a tag weak. <c>*</c> would replace what the caller has not read.</remarks>
    private static long? SeenBy(ApiRequest request) =>
        request.Text(IfMatch)?.Replace("W/", "").Trim('"') is not { } tag ? null
        : long.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) ? revision
        : throw ApiProblem.Conflict("If-Match is not the draft's revision, so nothing was changed. Read the draft.");

    private static ApiProblem NotFound(ApiRequest request) =>
        ApiProblem.NotFound($"The tenant '{request.Client.Tenant}' has no draft of '{request.Segment("deployment")}'.");
}
