using System.Text;
using Google.Protobuf;
using Iridium.Actors.Records;
using Iridium.Palladium;
using Iridium.Palladium.Library;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Record = Iridium.Actors.Records.Record;

namespace Iridium.Actors.Tests;

/// <summary>
/// A journal, a sender of lines and a subscriber around a durable program whose node dies whenever a test wants it.
/// What the subscriber has seen stays seen.
/// </summary>
internal sealed class CrashingWorld(string source, IEngine engine, params string[] lines)
{
    private readonly VerifiedImage _image = ImageOf(source);
    private readonly List<Record> _journal = [];
    private readonly Queue<Record> _onTheWay = [];
    private readonly StringBuilder _seen = new();
    private Saved? _saved;
    private int _savedAt;
    private int _linesStored;
    private DateTimeOffset _now = DateTimeOffset.UnixEpoch;
    private DurableRun _run = null!;

    public static Definition Definition { get; } = new()
    {
        Arguments = { "9" }, Id = ByteString.CopyFrom(new byte[16]), HeapBytes = 1 << 20, StackSlots = 1 << 10,
    };

    public string Seen => _seen.ToString();

    /// <summary>In assembly, or in Python.</summary>
    public static VerifiedImage ImageOf(string source, HostFunctions? host = null) =>
        source.StartsWith(".data", StringComparison.Ordinal)
        ? Verifier.Verify(LocalNode.Assemble(source).Image).Image!
        : Verifier.Verify(PythonScript.Compile(source, "program.py", host: host).Image!, Vm.Isa.Limits.Default,
            StandardLibrary.Instance).Image!;

    /// <summary>Through bytes, as in a real store.</summary>
    public static T Stored<T>(T message)
        where T : IMessage
    {
        var serializer = new RecordSerializer(null!);
        return (T)serializer.FromBinary(serializer.ToBinary(message), serializer.Manifest(message));
    }

    public IReadOnlyList<Record> Journal => _journal;

    public bool IsOver => _run.IsOver && _run.RecordsOnTheWay == 0 && _seen.Length == _run.Output.End;

    /// <summary>What the program prints when nobody disturbs it.</summary>
    public static string Undisturbed(string source, params string[] lines)
    {
        var world = new CrashingWorld(source, Interpreter.Instance, lines);
        world.Recover();
        while (!world.IsOver)
        {
            world.Step(1000);
            world.Store();
        }
        return world.Seen;
    }

    /// <summary>A new life, from what is stored. Records that were on their way are lost.</summary>
    public void Recover()
    {
        _onTheWay.Clear();
        _run = new DurableRun(Definition, _image, _saved is null ? null : Stored(_saved));
        foreach (Record record in _journal.Skip(_savedAt)) _run.Replay(Stored(record));
    }

    /// <summary>The program runs, gets its next line, and the subscriber sees what it may.</summary>
    public void Step(long fuel)
    {
        _now += TimeSpan.FromMilliseconds(1);
        if (_linesStored < lines.Length
            && _run.Receive(
                new Input { Sender = "me", Number = _linesStored + 1, Lines = { lines[_linesStored] } }) is { } input)
            _onTheWay.Enqueue(input);
        if (_run.Run(engine, fuel, _now) is { } record) _onTheWay.Enqueue(record);
        See();
    }

    /// <summary>The journal takes what was on its way.</summary>
    /// <param name="isTold">Whether the program lives to hear of it.</param>
    public void Store(bool isTold = true)
    {
        while (_onTheWay.TryDequeue(out Record? record))
        {
            _journal.Add(record);
            if (record.Input is { } input) _linesStored = (int)input.Number;
            if (isTold) _run.Stored();
        }
        if (isTold) See();
    }

    /// <summary>A snapshot, while records may be on their way.</summary>
    public void Save()
    {
        Saved saved = _run.Save();
        Store();
        (_saved, _savedAt) = (saved, _journal.Count);
    }

    private void See()
    {
        while (_run.Output.Read(_seen.Length, 7) is { Length: > 0 } text) _seen.Append(text);
    }
}
