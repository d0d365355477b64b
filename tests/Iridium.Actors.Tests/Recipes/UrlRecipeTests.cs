using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Iridium.Actors.Tests.HttpRequests;
using Iridium.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Recipes;

public sealed class UrlRecipeTests : IAsyncLifetime
{
    private const string Name = "send-to-url";

    private static readonly DateTimeOffset Start = new(2030, 1, 31, 10, 0, 0, TimeSpan.Zero);

    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private WebServer _server = null!;
    private IridiumTestHost _host = null!;

    private sealed record Booking(string Guest, decimal Price, DateOnly Day, byte[] Code);

    private IIridiumAdmin Acme => _host.Client.ForTenant("acme");

    private string Key => $"whsec_{Convert.ToBase64String(_key)}";

    public async Task InitializeAsync()
    {
        _server = await WebServer.StartAsync();
        _host = await IridiumTestHost.StartAsync(
            services =>
                services
                    .AddSingleton(WebServer.PublicNetwork)
                    .AddIridium(options =>
                    {
                        options.Secrets.Keys = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
                        options.Modules.Http.AllowedHosts = "*";
                    })
                    .AddEvent<Booking>("booking.created")
                    .AddEvent<Booking>("booking.paid")
                    .AddUrlRecipe(version: 1, "booking.created", "booking.paid"),
            Start
        );
        await Acme.InstallRecipeAsync(Name, With($"{_server.Url}/flaky"));
        await Acme.Secrets.SetAsync(Name, Key, new() { Host = _server.Host, Sign = "standard" });
    }

    public async Task DisposeAsync()
    {
        await _host.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_chosen_event_is_sent_for_about_a_day_under_one_id_and_each_attempt_is_a_step()
    {
        int[] statuses = [500, 404, 302, WebServer.Abort, 503, 503, 503, 503, 503];
        Array.ForEach(statuses, _server.Statuses.Enqueue);
        await PublishAsync("booking.paid");
        await PublishAsync("booking.created");

        await _host.Clock.AdvanceAsync(TimeSpan.FromHours(23));
        Assert.Equal(8, _server.Deliveries.Count);
        await _host.Clock.AdvanceAsync(TimeSpan.FromHours(1));
        RunDescription failed = await Acme.ListRunsAsync(new() { Status = RunStatus.Failed }).SingleAsync();
        Assert.Equal(9, (await Acme.ListRunStepsAsync(failed.Number)).Count(step => step.Text.Contains("POST")));
        await Acme.GetProgram(Name, failed.Program[(Name.Length + 1)..]).RetryAsync();
        await _host.Clock.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(2, await Acme.ListRunsAsync(new() { Status = RunStatus.Succeeded }).CountAsync());
        Assert.Equal(10, _server.Deliveries.Count);
        Assert.Single(_server.Deliveries.DistinctBy(one => (one.Id, one.Body)));
        Assert.All(_server.Deliveries, AssertSigned);
        const string Expected = """
            {"type": "booking.created", "id": "booking.created 7", "subject": "7", "timestamp": "2030-01-31T10:00:00+00:00",
             "data": {"guest": "Zoë", "price": "12.50", "day": "2030-02-01", "code": "AQI="}}
            """;
        Assert.Equal($"{JsonNode.Parse(Expected)}", $"{JsonNode.Parse(_server.Deliveries.First().Body)}");
    }

    [Fact]
    public async Task The_key_follows_the_url_also_for_a_waiting_event_and_in_a_rollback()
    {
        IDeploymentHandle automation = Acme.GetDeploymentHandle(Name);
        _server.Statuses.Enqueue(500);
        await PublishAsync("booking.created");
        await _host.Clock.AdvanceAsync(TimeSpan.Zero);

        await automation.SetSettingsAsync(With($"https://OTHER.test:{_server.Port}/flaky").Settings!);
        await _host.Clock.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal(["api.test /flaky", "other.test /flaky"], _server.Requests);
        Assert.All(_server.Deliveries, AssertSigned);
        await automation.RollbackAsync();
        Assert.Equal(_server.Host, await HostAsync());
    }

    [Theory]
    [InlineData("replace")]
    [InlineData("delete")]
    [InlineData("deploy")]
    [InlineData("cancel")]
    public async Task The_key_ends_at_the_latest_url_with_its_paths_whatever_comes_in_between(string change)
    {
        using var store = new TestStore();
        using var caller = new CancellationTokenSource();
        var faults = new FaultyStore();
        await using TestNode node = await TestNode.StartAsync(
            store.Location,
            configure: options =>
            {
                options.Secrets.Keys = Convert.ToBase64String(_key);
                options.Modules.Http.AllowedHosts = "*";
            },
            build: iridium => faults.Install(iridium.AddUrlRecipe(version: 1, "booking.created"), store.Location)
        );
        IridiumClient acme = node.Client.ForTenant("acme");
        IDeploymentHandle automation = acme.GetDeploymentHandle(Name);
        await acme.InstallRecipeAsync(Name, With("https://first.test/"));
        await SetKeyAsync("/old");
        faults.Before = operation =>
        {
            if (operation.Name != (change == "cancel" ? "deploy" : "secret"))
                return Task.CompletedTask;
            faults.Before = FaultyStore.Pass;
            return change switch
            {
                "replace" => SetKeyAsync("/new"),
                "delete" => acme.Secrets.DeleteAsync(Name),
                "deploy" => automation.RollbackAsync(),
                _ => caller.CancelAsync(),
            };
        };

        Task saving = automation.SetSettingsAsync(
            With("https://second.test/").Settings!,
            cancellationToken: caller.Token
        );
        await saving.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );

        string[] expected = change switch
        {
            "replace" => ["second.test/new"],
            "delete" => [],
            "deploy" => ["first.test/old"],
            _ => ["second.test/old"],
        };
        Assert.Equal(expected, (await acme.Secrets.ListAsync()).Select(one => one.Use.Host + one.Use.Paths?[0]));
        Assert.False(saving.IsFaulted);

        Task SetKeyAsync(string path) =>
            acme.Secrets.SetAsync(
                Name,
                Key,
                new()
                {
                    Host = "first.test",
                    Sign = "standard",
                    Paths = [path],
                }
            );
    }

