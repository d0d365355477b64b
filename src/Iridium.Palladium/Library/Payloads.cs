using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Instances of classes that derive from an immutable built-in type, such as <c>class Celsius(float)</c>.</summary>
internal static class Payloads
{
    public static MemberTable Table { get; } = new()
    {
        { "__getnewargs__", "self, /", static (ref call) => new TupleObject(PlainData.Unwrap(call[0])) },
    };

    /// <summary>Ends a call of <c>__new__</c>.</summary>
    /// <param name="call">The call that ends with it.</param>
    /// <param name="type">The class that is called: the built-in one, or one of the program.</param>
    /// <param name="value">The built-in value. Unbound if the program makes it, or if something was raised.</param>
    public static Value Give(ref NativeCall call, ClassObject type, Value value)
    {
        if (type.IsBuiltIn) return value;
        if (value.IsBound)
        {
            call.Meter.Take(InstanceObject.BytesFor(type));
            return new InstanceObject(type, value);
        }
        return call.Machine.Outcome == NativeOutcome.Deferred ? call.Machine.TryDeferred("make_instance", type) : default;
    }

    /// <summary>For the prelude: the same once the value is there.</summary>
    public static Value Wrap(ref NativeCall call) => Give(ref call, call.Object<ClassObject>(0), PlainData.Unwrap(call[1]));
}
