using System.Runtime.CompilerServices;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Iridium.Actors.Records;
using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Record = Iridium.Actors.Records.Record;

namespace Iridium.Actors.Tests;

/// <summary>
/// What an earlier version of Iridium stored gives the same run for ever. A log in the folder <c>StoredLogs</c> holds
/// image, definition and records as that version wrote them; what the program printed then stands beside it. They are
/// never written anew: with UPDATE_GOLDEN=1 only missing ones are.
/// </summary>
public sealed class StoredLogTests
{
    private static readonly Dictionary<string, string> Samples = new()
    {
        ["version0-count"] =
            ".data\ntext: .asciiz 'again '\n.code\nload $1 #3\nnext: prts @text\ninc $0\nlt $0 $1\ndjmpe @next\nhlt\n",
        ["version1-sum"] = DurableSamples.Sum,
        ["version1-chance"] = DurableSamples.Chance,
        ["version1-time"] = DurableSamples.Time,
    };

    public static IEnumerable<object[]> All =>
        from name in Samples.Keys from isCompiled in new[] { false, true } select new object[] { name, isCompiled };

    [Theory, MemberData(nameof(All))]
    public void A_log_gives_the_run_that_it_gave_when_it_was_written(string name, bool isCompiled)
    {
        string file = Path.Combine(Folder(), name);
        if (!File.Exists($"{file}.log") && Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            Write(file, Samples[name]);

        using FileStream log = File.OpenRead($"{file}.log");
        byte[] bytes = BytesValue.Parser.ParseDelimitedFrom(log).Value.ToByteArray();
        VerifiedImage image = Verifier.Verify(bytes, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
        Assert.Equal($"version{image.Version}", name.Split('-')[0]);
        var run = new DurableRun(Definition.Parser.ParseDelimitedFrom(log), image, null);
        while (log.Position < log.Length) run.Replay(Record.Parser.ParseDelimitedFrom(log));
        IEngine engine = isCompiled ? new JitEngine(hotFuel: 1) : Interpreter.Instance;
        while (!run.IsWaiting) Assert.Null(run.Run(engine, 1000, DateTimeOffset.MaxValue));
        Assert.Equal(File.ReadAllText($"{file}.txt"), $"{run.Output}");
    }

    private static void Write(string file, string source)
    {
        var world = new CrashingWorld(source, Interpreter.Instance, "3", "4", "5", "");
        world.Recover();
        while (!world.IsOver)
        {
            world.Step(50);
            world.Store();
        }
        using FileStream log = File.Create($"{file}.log");
        new BytesValue { Value = ByteString.CopyFrom(CrashingWorld.ImageOf(source).ToBytes()) }.WriteDelimitedTo(log);
        CrashingWorld.Definition.WriteDelimitedTo(log);
        foreach (Record record in world.Journal) record.WriteDelimitedTo(log);
        File.WriteAllText($"{file}.txt", world.Seen);
    }

    internal static string Folder([CallerFilePath] string caller = "") =>
        Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(caller)!, "StoredLogs")).FullName;
}
