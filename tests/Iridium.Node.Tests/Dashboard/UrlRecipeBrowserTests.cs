using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Iridium.Actors;
using Iridium.Actors.Features.HttpRequests;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>A customer sends events to a server on the loopback address, which fails once.</summary>
[Trait("Category", "Browser")]
public sealed class UrlRecipeBrowserTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<(string Signed, string Signature)> _received = [];
    private readonly X509Certificate2 _certificate = CreateCertificate();
    private WebApplication _receiver = null!;
    private DashboardHost _host = null!;

    public async Task InitializeAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, at => at.UseHttps(_certificate)));
        _receiver = builder.Build();
        _receiver.Run(ReceiveAsync);
        await _receiver.StartAsync();
        _host = new DashboardHost
        {
            AddProduct = iridium =>
                iridium
                    .AddEvent<DashboardHost.TicketCreated>("ticket.created")
                    .AddEvent<DashboardHost.TicketCreated>("ticket.closed")
                    .AddUrlRecipe(version: 1, "ticket.created", "ticket.closed")
                    .Services.AddSingleton(
                        new HttpNetwork { Validate = (_, given, _, _) => _certificate.Equals(given) }
                    ),
        };
        await _host.InitializeAsync();
        await _host.Tenants.SetGrantsAsync("desk", new Grants { PrivateHosts = ["127.0.0.1/32"] });
    }

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        await _receiver.DisposeAsync();
        _certificate.Dispose();
    }

    [Fact]
    public async Task A_customer_gets_a_key_once_sends_a_test_and_sees_each_attempt()
    {
        IridiumClient client = _host.Acme.ForTenant("desk");
        await client.PublishAsync(
            new("ticket.created", new DashboardHost.TicketCreated(new("Ada"), 1)) { Subject = "ticket-7" }
        );
        await using DashboardTab tab = await DashboardTab.OpenAsync();
        await tab.Page.GoToAsync($"{_host.Address}login?role=read,deploy&tenant=desk");
        await tab.Page.GoToAsync($"{_host.Address}product/");
        await tab.FollowAsync(".recipe", "Send events to a URL");
        await tab.Page.TypeAsync("[name='setting:URL']", $"{_receiver.Urls.Single()}/tickets");
        await tab.ClickAsync("label.check", "ticket.created");
        await tab.ReviewAsync("url-recipe");

        await tab.ClickAsync("button", "Turn on");
        string replaced = await ReadKeyAsync(tab);
        await tab.ReviewAsync("url-key");
        await tab.FollowAsync("a", "Continue");
        Assert.DoesNotContain(replaced[6..16], await tab.Page.GetContentAsync());
        Assert.Empty((await client.GetDeploymentAsync("send-to-url"))!.Warnings);
        await tab.ReviewAsync("url-automation");
        await tab.ClickAsync("button", "Make a new secret");
        await tab.ClickAsync("#confirm[open] [value=yes]");
        string key = await ReadKeyAsync(tab);
        Assert.NotEqual(replaced, key);
        await tab.CaptureAsync("url-new-key");
        await tab.FollowAsync("a", "Continue");

        await tab.ClickAsync("button", "Send a test");
        await tab.ClickAsync("#test label", "ticket-7");
        await tab.ReviewAsync("url-test");
        await tab.ClickAsync("button[form=test]");
        await tab.FollowAsync("#result a");

        await tab.ShowsAsync(".run", "503");
        await tab.ShowsAsync(".run", "204");
        await tab.ReviewAsync("url-activity");
        Assert.Equal(2, _received.Count);
        Assert.All(_received, one =>
        {
            byte[] hash = HMACSHA256.HashData(Convert.FromBase64String(key[6..]), Encoding.UTF8.GetBytes(one.Signed));
            Assert.Equal($"v1,{Convert.ToBase64String(hash)}", one.Signature);
            Assert.Contains("Ada", one.Signed);
        });

        const string Digest = "from iridium import on\n@on(cron='0 8 1 1 *')\ndef digest(event): print('Digest sent')";
        await client.DeployAsync("digest", new ProgramSource(Digest, "digest.py"));
        await tab.Page.GoToAsync($"{_host.Address}product/automation?name=digest");
        await tab.ClickAsync("button", "Run now");
        await tab.ClickAsync("#confirm[open] [value=yes]");
        await tab.ShowsAsync("#result a", "Show");
        await tab.CaptureAsync("run-now");
        await tab.FollowAsync("#result a");
        await tab.ShowsAsync(".run", "Digest sent");
        tab.AssertNoProblems();
    }

    private static async Task<string> ReadKeyAsync(DashboardTab tab)
    {
        await tab.ShowsAsync(".address code", "whsec_");
        return await tab.Page.EvaluateExpressionAsync<string>("document.querySelector('.address code').textContent");
    }

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 made = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            now.AddDays(-1),
            now.AddDays(1)
        );
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null);
    }

    private async Task ReceiveAsync(HttpContext context)
    {
        IHeaderDictionary headers = context.Request.Headers;
        using var reader = new StreamReader(context.Request.Body);
        string signed = $"{headers["webhook-id"]}.{headers["webhook-timestamp"]}.{await reader.ReadToEndAsync()}";
        _received.Enqueue((signed, $"{headers["webhook-signature"]}"));
        context.Response.StatusCode = _received.Count == 1 ? 503 : 204;
    }
}
