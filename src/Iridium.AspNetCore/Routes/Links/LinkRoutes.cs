using System.Text.Json;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Links;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Responses;
using Iridium.Client.Http;
using Iridium.Runtime.Execution;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Making, using and revoking links.</summary>
internal sealed class LinkRoutes(IServiceProvider services)
{
    /// <summary>A link whose bucket is dropped for newer ones of its tenant only gets a new burst.</summary>
    private readonly FairCache<TokenBucket> _uses = new(maxBytes: 8 << 20, _ => 400);

    /// <summary>Another replica can accept tokens although this one does not.</summary>
    private readonly TokenCache _tokens = services.GetService<TokenCache>() ?? new TokenCache(services);

    private ClientContext Node => field ??= services.GetRequiredService<IridiumClient>().Context;

    private static ApiProblem Gone => new(410, "link-expired", "This link is no longer valid. Ask for a new one.");

    public ApiRoute[] All =>
        [
            Post("createLink", "/links", IridiumRoles.Call)
                .WithSummary("Returns a link to a function of an instance.")
                .Returns<LinkRequest, CreatedLink>(CreateAsync),
            Delete("revokeLinks", "/links", IridiumRoles.Operate)
                .WithSummary("Revokes all links that the tenant has made so far.")
                .Runs(request =>
                    new IridiumTenants(Node).RevokeLinksAsync(request.Client.Tenant, request.Cancellation)
                ),
            OnLink("openLink", "GET").WithSummary("Shows a page with a button. It changes nothing.").Writes(OpenAsync),
            OnLink("checkLink", "HEAD").WithSummary("Shows whether a link is valid.").Writes(OpenAsync),
            OnLink("useLink", "POST")
                .WithSummary("Sends the link's call, with the JSON or the form as further arguments.")
                .WithParameters(CallRoutes.IdempotencyKey)
                .Accepts<JsonElement>()
                .WithStatus(StatusCodes.Status202Accepted)
                .Writes<AcceptedCall>(UseAsync),
            OnLink("allowLink", "OPTIONS").WithSummary("Answers a browser's preflight request.").Runs(Allow),
        ];

    private ApiRoute OnLink(string name, string method) =>
        new ApiRoute(name, method, "/links/{secret}", IridiumRoles.None)
        {
            Identify = IdentifyAsync,
            WriteProblem = WriteProblemAsync,
        }.AsTraffic();

    private static void AddHeaders(HttpResponse response)
    {
        response.Headers.AccessControlAllowOrigin = "*";
        response.Headers.AccessControlExposeHeaders = "Retry-After";
        response.Headers.XFrameOptions = "DENY";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers["X-Robots-Tag"] = "noindex";
    }

    private static Task Allow(ApiRequest request)
    {
        IHeaderDictionary headers = request.Context.Response.Headers;
        headers.AccessControlAllowMethods = "GET, HEAD, POST";
        headers.AccessControlAllowHeaders = "Content-Type, Idempotency-Key, *";
        headers.AccessControlMaxAge = "600";
        return Task.CompletedTask;
    }

    /// <summary>
    /// Whoever has a link learns nothing of the tenant, the program or the node from an error. An exception's message
    /// can quote any part of the state.
    /// </summary>
    private static ApiProblem Conceal(ApiProblem problem) =>
        problem.ToBody().Cause switch
        {
            null when problem.Status != StatusCodes.Status503ServiceUnavailable => problem,
            "ArgumentMismatch" or "PayloadTooLarge" => problem,
            _ when problem.ToBody() is { Exception.Type: { } type } body => new(
                body with
                {
                    Detail = $"The program has raised {type}.",
                    Exception = new(type, Message: "", Traceback: null),
                }
            ),
            "ProgramEnded" or "ProgramNotFound" => Gone,
            "IdempotencyKeyConflict" => new(409, "link-used", "This link has already been used."),
            "CallTimeout" => new(504, "timeout", "The request did not complete in time. It may still take effect."),
            "QuotaExceeded" => ApiProblem.Overloaded(problem.Limit ?? "Quota", "This link is busy. Retry later."),
            _ => ApiProblem.Unavailable("This link cannot be used at the moment. Retry later."),
        };

    private static Task WriteProblemAsync(HttpContext context, ApiProblem problem)
    {
        problem = Conceal(problem);
        AddHeaders(context.Response);
        if (!LinkPage.IsWantedBy(context.Request))
            return problem.WriteAsync(context.Response);
        problem.WriteHeaders(context.Response);
        return LinkPage.WriteProblemAsync(context.Response, problem);
    }

    private static BodyLimit LimitOf(ApiRequest request) =>
        new(request.Options.MaxLinkBodyBytes, nameof(IridiumApiOptions.MaxLinkBodyBytes));

