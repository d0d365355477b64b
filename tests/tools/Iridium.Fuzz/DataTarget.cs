using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;
using Iridium.Runtime.Workers;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Fuzz;

/// <summary>Plain data is either rejected with one of two exceptions, or becomes .NET objects and JSON.</summary>
internal sealed class DataTarget : IFuzzTarget
{
    private const string Prelude = """
        import collections, dataclasses, datetime, decimal, enum, uuid, zoneinfo

        class Size(enum.Enum):
            SMALL = 1

        @dataclasses.dataclass
        class Item:
            size: Size
            name: str

        """;

    private static readonly string[] Expressions =
    [
        "[None, True, -5, 2 ** 100, 1.5, 2j, 'text', b'bytes', bytearray(b'x')]",
        "{'a': (1, 2), 3: {4, 5}, (6,): frozenset([7])}",
        "[Item(Size.SMALL, 'cup'), Size.SMALL]",
        "[datetime.datetime(2026, 1, 2, 3, tzinfo=datetime.UTC), datetime.date(2026, 1, 2), datetime.time(3, 4)]",
        "[datetime.timedelta(1, 2), datetime.datetime(2026, 1, 2, tzinfo=zoneinfo.ZoneInfo('Europe/Paris'))]",
        "[decimal.Decimal('1.25'), uuid.UUID(int=7)]",
        "[collections.deque([1]), collections.OrderedDict(a=1), collections.Counter('aa')]",
        "[collections.namedtuple('Point', 'x y')(1, 2)]",
    ];

    /// <summary>Instrumented code must not run before the fuzzer has started.</summary>
    private ValueWriter Writer => field ??= new HostFunctions().Writer;

    public IEnumerable<byte[]> CreateSeeds() => Expressions.Select(Serialize);

    public void Decode(byte[] input)
    {
        foreach (bool isPublic in (bool[])[false, true])
        {
            try
            {
                Vm.Values.Value value = DataReader.ToHostValue(input, isPublic);
                Writer.Write<JsonElement>(value);
                Writer.Write<object?>(value);
            }
            catch (Exception rejected) when (rejected is InvalidDataException or InvalidCastException) { }
        }
    }

    private static byte[] Serialize(string expression)
    {
        PythonScript script = PythonScript.Compile($"{Prelude}def create(): return {expression}");
        var machine = new PythonMachine(new ImageCache().Verify(Blob.Of(script.Image)));
        var calls = new PythonCalls(machine, Limits.Default, JsonSerializerOptions.Default, host: null);
        Interpreter.Instance.Run(machine, int.MaxValue, []);
        calls.Begin("create", PythonCalls.Arguments(ValueReader.For(Naming.Default), []), isInternal: true);
        Interpreter.Instance.Run(machine, int.MaxValue, []);
        return calls.Result(int.MaxValue);
    }
}
