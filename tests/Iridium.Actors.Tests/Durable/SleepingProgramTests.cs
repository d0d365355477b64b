using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>Programs that leave the memory as soon as they can, so that whatever is said to them meets one that is
/// just leaving.</summary>
public sealed class SleepingProgramTests
{
    [Fact]
    public async Task Nothing_is_lost_on_a_program_that_is_falling_asleep()
    {
        using var store = new TestStore();
        await using var node = new ClusterNode(
            "node1", $"iridium.store {{ location = \"{store.Location}\", sleep-after = 1ms }}");
        await ClusterNode.Form(node);
        var client = new IridiumClient(node.System, node.Required);
        PythonScript script = PythonScript.Compile("def echo(value): return value");
        await Task.WhenAll(Enumerable.Range(0, 20).Select(async number =>
        {
            for (int round = 0; round < 5; round++)
            {
                DurableProgram program = await client.Start($"echo{number}", script);
                Assert.Equal(round, await program.Call<int>("echo", round));
                // Questions to the store take a while, and another one for each program.
                for (int list = 0; list < number % 7; list++) await node.Ask(new NodeMessages.List());
                await program.End();
            }
        }));
    }
}
