using System.Net.ServerSentEvents;
using Iridium.AspNetCore.Tests.Access;

namespace Iridium.AspNetCore.Tests.Http;

public sealed class EventStreamTests(SecuredApplication app) : IClassFixture<SecuredApplication>
{
    [Fact]
    public async Task A_revoked_token_gets_no_further_event()
    {
        await app.Client.DeployAsync("guarded", new ProgramSource("def say(text): print(text)", "guarded.py"));
        ProgramHandle program = app.Client.GetProgram("guarded");
        await program.CallAsync<object>("say", ["first"]);
        Reply token = await app.SendAsync("POST /tokens", """{"name": "page", "roles": ["read"]}""", app.Admin);
        string[] reader = [$"Authorization: Bearer {token["secret"]}"];
        using HttpRequestMessage request = app.Request("GET /programs/guarded/-/output?follow=true", null, reader);
        using var response = await app.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        SseParser<string> parser = SseParser.Create(await response.Content.ReadAsStreamAsync());
        await using IAsyncEnumerator<SseItem<string>> events = parser.EnumerateAsync().GetAsyncEnumerator();
        Assert.Matches("^output .*first", await NextAsync());

        JsonElement id = token.Json.GetProperty("token").GetProperty("id");
        (await app.SendAsync($"DELETE /tokens/{id}", null, app.Admin)).Is(204);
        await program.CallAsync<object>("say", ["second"]);

        Assert.Matches("^problem .*401", await NextAsync());
        Assert.Null(await NextAsync());

        async Task<string?> NextAsync() =>
            await events.MoveNextAsync().AsTask().WaitAsync(TestApplication.Patience)
                ? $"{events.Current.EventType} {events.Current.Data}"
                : null;
    }
}
