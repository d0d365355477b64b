using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using System.Net.Security;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Iridium.Actors.Features.HttpRequests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.Tokens;
using OpenIddict.Abstractions;
using static OpenIddict.Server.OpenIddictServerEvents;

namespace Iridium.Actors.Tests.HttpRequests;

/// <summary>Kestrel on the loopback address, with and without TLS, and with OpenIddict at <c>/token</c>.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    public const string ClientId = "shop:1";

    public const string ClientSecret = "c1ient+5ecret/9fQ2xT7mWb41";

    /// <summary>In <see cref="Statuses"/>, it closes the connection without a response.</summary>
    public const int Abort = 444;

    private static readonly X509Certificate2 Certificate = CreateCertificate();

    private readonly List<ListenOptions> _listeners = [];
    private WebApplication _application = null!;

    public int Port => _listeners[0].IPEndPoint!.Port;

    public int PlainPort => _listeners[1].IPEndPoint!.Port;

    /// <summary>A port with TLS that responds with the request's own lines.</summary>
    public int MirrorPort => _listeners[2].IPEndPoint!.Port;

    public string Host => $"api.test:{Port}";

    public string Url => $"https://{Host}";

    /// <summary>The host, the target as it was sent, and the Authorization header of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>The next status codes of <c>/flaky</c>, which then returns 200. Its body is the cookies.</summary>
    public ConcurrentQueue<int> Statuses { get; } = [];

    /// <summary>The idempotency key of each request to <c>/flaky</c>.</summary>
    public ConcurrentQueue<string> Keys { get; } = [];

    /// <summary>The headers of Standard Webhooks, and the body, of each request to <c>/flaky</c>.</summary>
    public ConcurrentQueue<(string Id, string Time, string Signature, string Body)> Deliveries { get; } = [];

    /// <summary>The access tokens that have been issued. <c>/protected</c> accepts those that are true.</summary>
    public ConcurrentDictionary<string, bool> Tokens { get; } = [];

    /// <summary>Trusts this server's certificate for its names, and finds every <c>.test</c> on this machine.</summary>
    public static HttpNetwork Network { get; } =
        new()
        {
            Resolve = host => host.TrimEnd('.').EndsWith(".test") ? [IPAddress.Loopback] : [],
            Validate = (_, certificate, _, errors) =>
                Certificate.Equals(certificate) && !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch),
        };

    /// <summary>As <see cref="Network"/>, but the loopback address counts as public.</summary>
    public static HttpNetwork PublicNetwork { get; } =
        Network with
        {
            IsPrivate = address => !address.Equals(IPAddress.Loopback) && PrivateAddress.Is(address),
        };

    public static async Task<WebServer> StartAsync(bool hasOAuth = false)
    {
        var server = new WebServer();
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Listen(IPAddress.Loopback, 0, at => server._listeners.Add(at.UseHttps(Certificate)));
                kestrel.Listen(IPAddress.Loopback, 0, server._listeners.Add);
                kestrel.Listen(IPAddress.Loopback, 0, at =>
                {
                    at.UseHttps(Certificate).Run(MirrorAsync);
                    server._listeners.Add(at);
                });
            });
        if (hasOAuth)
            server.AddOAuth(builder.Services);
        server._application = builder.Build();
        if (hasOAuth)
            server._application.UseAuthentication();
        server._application.Run(server.RespondAsync);
        await server._application.StartAsync();
        return server;
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        Array.ForEach(["api.test", "other.test", "auth.test"], names.AddDnsName);
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 made = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null);
    }

    private static async Task MirrorAsync(ConnectionContext connection)
    {
        using var reader = new StreamReader(connection.Transport.Input.AsStream());
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            if (line.StartsWith("Authorization"))
                await connection.Transport.Output.WriteAsync(Encoding.ASCII.GetBytes($"{line}\r\n\r\n"));
        }
    }

    /// <summary>A token endpoint whose query has its response, and its status for Basic authentication.</summary>
    private static async Task GrantAsync(HttpRequest request, HttpResponse response)
    {
        IFormCollection form = await request.ReadFormAsync();
        string status = request.Query[form["client_secret"] == ClientSecret ? "status" : "basic"]!;
        response.StatusCode = int.Parse(status);
        response.ContentType = "text/plain";
        bool isGranted = status == request.Query["status"];
        await response.WriteAsync(isGranted ? $"{request.Query["body"]}" : """{"error": "invalid_client"}""");
    }

    private void AddOAuth(IServiceCollection services) =>
        services
            .AddOpenIddict()
            .AddServer(oauth =>
            {
                using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
                oauth
                    .EnableDegradedMode()
                    .SetTokenEndpointUris("token")
                    .AllowClientCredentialsFlow()
                    .RegisterScopes("refunds");
                oauth.AddSigningKey(new ECDsaSecurityKey(ECDsa.Create(key.ExportParameters(true))));
                oauth.AddEncryptionKey(new SymmetricSecurityKey(RandomNumberGenerator.GetBytes(32)));
                oauth.DisableAccessTokenEncryption().SetAccessTokenLifetime(TimeSpan.FromMinutes(10)).UseAspNetCore();
                oauth.AddEventHandler<ValidateTokenRequestContext>(handler =>
                    handler.UseInlineHandler(context =>
                    {
                        if ((context.ClientId, context.Request.ClientSecret) != (ClientId, ClientSecret))
                            context.Reject("invalid_client", $"{context.Request.ClientSecret} is wrong");
                        return default;
                    })
                );
                oauth.AddEventHandler<HandleTokenRequestContext>(handler =>
                    handler.UseInlineHandler(context =>
                    {
                        var client = new ClaimsIdentity([new Claim("sub", ClientId)], "oauth");
                        context.SignIn(new ClaimsPrincipal(client.SetScopes(context.Request.GetScopes())));
                        return default;
                    })
                );
                oauth.AddEventHandler<ApplyTokenResponseContext>(handler =>
                    handler
                        .UseInlineHandler(context =>
                        {
                            if (context.Response.AccessToken is { } token)
                                Tokens[token] = context.Request!.Scope == "refunds";
                            return default;
                        })
                        .SetOrder(int.MinValue)
                );
            });

    private async Task RespondAsync(HttpContext context)
    {
        (HttpRequest request, HttpResponse response) = (context.Request, context.Response);
        string target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        string credential = $"{request.Headers.Authorization}";
        Requests.Enqueue($"{request.Host.Host} {target} {credential}".TrimEnd());
        switch (request.Path.Value!.Split('/')[^1])
        {
            case "echo":
                response.Headers["X-Seen"] = $"{request.Method} {target} {request.Headers["X-Shop"]}".TrimEnd();
                response.Headers["X-Key"] = request.Headers["Idempotency-Key"];
                response.Headers.SetCookie = new(["a=1", "b=2"]);
                response.ContentType = request.ContentType;
                await request.Body.CopyToAsync(response.Body);
                break;
            case "to":
                response.StatusCode = int.Parse(request.Query["status"].FirstOrDefault() ?? "302");
                response.Headers.Location = request.Query["url"].FirstOrDefault() ?? target;
                break;
            case "quote":
                await response.WriteAsync($"invalid credential: {credential}{request.QueryString}");
                break;
            case "header":
                response.Headers["X-Quote"] = credential;
                break;
            case "log" or "zeros":
                response.Headers.ContentEncoding = request.Query["as"].FirstOrDefault() ?? "gzip";
                await using (var gzip = new GZipStream(response.Body, CompressionLevel.Fastest))
                    await gzip.WriteAsync(
                        target == "/zeros" ? new byte[2000] : Encoding.UTF8.GetBytes(string.Concat(Requests))
                    );
                break;
            case "protected":
                response.StatusCode = Tokens.GetValueOrDefault(credential.Replace("Bearer ", "")) ? 200 : 401;
                break;
            case "flaky":
                IHeaderDictionary sent = request.Headers;
                string body = await new StreamReader(request.Body).ReadToEndAsync();
                Deliveries.Enqueue(
                    ($"{sent["webhook-id"]}", $"{sent["webhook-timestamp"]}", $"{sent["webhook-signature"]}", body)
                );
                Keys.Enqueue($"{request.Headers["Idempotency-Key"]}");
                response.StatusCode = Statuses.TryDequeue(out int status) ? status : 200;
                response.Headers.RetryAfter = request.Query["after"];
                response.Headers["X-Attempt"] = $"attempt with {response.StatusCode}";
                if (response.StatusCode == Abort)
                    context.Abort();
                await response.WriteAsync($"{request.Headers.Cookie}");
                break;
            case "cookie":
                using (var reader = new StreamReader(request.Body))
                    response.Headers.SetCookie = await reader.ReadToEndAsync();
                break;
            case "grant":
                await GrantAsync(request, response);
                break;
            case "busy":
                response.StatusCode = 429;
                response.Headers.RetryAfter = "30";
                break;
            case "missing":
                response.StatusCode = 404;
                await response.WriteAsync("no such order");
                break;
            case "silence":
                await Task.Delay(Timeout.Infinite, context.RequestAborted)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                break;
        }
    }
}
