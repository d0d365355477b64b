namespace Iridium.Vm.Values;

/// <summary>The members of the module type.</summary>
internal static class ModuleMembers
{
    public static MemberTable Table { get; } = new()
    {
        { "__new__", "cls, name, doc=None", New },
        { "__repr__", "self, /", static (ref call) => call.NewString(call[0].ToString()) },
    };

    private static Value New(ref NativeCall call)
    {
        var module = new ModuleObject(call.String(1), ModuleObject.Made) { Attributes = new DictObject(call.Meter) };
        module.Attributes.Set(call.Meter, "__name__", module.Name);
        module.Attributes.Set(call.Meter, "__doc__", call[2]);
        return module;
    }
}
