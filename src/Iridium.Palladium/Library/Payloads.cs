using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>
/// Instances of classes that derive from an immutable built-in type, such as <c>class Celsius(float)</c>.
/// </summary>
internal static class Payloads
{
    public static MemberTable Table { get; } =
        new() { { "__getnewargs__", "self, /", (ref call) => new TupleObject(PlainData.Unwrap(call[0])) } };

    /// <summary>Completes a call of <c>__new__</c>.</summary>
    /// <param name="type">The called class: the built-in type or a subclass.</param>
    /// <param name="value">The built-in value. Unbound if user code must produce it or an exception was raised.</param>
    public static Value Give(ref NativeCall call, ClassObject type, Value value)
    {
        if (type.IsBuiltIn)
            return value;
        if (value.IsBound)
        {
            call.Meter.Take(InstanceObject.BytesFor(type));
            return new InstanceObject(type, value);
        }
        return call.Machine.Outcome == NativeOutcome.Deferred
            ? call.Machine.TryDeferred("make_instance", type)
            : default;
    }

    /// <summary>For the prelude: like <see cref="Give"/>, once the value is available.</summary>
    public static Value Wrap(ref NativeCall call) =>
        Give(ref call, call.Object<ClassObject>(0), PlainData.Unwrap(call[1]));

    /// <summary>Returns the object as an instance of the called class, which can be a subclass.</summary>
    public static Value WithClass(ref NativeCall call, LibraryObject made)
    {
        call.Meter.Take(made.Bytes);
        if (call[0].Ref is ClassObject { IsBuiltIn: false } type)
            made.Shape = type.EmptyShape;
        return made;
    }
}