    [Fact]
    public async Task A_secret_that_is_sent_never_follows_the_url()
    {
        await Acme.Secrets.SetAsync(Name, Key, new() { Host = _server.Host, Header = "Authorization" });

        await Acme.GetDeploymentHandle(Name).SetSettingsAsync(With("https://other.test/").Settings!);

        Assert.Equal(_server.Host, await HostAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("http://api.test/")]
    public async Task A_url_that_cannot_get_a_signed_request_is_not_saved(string url)
    {
        IIridiumAdmin other = _host.Client.ForTenant("other");

        await Assert.ThrowsAsync<ArgumentException>(() => other.InstallRecipeAsync(Name, With(url)));
        await Assert.ThrowsAsync<ArgumentException>(() =>
            Acme.GetDeploymentHandle(Name).SetSettingsAsync(With(url).Settings!)
        );

        Assert.Null(await other.GetDeploymentAsync(Name));
        Assert.Equal(1, (await Acme.GetDeploymentAsync(Name))!.Version);
    }

    private static DeployOptions With(string url) =>
        new()
        {
            Settings = new Dictionary<string, object?> { ["URL"] = url, ["TYPES"] = (string[])["booking.created"] },
        };

    private Task PublishAsync(string type) =>
        Acme.PublishAsync(
            new IridiumEvent(type, new Booking("Zoë", 12.50m, new(2030, 2, 1), [1, 2]))
            {
                Id = $"{type} 7",
                Subject = "7",
            }
        );

    private async Task<string> HostAsync() => Assert.Single(await Acme.Secrets.ListAsync()).Use.Host;

    private void AssertSigned((string Id, string Time, string Signature, string Body) sent)
    {
        byte[] hash = HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes($"{sent.Id}.{sent.Time}.{sent.Body}"));
        Assert.Equal($"v1,{Convert.ToBase64String(hash)}", sent.Signature);
    }
}
