using System.IO.Compression;
using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Jit;
using Record = Iridium.Actors.Records.Record;

namespace Iridium.Actors.Tests;

/// <summary>
/// A started program in Python as each release stored it: image, definition, records and snapshots in the store's own
/// bytes, and what it printed. Every build goes on from each snapshot. UPDATE_GOLDEN=1 writes the file of a new
/// version; that of a released one is never written again.
/// </summary>
public sealed class ReleaseTests
{
    private const string Shop = """
        import hashlib, io, itertools, json, random, re, time
        from collections import Counter, deque
        from dataclasses import dataclass
        from datetime import datetime, timedelta
        from decimal import Decimal, getcontext
        from zoneinfo import ZoneInfo
        from host import charge

        @dataclass
        class Sale:
            what: str
            price: Decimal
            at: datetime

        getcontext().prec = 5
        numbers = (f"no. {number}" for number in itertools.count(10 ** 20))
        sales, letters, kinds, digest, log = deque(maxlen=2), Counter(), set(), hashlib.sha256(), io.StringIO()

        def buy(text):
            found = re.fullmatch(r"(\w+) (.+)", text)
            sales.append(Sale(found[1], Decimal(found[2]) / 3, datetime.now(ZoneInfo("Europe/Berlin")) + timedelta(days=1)))
            letters.update(found[1])
            kinds.add((found[1], b"x", 1.5))
            digest.update(text.encode())
            try:
                raise ValueError(sorted(sales, key=lambda sale: charge(sale.what)))
            except ValueError as error:
                time.sleep(0.001)
                log.write(json.dumps([next(numbers), random.random()]))
                print(error, found.span(2), letters, kinds, digest.hexdigest(), log.getvalue())
        """;

    [Fact]
    public async Task What_each_release_stored_goes_on_as_it_did()
    {
        string own = Path.Combine(StoredLogTests.Folder(), $"release-{DurableHost.Version}.zip");
        if (!File.Exists(own) && Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1") await Write(own);
        foreach (string file in Directory.GetFiles(StoredLogTests.Folder(), "release-*.zip").Union([own]))
        {
            using ZipArchive zip = ZipFile.OpenRead(file);
            byte[][] parts = [.. zip.Entries.Select(entry => ByteString.FromStream(entry.Open()).ToByteArray())];
            VerifiedImage image = Verifier.Verify(parts[0], Vm.Isa.Limits.Default, StandardLibrary.Instance).Image!;
            object?[] events = [null, .. parts.Zip(zip.Entries).Skip(3).Select(one => RecordSerializer.Read(one.First, one.Second.Name))];
            foreach (IEngine engine in new IEngine[] { Interpreter.Instance, new JitEngine(hotFuel: 1) })
            foreach (int from in Enumerable.Range(0, events.Length).Where(index => events[index] is not Record))
            {
                var run = new DurableRun(Definition.Parser.ParseFrom(parts[1]), image, (Saved?)events[from]);
                foreach (Record record in events[from..].OfType<Record>()) run.Replay(record);
                while (!run.IsWaiting && !run.WantsHost) Assert.Null(run.Run(engine, 10_000, default));
                Assert.Equal(System.Text.Encoding.UTF8.GetString(parts[2]), $"{run.Output}");
            }
        }
    }

    private static async Task Write(string file)
    {
        var host = new HostFunctions().Add("charge", (string what) => -what.Length);
        VerifiedImage image = CrashingWorld.ImageOf(Shop, host);
        var definition = new Definition(CrashingWorld.Definition)
        {
            File = "shop.py", Serves = true, CallFuel = 10_000_000, CallOutput = 10_000,
            LibraryVersion = DurableHost.Version,
        };
        var run = new DurableRun(definition, image, null, host);
        List<object?> events = [];
        foreach (string text in new[] { "tea 3.50", "crème 1.10", "milk 2" })
        {
            var arguments = ByteString.CopyFrom(ProgramCalls.Arguments(host.Reader, [text]));
            events.Add(run.Receive(new Input { Sender = text, Number = 1, Calls = { new Call { Function = "buy", Arguments = arguments } } }));
            while (!run.IsWaiting)
            {
                if (run.WantsHost)
                    events.Add(run.Answer(run.Calls!.AnswerOf(await Task.WhenAny(run.Calls.CallHost(default)))));
                events.Add(run.Run(Interpreter.Instance, 10_000_000, DateTimeOffset.UtcNow));
                if (text.StartsWith('c')) events.Add(run.Save());
            }
            Assert.Equal("", run.Senders.AnswersFor(text, 0).Single().Message);
        }
        var serializer = new RecordSerializer(null!);
        using ZipArchive zip = ZipFile.Open(file, ZipArchiveMode.Create);
        Add("image", image.ToBytes());
        Add("definition", definition.ToByteArray());
        Add("output", System.Text.Encoding.UTF8.GetBytes($"{run.Output}"));
        foreach ((int index, object one) in events.OfType<object>().Index())
            Add($"{index}/{serializer.Manifest(one)}", serializer.ToBinary(one));

        void Add(string name, byte[] bytes)
        {
            using Stream entry = zip.CreateEntry(name).Open();
            entry.Write(bytes);
        }
    }
}
