using System.Text.Json;
using Iridium.MultiNode.Processes;
using Xunit.Abstractions;

namespace Iridium.MultiNode.Stories;

/// <summary>The README's script and host module, in a real application with workers.</summary>
[Trait("Category", "Core")]
public sealed class ReadmeStories(ITestOutputHelper output) : NodeStories(output)
{
    private const string Message = "^message to ada: (.*)";

    [Fact]
    public async Task After_kill_9_an_automation_has_its_variables_and_its_timer_fires()
    {
        string script = System.IO.File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "rules.py"));
        Application first = await StartApplication("shop");
        await first.Deploy("rules", File("rules.py", script));
        await first.Execute("order ada tea");
        await UntilMessages(first, 1);
        await Wait.Until(
            "the handler sleeps",
            () => first.Execute("describe rules/ada"),
            program => program.GetProperty("NextWakeUp").ValueKind != JsonValueKind.Null
        );
        // A query is answered from committed state, so the crash cannot lose the start of the sleep.
        Assert.Equal(1, (await first.Execute("query rules/ada orders")).GetInt32());
        Assert.NotEmpty(first.Process.WorkerIds());

        await first.Process.Kill();
        Environment["CLOCK_AHEAD"] = $"{TimeSpan.FromMinutes(1)}";
        Application second = await StartApplication("shop");
        await UntilMessages(second, 1);
        await second.Execute("order ada mug");
        await UntilMessages(second, 2);

        Assert.Equal(["Thank you for order number 1."], first.Process.All(Message));
        Assert.Equal(["How do you like your tea?", "Thank you for order number 2."], second.Process.All(Message));
    }

    private static Task UntilMessages(Application application, int count) =>
        Wait.Until(
            $"message {count} is sent",
            () => Task.FromResult(application.Process.Count(Message)),
            sent => sent >= count
        );
}