    /// <summary>Returns a form as an object. A field that occurs several times has an array.</summary>
    private static async Task<JsonArguments> ReadFormAsync(ApiRequest request)
    {
        HttpRequest http = request.Context.Request;
        http.Body = new ReadOnlyMemoryStream(await request.ReadBytesAsync(LimitOf(request)));
        try
        {
            // The body is in memory, and a file in it must not be copied to the disk.
            var reader = new FormFeature(http, new FormOptions { MemoryBufferThreshold = (int)http.Body.Length + 1 });
            IFormCollection form = await reader.ReadFormAsync(request.Cancellation);
            if (form.Files.Count > 0)
                throw ApiProblem.BadRequest("A link takes no files.");
            var fields = form.ToDictionary(one => one.Key, one => one.Value is [var only] ? only : (object?)one.Value);
            return new JsonArguments(JsonSerializer.SerializeToElement(fields, ApiJson.Options));
        }
        catch (Exception invalid) when (invalid is InvalidDataException or IOException or NotSupportedException)
        {
            throw ApiProblem.BadRequest($"The form cannot be read: {ApiRequest.Shorten(invalid.Message)}");
        }
    }

    private async Task<CreatedLink> CreateAsync(ApiRequest request, LinkRequest body)
    {
        TimeSpan? lifetime = body.ExpiresIn is { } time ? Duration.Parse($"{time}", "expiresIn", Duration.Max) : null;
        var id = ProgramId.Parse(request.Client.Tenant, body.Program);
        string api = await request.GetPublicUrlAsync();
        return new CreatedLink(
            await new LinkCalls(Node).CreateAsync(id, body, lifetime, api, request.Caller.Token, request.Cancellation)
        );
    }

    /// <remarks>
    /// A link that has expired or been revoked takes no share of its tenant. Only its preflight request passes, or a
    /// page could not read the status.
    /// </remarks>
    private async Task<Guest> IdentifyAsync(HttpContext context)
    {
        AddHeaders(context.Response);
        LinkIssuer links = (await Node.Node.GetAsync(context.RequestAborted)).Links;
        LinkContent link = await links.OpenAsync($"{context.Request.RouteValues["secret"]}", context.RequestAborted)
            ?? throw ApiProblem.NotFound(
                "There is no such link. Check that all of it was copied, or ask for a new one."
            );
        var holder = new Holder(link, links);
        context.Features.Set<Guest>(holder);
        if (!HttpMethods.IsOptions(context.Request.Method) && !await IsValidAsync(link, links))
            throw Gone;
        if (HttpMethods.IsPost(context.Request.Method))
            CountUse(link);
        return holder;
    }

    private async ValueTask<bool> IsValidAsync(LinkContent link, LinkIssuer links) =>
        await links.IsCurrentAsync(link) && (link.Token.Length == 0 || await _tokens.IsValidAsync(link.Token));

    /// <summary>Whoever has one link must not be able to use up its tenant's rate or storage.</summary>
    private void CountUse(LinkContent link)
    {
        int perMinute = services.GetRequiredService<IOptions<IridiumApiOptions>>().Value.MaxLinkUsesPerMinute;
        var unused = new TokenBucket(perMinute / 60.0, burst: perMinute, Node.Time);
        if (!_uses.GetOrAdd(link.Tenant, $"{link.Tenant}/{link.Id:x}", unused).TryTake())
            throw ApiProblem.Overloaded(
                nameof(IridiumApiOptions.MaxLinkUsesPerMinute),
                "This link has been used too often. Retry later."
            );
    }

    private async Task<LinkContent> RequireAliveAsync(ApiRequest request)
    {
        var holder = (Holder)request.Guest!;
        return await holder.Links.BindAsync(holder.Link, request.Cancellation) ?? throw Gone;
    }

    private async Task OpenAsync(ApiRequest request) =>
        await LinkPage.WriteQuestionAsync(request.Context.Response, await RequireAliveAsync(request));

    private async Task UseAsync(ApiRequest request)
    {
        LinkContent link = await RequireAliveAsync(request);
        HttpContext context = request.Context;
        bool isForm = context.Request.HasFormContentType;
        JsonArguments arguments = isForm
            ? await ReadFormAsync(request)
            : await JsonBody.ReadArgumentsAsync(request, LimitOf(request));
        string? retryKey = request.Text(CallRoutes.IdempotencyKey);
        CallId id = await new LinkCalls(Node).SendAsync(link, arguments, isForm, retryKey, request.Cancellation);
        if (LinkPage.IsWantedBy(context.Request))
            await LinkPage.WriteReceiptAsync(context.Response, link);
        else
            await request.WriteAsync(new AcceptedCall(id.ToString()));
    }

    private sealed record Holder(LinkContent Link, LinkIssuer Links)
        : Guest(Link.Tenant, "link", IsAudited: true, Link.Describe());
}
