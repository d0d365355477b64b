using Iridium.Vm.Values;

namespace Iridium.Vm.Tests.Values;

/// <summary>The minimal library that hand-written programs need.</summary>
internal sealed class TinyLibrary : ILibrary
{
    public static TinyLibrary Instance { get; } = new();

    public IReadOnlyDictionary<string, Value> BuiltIns { get; } =
        new Dictionary<string, Value>
        {
            ["range"] = new NativeFunction("range", "stop, /", static (ref call) =>
                new RangeObject(0, call.Integer(0), 1)
            ),
            ["print"] = new NativeFunction("print", "*values", static (ref call) =>
            {
                call.Print(
                    string.Join(' ', call.Object<TupleObject>(0).Items.ToArray().Select(value => value.ToString()))
                        + "\n"
                );
                return Value.None;
            }),
            ["ValueError"] = Classes.Of(ErrorKind.ValueError),
        };

    public IReadOnlyDictionary<ClassObject, IReadOnlyDictionary<string, Value>> Members { get; } =
        new Dictionary<ClassObject, IReadOnlyDictionary<string, Value>>
        {
            [Classes.Of(ErrorKind.BaseException)] = new Dictionary<string, Value>
            {
                ["__new__"] = new NativeFunction("__new__", "cls, *args", static (ref call) =>
                    new ExceptionObject(call.Object<ClassObject>(0), call.Object<TupleObject>(1).Items)
                ),
            },
        };

    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, Value>> Modules { get; } =
        new Dictionary<string, IReadOnlyDictionary<string, Value>>();
}
