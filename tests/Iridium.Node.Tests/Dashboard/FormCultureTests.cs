using System.Net;
using Iridium.Actors;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Localization;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>The form of settings and the page of a link, for a reader whose decimal mark is a comma.</summary>
public sealed class FormCultureTests : IAsyncLifetime
{
    private readonly DashboardHost _host = new()
    {
        AddProduct = iridium =>
            iridium
                .Services.AddSingleton<IStringLocalizerFactory, PseudoLanguage>()
                .AddSingleton<IStartupFilter, PseudoLanguage>(),
    };

    private readonly HttpClient _http = new()
    {
        DefaultRequestHeaders =
        {
            { "Iridium-Dashboard", "1" },
            { "Accept", "text/html" },
            { "Accept-Language", PseudoLanguage.Tag },
        },
    };

    public async Task InitializeAsync()
    {
        await _host.InitializeAsync();
        _http.BaseAddress = new Uri(_host.Address, "product/");
    }

    public Task DisposeAsync()
    {
        _http.Dispose();
        return _host.DisposeAsync();
    }

    [Fact]
    public async Task A_number_is_shown_and_read_with_the_readers_mark_and_never_has_thousands()
    {
        await _host.Acme.DeployAsync("all", new ProgramSource(BillingHost.EachControl, "all.py"));
        await _http.GetAsync("../login?role=read,deploy&tenant=acme");
        Assert.Matches("value=\"1,50\"", await _http.GetStringAsync("automation?name=all"));

        foreach (
            (string typed, string saved) in ((string, string)[])
                [("2,75", "2.75"), ("1.000", "2.75"), ("1.000,5", "2.75"), ("3.5", "3.5"), ("1,125", "1.125")]
        )
        {
            await _http.PostAsync("settings?name=all", new FormUrlEncodedContent([new("setting:FEE", typed)]));

            Deployment current = (await _host.Acme.GetDeploymentAsync("all"))!;
            Assert.Equal(saved, $"{current.Settings.Single(one => one.Name == "FEE").Value}");
        }
    }

    [Fact]
    public async Task The_page_of_a_link_translates_its_own_words_and_not_those_of_the_script()
    {
        await _host.Acme.DeployAsync("vote", new ProgramSource("def agree(): pass", "vote.py"));
        await _host.Acme.GetProgram("vote").CallAsync<object?>("agree", []);
        Uri link = await _host
            .Acme.GetProgram("vote")
            .CreateLinkAsync("agree", [], new() { Button = "Ja", Once = true });

        Assert.Matches("(?s)lang=\"de-XA\".*⟦Press the button.*<button>Ja<", await SendAsync(HttpMethod.Get));
        Assert.Contains("⟦Thank you. Your choice “Ja”", await SendAsync(HttpMethod.Post));
        Assert.Contains("⟦This link has already been used.⟧", await SendAsync(HttpMethod.Post));

        async Task<string> SendAsync(HttpMethod method) =>
            WebUtility.HtmlDecode(await (await _http.SendAsync(new(method, link))).Content.ReadAsStringAsync());
    }
}
