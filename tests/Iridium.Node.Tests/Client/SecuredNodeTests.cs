using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Iridium.Node.Tests.Client;

public sealed class SecuredNodeTests : IAsyncLifetime
{
    private readonly Daemon _node = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public void Unsafe_settings_are_rejected()
    {
        static string Rejection(NodeSettings settings) =>
            Assert.Throws<UserErrorException>(() => new HttpSecurity(settings)).Message;
        Assert.Contains("needs HTTPS", Rejection(new() { HttpHost = "0.0.0.0" }));
        Assert.Contains(
            "only on loopback",
            Rejection(
                new()
                {
                    RemoteAccess = true,
                    RemoteShellHost = "0.0.0.0",
                    Insecure = true,
                }
            )
        );
        Assert.Contains("an audience", Rejection(new() { JwtAuthority = "https://login.example" }));
        Assert.Contains(
            "not an HTTPS URL",
            Rejection(new() { JwtAuthority = "http://login.example", JwtAudience = "iridium" })
        );
        Assert.Contains("cannot be loaded", Rejection(new() { HttpCertificate = _node.Folder.File("empty.pem", "") }));
        Assert.False(new HttpSecurity(new() { Insecure = true }).IsOpenToNetwork);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Off_loopback_a_node_starts_only_with_https_and_a_token()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=iridium", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        string pem = _node.Folder.File("node.pem", certificate.ExportCertificatePem());
        _node.Arguments =
        [
            "--http-host=0.0.0.0",
            $"--http-certificate={pem}",
            $"--http-key={_node.Folder.File("node.key", key.ExportPkcs8PrivateKeyPem())}",
        ];
        Assert.Contains(
            "iridium store token",
            (
                await _node.RunProcessAsync([
                    "--daemon-mode",
                    "--server-bind-port=0",
                    "--http-port=0",
                    .. _node.Arguments,
                ])
            ).Failed(ExitCode.Usage)
        );

        string admin = (await _node.RunProcessAsync("store", "token", "root")).Succeeded();
        await _node.InitializeAsync();
        _node.Variables["IRIDIUM_SERVER"] = _node.Address.Replace("0.0.0.0", "127.0.0.1");
        Assert.Contains("TLS handshake failed", (await _node.RunAsync("ps")).Failed(ExitCode.NotReached));
        _node.Variables["SSL_CERT_FILE"] = pem;
        Assert.Contains("IRIDIUM_TOKEN", (await _node.RunProcessAsync("ps")).Failed());
        _node.Variables["IRIDIUM_TOKEN"] = admin;
        Assert.Contains("root", (await _node.RunProcessAsync("token", "list")).Succeeded());
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_node_accepts_the_tokens_of_an_authority_beside_its_own_and_exports_otlp()
    {
        using var rsa = RSA.Create(2048);
        var key = new RsaSecurityKey(rsa) { KeyId = "1" };
        var exported = new ConcurrentDictionary<string, string>();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using WebApplication other = builder.Build();
        JsonWebKey published = JsonWebKeyConverter.ConvertFromRSASecurityKey(key);
        other.MapGet("/.well-known/openid-configuration", () =>
            new { issuer = other.Urls.Single(), jwks_uri = $"{other.Urls.Single()}/keys" }
        );
        other.MapGet("/keys", () => new
            {
                keys = new[]
                {
                    new
                    {
                        kty = "RSA",
                        kid = "1",
                        n = published.N,
                        e = published.E,
                    },
                },
            });
        other.MapPost("/v1/{signal}", async (string signal, HttpRequest request) =>
        {
            string body = await new StreamReader(request.Body, Encoding.Latin1).ReadToEndAsync();
            exported.AddOrUpdate(signal, body, (_, earlier) => earlier + body);
        });
        await other.StartAsync();
        string Jwt(string audience) =>
            new JsonWebTokenHandler().CreateToken(
                new SecurityTokenDescriptor
                {
                    Issuer = other.Urls.Single(),
                    Audience = audience,
                    SigningCredentials = new SigningCredentials(key, SecurityAlgorithms.RsaSha256),
                    Claims = new Dictionary<string, object>
                    {
                        ["sub"] = "ada",
                        ["iridium_role"] = new[] { "admin" },
                        ["iridium_tenant"] = "*",
                    },
                }
            );

        _node.Arguments = [$"--jwt-authority={other.Urls.Single()}", "--jwt-audience=iridium"];
        (_node.Variables["OTEL_EXPORTER_OTLP_ENDPOINT"], _node.Variables["OTEL_EXPORTER_OTLP_PROTOCOL"]) = (
            other.Urls.Single(),
            "http/protobuf"
        );
        _node.Variables["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = $"{other.Urls.Single()}/v1/spans";
        await _node.InitializeAsync();
        (await _node.RunAsync("deployments")).Failed();
        _node.Variables["IRIDIUM_TOKEN"] = Jwt("another service");
        (await _node.RunAsync("deployments")).Failed();
        _node.Variables["IRIDIUM_TOKEN"] = Jwt("iridium");
        _node.Variables["IRIDIUM_TOKEN"] = (
            await _node.RunAsync("token", "create", "shop", "--role", "read,call", "--tenant", "acme")
        ).Succeeded();
        Outcome listed = await _node.RunAsync("deployments");
        listed.Succeeded();
        Assert.Contains("in your token's default tenant", listed.Errors);
        Assert.Contains(
            "bound to the tenant acme",
            (await _node.RunAsync("deployments", "--tenant", "default")).Failed()
        );

        await _node.StopAsync();
        Assert.Contains("POST /api/tokens", exported["spans"]);
        Assert.Contains("iridium.store.transactions", exported["metrics"]);
        Assert.Contains("ada from 127.0.0.1", exported["logs"]);
    }
}
