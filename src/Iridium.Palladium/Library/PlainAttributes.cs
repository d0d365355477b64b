using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Instance attributes that native functions can read and set directly, because no user code intercepts them.
/// </summary>
internal static class PlainAttributes
{
    /// <summary>
    /// Returns an instance attribute or a named tuple's field, or an unbound value if it is missing or its class might
    /// intercept it.
    /// </summary>
    public static Value Find(ValueMachine machine, Value target, string name) =>
        target.Object switch
        {
            { Class.OverridesClass: true } => default,
            InstanceObject instance when !IsHidden(machine, instance.Class, name) => instance.GetAttribute(name),
            TupleObject tuple when machine.Members.FindMember(tuple.Class, name).Ref is TupleField field => field.Of(
                tuple
            ),
            _ => default,
        };

    /// <summary>Whether an instance attribute can be set directly.</summary>
    /// <param name="isRaw">Whether to bypass the class's <c>__setattr__</c>.</param>
    public static bool CanSet(ValueMachine machine, ClassObject type, string name, bool isRaw) =>
        type.Allows(name)
        && !IsHidden(machine, type, name)
        && (isRaw || machine.Members.FindMember(type, "__setattr__").Ref is not FunctionObject);

    /// <summary>Whether a property or another descriptor takes precedence over the attribute.</summary>
    private static bool IsHidden(ValueMachine machine, ClassObject type, string name) =>
        machine.Members.FindMember(type, name).Ref is var member
        && (
            member is PropertyObject
            || member is InstanceObject descriptor && descriptor.Class.Has(ClassTraits.DataDescriptor)
        );
}
