using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>A read-only view of a dict, such as the members of a class.</summary>
internal sealed class MappingProxy(DictObject dict) : LibraryObject(Type), ICompound
{
    private DictObject? _dict = dict;

    public static ClassObject Type { get; } =
        new("mappingproxy", "types", Classes.Object, static () => new MappingProxy(null!));

    public static MemberTable Table { get; } = MakeTable();

    /// <summary>The underlying dict, which also provides the proxy's <c>str</c>.</summary>
    public DictObject Dict => _dict!;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _dict);

    public override long? Hash(Heap heap, int seed) => throw ProgramErrors.Type("unhashable type: 'mappingproxy'");

    public override bool? IsEqual(Heap heap, Value other) =>
        PlainData.TryEquals(heap, _dict!, other.Ref is MappingProxy proxy ? proxy._dict! : other, out bool equal)
            ? equal
            : null;

    public void AddParts(Parts parts) => parts.Add("mappingproxy(").Add(_dict!).Add(")");

    private static Value New(ref NativeCall call) =>
        call[1].Ref switch
        {
            DictObject dict => new MappingProxy(dict),
            MappingProxy proxy => new MappingProxy(proxy.Dict),
            _ => call.TypeError(
                "mappingproxy() argument must be a "
                    + $"{(call.Machine.Members.FindMember(call[1], "keys").IsBound ? "dict here" : "mapping")}, not "
                    + $"{Classes.Of(call[1]).Name}"
            ),
        };

    private static MemberTable MakeTable()
    {
        var table = new MemberTable { { "__new__", "cls, mapping, /", New } };
        AddForwarded(table, "self, /", "__len__", "__iter__", "__reversed__", "copy", "keys", "values", "items");
        AddForwarded(table, "self, key, /", "__getitem__", "__contains__");
        AddForwarded(table, "self, value, /", "__or__", "__ror__");
        AddForwarded(table, "self, key, default=None, /", "get");
        return table;
    }

    private static void AddForwarded(MemberTable table, string parameters, params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
            table.Add(name, parameters, (ref call) => CallDictMethod(ref call, name));
    }

    private static Value CallDictMethod(ref NativeCall call, string name)
    {
        DictObject dict = call.Object<MappingProxy>(0).Dict;
        Value[] arguments = call.Meter.ScratchCopy<Value>(call.Arguments);
        arguments[0] = dict;
        // The dict of a class must never reach the program, whose changes to it would bypass the caches of attributes.
        if (name is "__or__" or "__ror__" && call[1].Ref is MappingProxy other)
            arguments[1] = dict.Class.IsBuiltIn ? other.Dict : DictObject.CopyOf(call.Heap, other.Dict);
        return call.Call(call.Machine.Members.FindMember(dict, name), arguments);
    }
}
