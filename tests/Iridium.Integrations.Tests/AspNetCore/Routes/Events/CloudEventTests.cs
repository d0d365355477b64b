using System.Text;
using CloudNative.CloudEvents;
using CloudNative.CloudEvents.Http;
using CloudNative.CloudEvents.SystemTextJson;

namespace Iridium.AspNetCore.Tests.Routes;

/// <summary>The modes of <c>POST /events</c>. <c>scripts/dev/webhook-test</c> tries the JavaScript SDK.</summary>
public sealed class CloudEventTests(TestApplication app) : IClassFixture<TestApplication>
{
    private const string Batch = "application/cloudevents-batch+json";

    private const string Source = """
        from iridium import on, until
        seen = []
        @on("*", per="subject")
        def note(event): seen.append(event)
        async def until_last():
            await until(lambda: seen and seen[-1].type == "last")
            return [f"{one.type} {one.id} {one.source} {one.data!r}" for one in seen[:-1]]
        def first_time(): return seen[0].time.isoformat()
        """;

    private static readonly JsonEventFormatter Formatter = new();

    private readonly string _tenant = $"t{Guid.NewGuid():N}";

    private IridiumClient Client => app.Client.ForTenant(_tenant);

    [Theory, InlineData(ContentMode.Binary), InlineData(ContentMode.Structured)]
    public async Task A_handler_links_to_the_traceparent_of_its_event(ContentMode mode)
    {
        using var links = new Iridium.Tests.EventLinks();
        await Client.DeployAsync("inbox", new ProgramSource(Source, "inbox.py"));
        var traced = new CloudEvent
        {
            Type = "traced",
            Id = "e1",
            Source = new Uri("urn:shop"),
            ["traceparent"] = links.TraceParent,
        };

        (await PostAsync(traced.ToHttpContent(mode, Formatter))).Is(202);

        Assert.Equal("traced", await links.EventTypeAsync());
    }

    [Theory, InlineData(ContentMode.Binary), InlineData(ContentMode.Structured), InlineData(null)]
    public async Task The_events_of_the_official_SDK_arrive_alike_in_each_mode(ContentMode? mode)
    {
        const string Subject = "Jörg+50%";
        await Client.DeployAsync("inbox", new ProgramSource(Source, "inbox.py"));
        (string? Type, object? Data)[] contents =
        [
            (null, new { type = "refund", id = ulong.MaxValue }),
            ("text/plain; charset=iso-8859-1", "Jörg"),
            ("application/octet-stream", new byte[] { 0, 255 }),
            (null, null),
        ];
        CloudEvent[] events =
        [
            .. contents.Select(
                (content, index) =>
                    new CloudEvent
                    {
                        Type = "order.changed",
                        Id = $"e{index}",
                        Source = new Uri("urn:shop"),
                        Subject = Subject,
                        Time = new DateTimeOffset(2030, 1, 31, 12, 0, 0, TimeSpan.FromHours(2)),
                        DataContentType = content.Type,
                        Data = content.Data,
                        ["partitionkey"] = "7",
                    }
            ),
        ];

        HttpContent[] bodies = mode is { } single
            ? [.. events.Select(one => one.ToHttpContent(single, Formatter))]
            : [events.ToHttpContent(Formatter)];
        foreach (HttpContent body in bodies)
            (await PostAsync(body)).Is(202);

        Assert.Equal(
            [
                "order.changed e0 urn:shop {'type': 'refund', 'id': 18446744073709551615}",
                "order.changed e1 urn:shop 'Jörg'",
                @"order.changed e2 urn:shop b'\x00\xff'",
                "order.changed e3 urn:shop None",
            ],
            await ReadSeenAsync(Subject)
        );
        string? time = await Client.GetProgram("inbox", Subject).CallAsync<string>("first_time", []);
        Assert.Equal("2030-01-31T10:00:00+00:00", time);
    }

