using Google.Protobuf;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Tests.Runtime;

/// <summary>A replay that differs from its journal stops before anything leaves the program.</summary>
[Trait("Category", "Core")]
public sealed class ReplayTests
{
    private const string Source = """
        import host, time
        from iridium import end, me, send

        def tick(): pass

        def run(item):
            host.charge(item)
            send(tick, after=1)
            return time.time() and 1

        def close(): end(me())
        """;

    private readonly RuntimeDriver _driver = new();
    private readonly DrivenProgram _program;

    public ReplayTests()
    {
        _program = _driver.Add("program", Source);
        _driver.Call("program", "run", "a");
        _driver.Run();
        _driver.Call("program", "close");
        _driver.Run();
    }

    /// <summary>Other source stands for an engine that computes something else.</summary>
    [Theory]
    [InlineData(
        "host.charge(item)",
        "host.charge(item * 2)",
        "it calls host.charge() where it had called another function or passed other arguments"
    )]
    [InlineData("host.charge(item)", "time.time()", "it does not make a host call that it had made")]
    [InlineData("time.time() and 1", "time.time() and 2", "a call has another result than it had")]
    [InlineData("time.time() and 1", "1", "it waits where it had continued")]
    [InlineData("send(tick, after=1)", "time.time()", "it does not set a timer that had fired")]
    [InlineData("end(me())", "me() and None", "it waits where it had continued")]
    public void Other_behavior_diverges_on_any_engine(string original, string replacement, string difference)
    {
        ChangeRecords(record => record.Created?.Engine.Version = "0.0.1");

        string message = Diverges(Source.Replace(original, replacement, StringComparison.Ordinal));

        Assert.Contains($"{difference}. Iridium 0.0.1+", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Other_prices_diverge_only_on_the_engine_that_wrote_the_journal()
    {
        string dearer = Source.Replace("def tick(): pass", "def tick(): sorted('abc')", StringComparison.Ordinal);
        Assert.Contains("fuel where it had used", Diverges(dearer), StringComparison.Ordinal);

        ChangeRecords(record => record.Created?.Engine.Version = "0.0.1");
        ProgramRuntime runtime = Recover(dearer);
        Replay(runtime);
        runtime.Activate(_driver.Now);

        Assert.Equal(ProgramStatus.Completed, runtime.Execution.Status);
        Assert.Equal(
            Iridium.Runtime.Execution.Engine.Current,
            JournalEntry.Parser.ParseFrom(runtime.TakeCommit(withSnapshot: false).Entry).Records.Single().EngineChanged
        );
    }

    [Fact]
    public void A_journal_that_lacks_an_input_diverges()
    {
        StoredEntry[] original = [.. _program.Journal.Entries];
        foreach (
            JournalRecord.KindOneofCase lost in new[]
            {
                JournalRecord.KindOneofCase.CallAccepted,
                JournalRecord.KindOneofCase.HostCallCompleted,
                JournalRecord.KindOneofCase.ClockRead,
                JournalRecord.KindOneofCase.TimerFired,
                JournalRecord.KindOneofCase.Exited,
            }
        )
        {
            ChangeRecords(record =>
            {
                if (record.KindCase == lost)
                    record.ClearKind();
            });
            Diverges(Source);
            _program.Journal.Entries.Clear();
            _program.Journal.Entries.AddRange(original);
        }
    }

    [Fact]
    public void A_journal_without_its_beginning_or_with_invalid_bytes_is_corrupt()
    {
        _program.Journal.Entries.RemoveAt(0);
        Assert.Throws<InvalidDataException>(() => Recover(Source));

        _program.Journal.Entries[0] = new StoredEntry(1, default, new byte[] { 0x0A, 0xFF });
        Assert.Throws<InvalidDataException>(() => Recover(Source));
    }

    [Fact]
    public void Senders_are_remembered_for_a_week_and_their_results_for_a_day()
    {
        var table = new DeduplicationTable([]);
        for (int day = 1; day <= 9; day++)
        {
            table.Accept(day, number: 5, acknowledged: 0, day * TimeSpan.MillisecondsPerDay);
            table.Keep(day, new CallResult { Number = 5 });
        }

        var restored = new DeduplicationTable(table.Save());

        Assert.Equal(Enumerable.Range(2, 8), Enumerable.Range(1, 9).Where(sender => restored.Latest(sender) == 5));
        Assert.Equal([8, 9], Enumerable.Range(1, 9).Where(sender => restored.Find(sender, 5) is not null));
        Assert.Equal(table.Bytes, restored.Bytes);
    }

    private static void Replay(ProgramRuntime runtime)
    {
        while (runtime.IsRecovering)
            runtime.RunSlice(Interpreter.Instance, 1000, default);
    }

    private ProgramRuntime Recover(string source) =>
        _program.Journal.Recover(_program.Context with { Image = DrivenHost.Compile(source) });

    private string Diverges(string source)
    {
        ProgramRuntime runtime = Recover(source);
        string message = Assert.Throws<ReplayDivergenceException>(() => Replay(runtime)).Message;
        Assert.False(runtime.NeedsCommit);
        Assert.False(runtime.TryTakeEffect(out _));
        return message;
    }

    private void ChangeRecords(Action<JournalRecord> change)
    {
        List<StoredEntry> entries = _program.Journal.Entries;
        for (int index = 0; index < entries.Count; index++)
        {
            JournalEntry entry = JournalEntry.Parser.ParseFrom(entries[index].Data.Span);
            foreach (JournalRecord record in entry.Records)
                change(record);
            entries[index] = entries[index] with { Data = entry.ToByteArray() };
        }
    }
}
