using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Formatting;

/// <summary>
/// Formats members of enums that keep the library's <c>__str__</c> and <c>__format__</c>, as those methods do.
/// </summary>
internal static class EnumText
{
    /// <returns>False, with no change, if the value's own <c>__str__</c> has to be called.</returns>
    public static bool TryAppend(ref TextBuffer buffer, ValueMachine machine, Value value)
    {
        if (value.Ref is not InstanceObject member)
            return false;
        Value method = machine.Members.FindMember(value, "__str__");
        if (machine.IsLibraryFunction(method, "ReprEnum.__str__"))
            return ScalarOf(member) is { IsBound: true } scalar
                && Representation.TryAppendText(ref buffer, machine, scalar);
        if (!machine.IsLibraryFunction(method, "Enum.__str__") || member.GetAttribute("_name_").String is not { } name)
            return false;
        buffer.Append(member.Class.Name);
        buffer.Append('.');
        buffer.Append(name);
        return true;
    }

    /// <returns>False, with no change, if the value's own <c>__format__</c> has to be called.</returns>
    public static bool TryAppend(ref TextBuffer buffer, ValueMachine machine, Value value, string specification)
    {
        if (value.Ref is not InstanceObject member)
            return false;
        Value method = machine.Members.FindMember(value, "__format__");
        bool showsValue = machine.IsLibraryFunction(method, "ReprEnum.__format__");
        if (!showsValue && !machine.IsLibraryFunction(method, "Enum.__format__"))
            return false;
        if (specification.Length == 0)
            return TryAppend(ref buffer, machine, value);
        return showsValue
            && ScalarOf(member) is { IsBound: true } scalar
            && ValueFormat.TryAppend(ref buffer, machine, scalar, specification);
    }

    private static Value ScalarOf(InstanceObject member) =>
        member.GetAttribute("_value_") is { Object: null } value ? value : default;
}
