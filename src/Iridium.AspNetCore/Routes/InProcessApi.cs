using System.IO.Pipelines;
using System.Net;
using System.Security.Claims;
using Iridium.Actors.Engine.Diagnostics;
using Iridium.AspNetCore.Http;
using Iridium.Client.Http;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing.Template;

namespace Iridium.AspNetCore.Routes;

/// <summary>
/// Serves requests with the routes of the HTTP API, without a server. Access control, admission and the audit log apply
/// as they do on the network.
/// </summary>
/// <param name="services">The services of the node's own host.</param>
/// <param name="identify">Says who sends a request.</param>
/// <param name="aborted">
/// Ends the requests, whose responses can be streams that outlast <see cref="SendAsync"/>.
/// </param>
internal sealed class InProcessApi(IServiceProvider services, Action<HttpContext> identify, CancellationToken aborted)
    : HttpMessageHandler
{
    private readonly RequestPipeline _pipeline = new(services);
    private readonly RouteTable _table = new(services);

    /// <summary>Returns a client whose requests come from a user. The caller disposes its HTTP client.</summary>
    public static ApiClient Connect(IServiceProvider services, ClaimsPrincipal user, CancellationToken aborted) =>
        Connect(services, aborted, context =>
        {
            context.User = user;
            context.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(new AuthorizeAttribute()), null));
        });

    /// <summary>Returns a client whose requests are part of one that has been admitted for a caller.</summary>
    public static ApiClient Connect(HttpContext outer, IridiumCaller caller, CancellationToken aborted) =>
        Connect(outer.RequestServices, aborted, context =>
        {
            context.Features.Set(caller);
            (context.Request.Scheme, context.Request.Host) = (outer.Request.Scheme, outer.Request.Host);
            context.Request.PathBase = outer.Request.PathBase;
            context.Connection.RemoteIpAddress = outer.Connection.RemoteIpAddress;
        });

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var body = new Pipe();
        var context = new DefaultHttpContext { RequestServices = services, RequestAborted = aborted };
        identify(context);
        // This request takes a permit of its own, which it would never get if those that wait for it held them all.
        RequestMeter.Current?.ReleasePermit();
        context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = request.RequestUri!.PathAndQuery;
        context.Request.Method = request.Method.Method;
        context.Request.Path = PathString.FromUriComponent(request.RequestUri.AbsolutePath);
        context.Request.QueryString = new QueryString(request.RequestUri.Query);
        foreach ((string name, IEnumerable<string> values) in request.Headers)
            context.Request.Headers[name] = values.ToArray();
        if (request.Content is { } content)
            context.Request.Body = new MemoryStream(await content.ReadAsByteArrayAsync(cancellationToken));
        context.Response.Body = body.Writer.AsStream();

        _ = Task.Run(() => _pipeline.RunAsync(context, Match(context.Request)), CancellationToken.None)
            .ContinueWith(served => body.Writer.Complete(served.Exception?.InnerException), TaskScheduler.Default);
        // The status and the headers are final once the body has begun or ended.
        ReadResult first = await body.Reader.ReadAsync(cancellationToken);
        body.Reader.AdvanceTo(first.Buffer.Start);
        var response = new HttpResponseMessage((HttpStatusCode)context.Response.StatusCode)
        {
            Content = new StreamContent(body.Reader.AsStream()),
        };
        response.Content.Headers.TryAddWithoutValidation("Content-Type", context.Response.ContentType);
        return response;
    }

    private static ApiClient Connect(IServiceProvider services, CancellationToken aborted, Action<HttpContext> identify)
    {
        var http = new HttpClient(new InProcessApi(services, identify, aborted)) { Timeout = Timeout.InfiniteTimeSpan };
        return new ApiClient(http, "node://local", aborted);
    }

    private ApiRoute Match(HttpRequest request)
    {
        // As in ASP.NET Core, a literal segment takes precedence over a parameter.
        var candidates =
            from route in _table.Routes
            where route.Method == request.Method
            let template = TemplateParser.Parse(route.Pattern)
            orderby RoutePrecedence.ComputeInbound(template)
            select (route, matcher: new TemplateMatcher(template, []));
        return candidates.FirstOrDefault(one => one.matcher.TryMatch(request.Path, request.RouteValues)).route
            ?? _table.Unmatched;
    }
}
