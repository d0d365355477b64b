using Iridium.Actors.Tests.Events;
using Microsoft.Extensions.Time.Testing;

namespace Iridium.Actors.Tests.Runs;

public sealed class SerialTimerTests : EventTest
{
    [Fact]
    public async Task A_timer_does_not_pass_the_backlog_of_a_handler_that_blocks_after_a_sleep()
    {
        const string Source = """
            def ring(): note('ring')
            @on('set', per='subject')
            def arm(event): send(ring, after=5)
            @on('go', per='subject', serial=True)
            async def go(event):
                note('go')
                await asyncio.sleep(2)
                note('awake')
                wait()
            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", Source);
        foreach (string type in (string[])["set", "go", "go"])
            await PublishAsync(type);
        await ReasonAsync("still handling");
        await TestNode.Until(() => Runs("waiting") == 1);
        time.Advance(TimeSpan.FromSeconds(3));
        await NotesAsync("go", "awake");
        time.Advance(TimeSpan.FromSeconds(3));

        Released.SetResult();

        await NotesAsync("go", "ring");
    }

    [Fact]
    public async Task A_timer_that_waits_for_a_blocked_handler_does_not_hold_a_later_one_to_another_program()
    {
        const string Source = """
            def ring(text): note(text)
            @on('go', per='subject', serial=True)
            async def go(event):
                send(ring, 'own', after=5)
                send(instance('app', 'b').ring, 'other', after=6)
                await asyncio.sleep(2)
                note('awake')
                wait()
            """;
        FakeTimeProvider time = await RestartWithClockAsync();
        await DeployAsync("app", Source);
        await PublishAsync("go", subject: "a");
        await TestNode.Until(() => Runs("waiting") == 1);
        time.Advance(TimeSpan.FromSeconds(3));
        await NotesAsync("awake");

        time.Advance(TimeSpan.FromSeconds(4));

        await NotesAsync("other");
        Released.SetResult();
        await NotesAsync("own");
    }
}
