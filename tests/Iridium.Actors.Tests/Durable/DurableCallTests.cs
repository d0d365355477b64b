using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;
using Record = Iridium.Actors.Records.Record;

namespace Iridium.Actors.Tests;

/// <summary>The promise to those who call a durable program, without actors: whenever its node dies, each call runs
/// once, and an answer that somebody saw stays what it was.</summary>
public sealed class DurableCallTests
{
    private const string Shop = """
        import random, time
        from host import charge

        sold = []

        def buy(cents):
            lucky = random.random() > 0.5
            receipt = charge(cents // 2 if lucky else cents)
            sold.append(receipt)
            return len(sold), receipt, time.time()

        def all(): return sold
        """;

    private static readonly Definition Definition = new()
    {
        File = "shop.py", Id = ByteString.CopyFrom(new byte[16]), HeapBytes = 1 << 20, StackSlots = 1 << 10,
        Serves = true,
        CallFuel = 1_000_000,
    };

    private readonly VerifiedImage _image;
    private readonly HostFunctions _host;

    /// <summary>What was charged, by the key under which the bank knows it.</summary>
    private readonly Dictionary<string, long> _charged = [];
    private readonly List<Record> _journal = [];
    private readonly List<Record> _onTheWay = [];
    private readonly Dictionary<long, string> _seen = [];
    private DurableRun _run = null!;
    private Saved? _saved;
    private int _clock;

    public DurableCallTests()
    {
        _host = new HostFunctions().Add("charge", (long cents, IdempotencyKey key) =>
        {
            if (_charged.TryGetValue($"{key}", out long known)) Assert.Equal(known, cents);
            return $"r-{_charged[$"{key}"] = cents}";
        });
        PythonScript script = PythonScript.Compile(Shop, "shop.py", host: _host);
        Assert.Empty(script.Errors);
        _image = Verifier.Verify(script.Image!, Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_call_runs_once_whenever_the_node_dies(bool isSaved)
    {
        for (int steps = 1; steps < 60; steps++)
        {
            Reset();
            for (int step = 0; step < steps; step++)
            {
                if (step == steps / 2 && isSaved) Save();
                Step(60);
            }
            // What was on its way at the end is lost, or stored without anybody's hearing of it.
            if (steps % 2 == 0) _onTheWay.Clear();
            Recover();
            while (_seen.Count < 4) Step(5000);
            Assert.Equal(3, _charged.Count);
            Assert.Equal($"['{string.Join("', '", _charged.Values.Select(cents => $"r-{cents}"))}']", _seen[4]);
        }
    }

    private void Reset()
    {
        _charged.Clear();
        _journal.Clear();
        _onTheWay.Clear();
        _seen.Clear();
        _saved = null;
        Recover();
    }

    private void Recover()
    {
        _journal.AddRange(_onTheWay);
        _onTheWay.Clear();
        _run = new DurableRun(Definition, _image, _saved?.Clone(), _host);
        foreach (Record record in _journal) _run.Replay(record.Clone());
    }

    private void Save()
    {
        Store();
        _saved = _run.Save().Clone();
        _journal.Clear();
    }

    /// <summary>The callers send what was not answered; the program runs; what is on its way is stored a step
    /// later.</summary>
    private void Step(long fuel)
    {
        Store();
        for (int number = 1; number <= 4; number++)
        {
            var call = new Call
            {
                Function = number < 4 ? "buy" : "all",
                Arguments = ByteString.CopyFrom(
                    ProgramCalls.Arguments(ValueReader.For(Naming.Default), number < 4 ? [100 * number] : [])),
            };
            Write(_run.Receive(new Input { Sender = "me", Number = number, Calls = { call } }));
        }
        if (_run.WantsHost && _onTheWay.Count == 0)
            Write(_run.Answer(_run.Calls!.AnswerOf(_run.Calls.CallHost(default))));
        Write(_run.Run(Interpreter.Instance, fuel, DateTimeOffset.UnixEpoch.AddSeconds(++_clock)));
        if (_onTheWay.Count > 0) return;
        foreach (CallAnswer answer in _run.Senders.AnswersFor("me", 0))
        {
            Assert.Equal(0, answer.Reason);
            string text = answer.Value.ToBase64();
            if (answer.Number == 4)
            {
                Value value = DataReader.ToValue(Meter.Unlimited(), answer.Value.ToByteArray());
                text = $"['{string.Join("', '", new ValueWriter(Naming.Default).Write<string[]>(value))}']";
            }
            if (_seen.TryGetValue(answer.Number, out string? known)) Assert.Equal(known, text);
            _seen[answer.Number] = text;
        }
    }

    private void Store()
    {
        _journal.AddRange(_onTheWay);
        foreach (Record _ in _onTheWay) _run.Stored();
        _onTheWay.Clear();
    }

    private void Write(Record? record)
    {
        if (record is not null) _onTheWay.Add(record.Clone());
    }
}
