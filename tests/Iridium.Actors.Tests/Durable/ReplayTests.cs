using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Iridium.Vm.Values;
using Record = Iridium.Actors.Records.Record;

namespace Iridium.Actors.Tests;

/// <summary>What comes unasked happens again in a later life at the same instruction, however its slices
/// fall.</summary>
public sealed class ReplayTests
{
    private const string Source = """
        import time
        count, kept = 0, []

        def step(number): return sorted([number, 1], key=abs)

        def spin():
            global count
            while True:
                count += 1
                if count % 3: step(count)

        def nap():
            global count
            count += 1
            time.sleep(5)
            count = 0

        def grow():
            global count
            count = 0
            while True: kept.append(str(len(kept)) * 100)

        def state(): return count, len(kept)
        """;

    private static readonly Definition Definition = new(CrashingWorld.Definition)
    {
        File = "program.py", Serves = true, CallFuel = 50_000, HeapBytes = 200_000, LibraryVersion = "0.9.0",
    };

    private readonly List<Record> _journal = [];

    [Fact]
    public void Calls_that_were_cut_off_leave_the_same_variables_in_every_life()
    {
        VerifiedImage image = CrashingWorld.ImageOf(Source);
        var run = new DurableRun(Definition, image, null);
        List<(Saved? Saved, int Records)> saves = [(null, 0)];
        Call(run, "spin", "nap", "spin", "state", "grow", "state");
        for (int slice = 0; !run.IsWaiting; slice++)
        {
            Assert.Null(run.Run(Interpreter.Instance, 1009, default));
            if (slice == 20) _journal.Add(run.CutOff());
            if (run.WantsHost)
                _journal.Add(run.Answer(run.Calls!.AnswerOf(Task.FromCanceled<object?>(new(canceled: true)))));
            if (slice % 4 == 0) saves.Add((CrashingWorld.Stored(run.Save()), _journal.Count));
        }
        CallAnswer[] answers = [.. run.Senders.AnswersFor("me", 0)];
        Assert.Equal(
            [CallFailure.Timeout, CallFailure.Timeout, CallFailure.Limit, 0, CallFailure.Limit, 0],
            answers.Select(answer => (CallFailure)answer.Reason));
        Assert.Equal(("Fuel", "Memory", answers[3].Value), (answers[2].Type, answers[4].Type, answers[5].Value));
        Assert.True(((TupleObject)DataReader.ToValue(Meter.Unlimited(), answers[3].Value.Memory).Ref!)[0].Bits > 100);

        var random = new Random(1);
        foreach (IEngine engine in new IEngine[] { Interpreter.Instance, new JitEngine(hotFuel: 1) })
        foreach ((Saved? saved, int records) in saves)
        {
            var later = new DurableRun(Definition, image, saved);
            foreach (Record record in _journal.Skip(records)) later.Replay(record);
            while (!later.IsWaiting) later.Run(engine, random.Next(1, 5000), default);
            Assert.Equal(answers, later.Senders.AnswersFor("me", 0));
            Assert.Equal(run.Instructions, later.Instructions);
        }
    }

    /// <summary>Another program stands for a library that computes something else.</summary>
    [Theory]
    [InlineData("time.sleep(6)", "it calls time.sleep() with other arguments")]
    [InlineData("time.time()", "it asks for the time where it called its host")]
    [InlineData("pass", "it does not ask for all that it was told")]
    public void A_record_that_does_not_fit_stops_the_program_and_names_both_versions(string instead, string why)
    {
        var run = new DurableRun(Definition, CrashingWorld.ImageOf(Source), null);
        Call(run, "nap");
        run.Run(Interpreter.Instance, 10_000, default);
        _journal.Add(run.Answer(run.Calls!.AnswerOf(Task.FromResult<object?>(null))));
        _journal.Add(new Record { Life = new Life { LibraryVersion = DurableHost.Version } });

        var later = new DurableRun(Definition, CrashingWorld.ImageOf(Source.Replace("time.sleep(5)", instead)), null);
        _journal.ForEach(later.Replay);
        Assert.Contains(
            $"{why}: Iridium 0.9.0 stored its records, and this is {DurableHost.Version}",
            Assert.Throws<InvalidDataException>(() => later.Run(Interpreter.Instance, 10_000, default)).Message);
    }

    [Fact]
    public void A_program_that_begins_again_has_new_keys_and_keeps_what_it_was_told()
    {
        var host = new HostFunctions().Add("key", (IdempotencyKey key) => key.Number);
        VerifiedImage image = CrashingWorld.ImageOf("import host\nprint(host.key())", host);
        var run = new DurableRun(CrashingWorld.Definition, image, null, host);
        while (run.Output.End < 4)
        {
            if (run.WantsHost) _journal.Add(run.Answer(run.Calls!.AnswerOf(run.Calls.CallHost(default))));
            if (run.IsOver) _journal.Add(run.Restart([]));
            run.Run(Interpreter.Instance, 100_000, default);
        }
        var later = new DurableRun(CrashingWorld.Definition, image, null);
        _journal.ForEach(later.Replay);
        later.Run(Interpreter.Instance, 1_000_000, default);
        Assert.Equal("1\n2\n", $"{later.Output}");
    }

    [Fact]
    public void Senders_are_known_for_a_day_however_many_there_are()
    {
        var senders = new Senders([]);
        Input[] inputs = [.. Enumerable.Range(0, 1442).Select(minute => new Input { Sender = $"{minute}", Number = 1, At = minute * 60_000L })];
        Array.ForEach(inputs, senders.Add);
        Assert.Equal(inputs[1..], inputs.Where(new Senders(senders.Save()).Knows));
    }

    private void Call(DurableRun run, params string[] functions)
    {
        ByteString none = ByteString.CopyFrom(ProgramCalls.Arguments(ValueReader.For(Naming.Default), []));
        _journal.Add(run.Receive(new Input
        {
            Sender = "me", Number = functions.Length,
            Calls = { functions.Select(name => new Call { Function = name, Arguments = none }) },
        })!);
    }
}
