using System.IO.Pipelines;
using System.Net;
using System.Security.Claims;
using Iridium.AspNetCore.Http;
using Iridium.AspNetCore.Routes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing.Template;

namespace Iridium.Node.Endpoints;

/// <summary>
/// Serves requests with the routes of the HTTP API, without a server. Access control, admission and the audit log apply
/// as they do on the network.
/// </summary>
/// <param name="services">The services of the node's own host.</param>
/// <param name="aborted">
/// Ends the requests, whose responses can be streams that outlast <see cref="SendAsync"/>.
/// </param>
internal sealed class InProcessApi(IServiceProvider services, ClaimsPrincipal user, CancellationToken aborted)
    : HttpMessageHandler
{
    private readonly RequestPipeline _pipeline = new(services);
    private readonly RouteTable _table = new(services);

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var body = new Pipe();
        var context = new DefaultHttpContext
        {
            RequestServices = services,
            User = user,
            RequestAborted = aborted,
        };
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
