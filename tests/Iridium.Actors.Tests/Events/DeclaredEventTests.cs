using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Actors.Tests.Events;

/// <summary>What happens to an event whose data does not have the declared shape.</summary>
public sealed class DeclaredEventTests : IAsyncLifetime
{
    private const string Source = """
        from iridium import on, until
        seen = []
        @on("billed", per="subject")
        def billed(event): seen.append(event.id)
        async def first():
            await until(lambda: seen)
            return seen[0]
        """;

    private readonly TestStore _store = new();
    private TestNode _node = null!;

    private readonly record struct Line(decimal UnitPrice);

    private sealed record Billed(
        DateOnly DueDate,
        Line[]? Lines = null,
        Dictionary<string, Line?>? Fees = null,
        [property: JsonPropertyName("vatId")] string? VatId = null
    );

    public async Task InitializeAsync() =>
        _node = await TestNode.StartAsync(_store.Location, build: iridium => iridium.AddEvent<Billed>("billed"));

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
    }

    [Theory]
    [InlineData("""{"dueDate": "2031-01-01"}""", "'due_date' in place of 'dueDate'")]
    [InlineData("""{"added": 1, "DueDate": "2031-01-01"}""", "'due_date' in place of 'DueDate'")]
    [InlineData("""{"due-date": "2031-01-01"}""", "'due_date' in place of 'due-date'")]
    [InlineData("""{"Lines": [{"unit_price": 1}, {"unitPrice": 1}]}""", "'unit_price' in place of 'unitPrice'")]
    [InlineData("""{"fees": {"a": null, "b": {"unitPrice": 1}}}""", "'unit_price' in place of 'unitPrice'")]
    public async Task A_name_in_another_naming_convention_is_rejected(string json, string advice)
    {
        ArgumentException rejected = await Assert.ThrowsAsync<ArgumentException>(() => PublishAsync(json));

        Assert.Contains(advice, rejected.Message);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"due_date": "2031-01-01", "added": {"dueDate": 1}}""")]
    [InlineData("""{"due_date": "2031-01-01", "vat_id": "1"}""")]
    public async Task What_another_release_can_have_written_is_delivered_with_a_warning(string json)
    {
        await _node.DeployAsync("app", Source);

        string id = (await PublishAsync(json)).Id;

        Assert.Equal(id, await _node.Client.GetProgram("app", "a").Call<string>("first"));
        Assert.Single(_node.Log, line => line.Contains("event billed of tenant default"));
    }

    [Theory]
    [InlineData("""{"due_date": 20310101, "lines": {"a": 1}, "fees": [1]}""", "data.due_date must be date, not int")]
    [InlineData("""{"duedate": "2031-01-01", "vatId": "1", "fees": {"dueDate": null}}""", "lacks the field 'due_date'")]
    [InlineData("""{"lines": [{"unit_price": "1"}]}""", "data.lines[0].unit_price must be Decimal, not str")]
    public async Task What_does_not_fit_the_version_fails_its_run(string json, string difference)
    {
        await _node.DeployAsync("app", Source);
        var failed = new RunQuery { Status = RunStatus.Failed };

        await PublishAsync(json);

        await TestNode.Until(async () => await _node.Client.ListRunsAsync(failed).AnyAsync());
        Assert.Contains(difference, (await _node.Client.ListRunsAsync(failed).SingleAsync()).Reason);
        Assert.Empty(await _node.Client.GetProgram("app", "a").QueryAsync<string[]>("seen"));
    }

    private Task<EventReceipt> PublishAsync(string json) =>
        _node.Client.PublishAsync(new IridiumEvent("billed", JsonElement.Parse(json)) { Subject = "a" });
}
