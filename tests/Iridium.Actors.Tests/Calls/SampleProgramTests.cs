using System.Text;
using Akka.Actor;
using Akka.TestKit;
using Iridium.Palladium;

namespace Iridium.Actors.Tests;

/// <summary>The programs in <c>src/samples/programs</c>, as they stand. Where several print, their lines come in any
/// order.</summary>
public abstract class SampleProgramTests(Shop home)
{
    public sealed class InMemory(Shop.InMemory shop) : SampleProgramTests(shop), IClassFixture<Shop.InMemory>;

    public sealed class Durable(Shop.Durable shop) : SampleProgramTests(shop), IClassFixture<Shop.Durable>;

    [Theory]
    [InlineData("try_all", "counter 7", "limiter [True, True, True, False, False]", "  charge ada 900")]
    [InlineData("chat", "[ada] room: ada is here", "[ada] room: joe is here", "[ada] ada: hi joe", "[ada] room: joe left")]
    [InlineData("words", "   4  the", "   3  saw", "   2  cat")]
    [InlineData("saga", "  reserve 1 lamp", "  charge ada 4500", "  refund p-1", "  release r-1", "not sent: no courier today")]
    [InlineData("agent", "Iridium melts at 2446 °C.")]
    public async Task A_sample_runs_as_it_stands(string name, params string[] lines)
    {
        LocalNode node = home.Node;
        TestProbe subscriber = Probe.In(node.System);
        object answer = await node.Ask(new NodeMessages.Spawn(
            new ProgramFile($"{name}.py", Compile(name).Image!), Subscriber: subscriber));
        Assert.IsType<NodeMessages.Spawned>(answer);
        var seen = new List<string>();
        var texts = new Dictionary<Pid, StringBuilder>();
        while (!lines.All(seen.Contains))
        {
            switch (await subscriber.Next<IIridiumMessage>())
            {
                case VmMessages.Printed printed:
                    if (!texts.TryGetValue(printed.Pid, out StringBuilder? text))
                        texts[printed.Pid] = text = new StringBuilder();
                    text.Append(printed.Text);
                    string[] whole = text.ToString().Split('\n');
                    seen.AddRange(whole[..^1]);
                    text.Clear().Append(whole[^1]);
                    break;
                case VmMessages.Ended { State: not ProgramState.Finished and not ProgramState.Killed } ended:
                    Assert.Fail(
                        $"{ended.Program}: {ended.State}, {ended.Crash?.Traceback}\nSeen: {string.Join('\n', seen)}");
                    break;
            }
        }
        Assert.Equal(lines, seen.Where(lines.Contains).Distinct().OrderBy(line => Array.IndexOf(lines, line)));
    }

    private static PythonScript Compile(string name)
    {
        string folder = Path.Combine(Root(), "src", "samples", "programs");
        PythonModule? Find(string module) => Path.Combine(folder, $"{module}.py") is var file && File.Exists(file)
            ? new PythonModule(File.ReadAllText(file), Path.GetFileName(file)) : null;
        PythonScript script = PythonScript.Compile(Find(name)!.Text, $"{name}.py", Find);
        Assert.Empty(script.Errors);
        return script;
    }

    private static string Root()
    {
        string folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Iridium.Actors.sln"))) folder = Path.GetDirectoryName(folder)!;
        return folder;
    }
}
