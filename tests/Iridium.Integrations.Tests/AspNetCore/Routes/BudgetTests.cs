namespace Iridium.AspNetCore.Tests.Routes;

/// <summary>What a client cannot get around by choosing another route.</summary>
public sealed class BudgetTests(TestApplication app) : IClassFixture<TestApplication>
{
    [Theory]
    [InlineData("__files__.list")]
    [InlineData("__files__.write")]
    public async Task The_hosts_own_functions_cannot_be_called(string function)
    {
        IProgramAdmin cart = app.Client.GetProgram("cart", "files");
        await cart.WriteFileAsync("notes.txt", new byte[1]);
        string batch = $$"""{"action": "call", "deployment": "cart", "function": "{{function}}"}""";

        (await app.SendAsync($"POST /call/cart/files/{function}", "[]")).Is(404);
        (await app.SendAsync($"POST /send/cart/files/{function}", "[]")).Is(404);
        Assert.InRange((await app.SendAsync("POST /jobs", batch)).Status, 400, 404);
        await Assert.ThrowsAsync<Palladium.MissingFunctionException>(() => cart.CallAsync<object>(function, []));
        Assert.Single(await cart.ListFilesAsync());
    }

    [Fact]
    public async Task A_page_of_any_list_ends_after_some_megabytes()
    {
        const int Calls = 50;
        IridiumClient client = app.Client.ForTenant("wordy");
        const string Source = "import host\ndef ask(): host.sign('x' * 100_000)";
        await client.DeployAsync("clerk", new ProgramSource(Source, "clerk.py"));
        for (int index = 0; index < Calls; index++)
        {
            await client.GetProgram("clerk", $"{index}").SendAsync("ask", []);
            await client.PendingCalls.WaitAsync($"clerk/{index}").WaitAsync(TestApplication.Patience);
        }

        Reply first = (await app.SendAsync("GET /pending", null, "Iridium-Tenant: wordy")).Is(200);
        Reply rest = (await app.SendAsync($"GET /pending?after={first["next"]}", null, "Iridium-Tenant: wordy")).Is(
            200
        );

        Assert.InRange(first.Text.Length, 1, (4 << 20) + 1000);
        Assert.Equal(
            Calls,
            first.Json.GetProperty("items").GetArrayLength() + rest.Json.GetProperty("items").GetArrayLength()
        );
    }
}
