namespace Iridium.Vm.Values;

/// <summary>
/// Evaluates <c>isinstance</c> without a call for the metaclasses of the library: those of enums and of abstract base
/// classes.
/// </summary>
internal static class InstanceChecks
{
    /// <returns>Null if the metaclass has to be asked.</returns>
    public static bool? TryDecide(ValueMachine machine, Value value, ClassObject wanted)
    {
        ClassObject actual = machine.Introspection.TypeOf(value);
        if (actual.OverridesClass)
            return null;
        Value check =
            wanted.Class == Classes.Type ? default : machine.Members.FindMember(wanted.Class, "__instancecheck__");
        if (check.Ref is null or NativeFunction { Owner: "type" })
            return actual.IsSubclassOf(wanted);
        if (!machine.IsLibraryFunction(check, "ABCMeta.__instancecheck__"))
            return null;
        Value subclassCheck = machine.Members.FindMember(wanted.Class, "__subclasscheck__");
        if (!machine.IsLibraryFunction(subclassCheck, "ABCMeta.__subclasscheck__"))
            return null;
        // The class keeps its earlier results.
        return
            machine.Members.FindMember(wanted, "_abc_impl").Ref is TupleObject { Items: [_, { Ref: DictObject known }] }
            && known.TryFind(machine.Heap, actual, out int index)
            && index >= 0
            && known.ItemAt(index) is { IsBoolean: true } result
            ? result.Bits != 0
            : null;
    }
}
