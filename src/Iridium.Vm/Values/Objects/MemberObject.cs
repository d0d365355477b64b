namespace Iridium.Vm.Values;

/// <summary>The descriptor for a name in <c>__slots__</c>. The instance holds the value.</summary>
internal sealed class MemberObject(string name) : LibraryObject(Type)
{
    /// <summary>As for an identifier. The names of slots are hashed and copied at no price.</summary>
    public const int MaxNameLength = 255;

    private string? _name = name;

    public static ClassObject Type { get; } =
        new("member_descriptor", "types", Classes.Object, () => new MemberObject(""));

    public static MemberTable Members { get; } =
        new()
        {
            { "__name__", static (ref call) => NameOf(ref call) },
            {
                "__get__",
                "self, instance, owner=None, /",
                static (ref call) =>
                    call[1].IsNone ? call[0]
                    : call.Object<InstanceObject>(1).GetAttribute(NameOf(ref call)) is { IsBound: true } found ? found
                    : call.Machine.Attributes.RaiseNoAttribute(call[1], NameOf(ref call))
            },
            { "__set__", "self, instance, value, /", Set },
            {
                "__delete__",
                "self, instance, /",
                static (ref call) =>
                    call.Object<InstanceObject>(1).RemoveAttribute(call.Heap, NameOf(ref call))
                        ? Value.None
                        : call.Raise(ErrorKind.AttributeError, NameOf(ref call))
            },
        };

    [Bounded("ClassFactory limits it to MaxNameLength.")]
    public string Name => _name!;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _name);

    [Bounded("It is the name of a slot.")]
    private static string NameOf(ref NativeCall call) => call.Object<MemberObject>(0).Name;

    private static Value Set(ref NativeCall call)
    {
        var instance = call.Object<InstanceObject>(1);
        if (!instance.Class.Allows(NameOf(ref call)))
            return call.Machine.Attributes.RaiseNoAttribute(instance, NameOf(ref call));
        instance.SetComputedAttribute(call.Machine, NameOf(ref call), call[2]);
        return Value.None;
    }
}
