using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The members of <c>type</c> in addition to those that the VM defines.</summary>
internal static class TypeMembers
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__dict__", (ref call) => new MappingProxy(MembersOf(ref call)) },
            { "__or__", "self, value, /", (ref call) => UnionType.Unite(ref call, call[0], call[1]) },
            { "__ror__", "self, value, /", (ref call) => UnionType.Unite(ref call, call[1], call[0]) },
        };

    private static DictObject MembersOf(ref NativeCall call)
    {
        var type = call.Object<ClassObject>(0);
        if (type.Attributes is { } own)
            return own;
        var members = new DictObject(call.Heap);
        if (!call.Machine.Library.Members.TryGetValue(type, out IReadOnlyDictionary<string, Value>? known))
            return members;
        call.Meter.Loop(known.Count);
        foreach ((string name, Value member) in known)
            members.Set(call.Heap, name, member);
        return members;
    }
}