    [Fact]
    public async Task An_idempotency_key_stands_for_a_missing_id_and_a_malformed_batch_publishes_nothing()
    {
        await Client.DeployAsync("inbox", new ProgramSource(Source, "inbox.py"));
        const string Two = """[{"type": "c", "id": "own"}, {"type": "c"}]""";

        for (int attempt = 0; attempt < 2; attempt++)
        {
            const string Structured = "application/cloudevents+json";
            (await PostAsync(Structured, """{"type": "a"}""", "Idempotency-Key: x", "ce-type: other")).Is(202);
            (await PostAsync("text/csv", "1", "Idempotency-Key: y", "ce-type: \"b\"", "ce-source: 5% off")).Is(202);
            Reply batch = (await PostAsync(Batch, Two, "Idempotency-Key: z")).Is(202);
            Assert.Equal(["own", "z/1"], batch.Json.EnumerateArray().Select(one => $"{one.GetProperty("id")}"));
        }
        Reply malformed = (await PostAsync(Batch, """[{"type": "d"}, {"type": "d", "subject": ""}]""")).Is(400);
        (await PostAsync(Batch, $"[{string.Join(',', Enumerable.Repeat("""{"type": "d"}""", 1001))}]")).Is(413);

        Assert.Matches("index 1 .*subject.*Nothing was published", malformed["detail"]);
        Assert.Equal(["a x / None", "b y 5% off '1'", "c own / None", "c z/1 / None"], await ReadSeenAsync(null));
    }

    [Theory]
    [InlineData("ce-type", "application/json", """{"type": "a"}""", "ce-id: 1")]
    [InlineData("specversion", "application/json", "1", "ce-type: a", "ce-specversion: 0.3")]
    [InlineData("time", "application/json", "1", "ce-type: a", "ce-time: soon")]
    [InlineData("ce-subject", "application/json", "1", "ce-type: a", "ce-subject: %C0%A0")]
    [InlineData("reserved", "application/json", "1", "ce-type: webhook%2Ecode")]
    [InlineData("datacontenttype", "application/json", "hello", "ce-type: a")]
    [InlineData("data.cut", "application/json", """{"cut": "\ud83d"}""", "ce-type: a")]
    [InlineData("'utf-8'", "text/plain", "Jörg", "ce-type: a")]
    [InlineData("'runes'", "text/plain; charset=runes", "a", "ce-type: a")]
    [InlineData("array", Batch, """{"type": "a"}""")]
    [InlineData("cloudevents-batch+json", "application/json", """[{"type": "a"}]""")]
    [InlineData("index 0 of the batch: An event must be a JSON object with a type, such as", Batch, "[null]")]
    public async Task An_error_names_its_field(
        string field,
        string contentType,
        string body,
        params string[] headers
    ) => Assert.Contains(field, (await PostAsync(contentType, body, headers)).Is(400)["detail"]);

    /// <summary>If this fails, the node can read events with the SDK.</summary>
    [Fact]
    public void The_SDK_would_alter_text_that_is_not_in_its_charset()
    {
        var read = new CloudEvent { DataContentType = "text/plain" };

        Formatter.DecodeBinaryModeEventData(Encoding.Latin1.GetBytes("Jörg"), read);

        Assert.Equal("J\uFFFDrg", read.Data);
    }

    private Task<Reply> PostAsync(string contentType, string body, params string[] headers) =>
        PostAsync(
            new ByteArrayContent(Encoding.Latin1.GetBytes(body)) { Headers = { { "Content-Type", contentType } } },
            headers
        );

    private async Task<Reply> PostAsync(HttpContent content, params string[] headers)
    {
        using HttpRequestMessage request = app.Request(
            "POST /events",
            null,
            [$"Iridium-Tenant: {_tenant}", .. headers]
        );
        request.Content = content;
        return await app.SendAsync(request);
    }

    private async Task<List<string>?> ReadSeenAsync(string? subject)
    {
        await Client.PublishAsync(new IridiumEvent("last") { Subject = subject });
        return await Client.GetProgram("inbox", subject ?? "").CallAsync<List<string>>("until_last", []);
    }
}
