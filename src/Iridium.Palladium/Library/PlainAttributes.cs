using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Attributes of instances that natives may read and set, since no code of the program stands behind them.</summary>
internal static class PlainAttributes
{
    /// <summary>What an instance holds itself; unbound if there is no such attribute, or if its class may say something else.</summary>
    public static Value Find(ValueMachine machine, Value target, string name) =>
        target.Ref is InstanceObject instance && !IsHidden(machine, instance.Class, name)
            && machine.FindMember(instance.Class, "__getattribute__").Ref is not (FunctionObject or InstanceObject)
            ? instance.GetAttribute(name) : default;

    /// <summary>Whether an attribute of a class's objects can be set at once.</summary>
    /// <param name="machine">Knows the members of classes.</param>
    /// <param name="type">The class.</param>
    /// <param name="name">The attribute.</param>
    /// <param name="isRaw">Whether the class's own <c>__setattr__</c> is passed over.</param>
    public static bool CanSet(ValueMachine machine, ClassObject type, string name, bool isRaw) =>
        type.Allows(name) && !IsHidden(machine, type, name)
        && (isRaw || machine.FindMember(type, "__setattr__").Ref is not FunctionObject);

    /// <summary>Whether a property, or another object with <c>__get__</c>, stands before the attribute.</summary>
    private static bool IsHidden(ValueMachine machine, ClassObject type, string name) =>
        machine.FindMember(type, name).Ref is PropertyObject or InstanceObject;
}
