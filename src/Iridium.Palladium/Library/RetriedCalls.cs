using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Retries a native call after user code has converted an argument to plain data.</summary>
internal static class RetriedCalls
{
    /// <param name="prelude">
    /// The prelude function that converts the argument and retries the call with positional arguments.
    /// </param>
    public static Value After(ref NativeCall call, string prelude, int place)
    {
        int count = call.Count;
        while (!call[count - 1].IsBound)
            count--;
        Value[] arguments = call.Meter.Scratch<Value>(count);
        for (int index = 0; index < count; index++)
            arguments[index] = call[index];
        return call.Defer(prelude, call.Function!, place, new TupleObject(arguments));
    }

    /// <summary>Gives a method its key, which is its first argument, after any <c>__index__</c> has run.</summary>
    public static Native WithIndex(Native method) =>
        (ref call) => NeedsIndex(call.Machine, call[1]) ? After(ref call, "with_index", 1) : method(ref call);

    /// <summary>Whether a key, or part of a slice, must be converted by <c>__index__</c>.</summary>
    public static bool NeedsIndex(ValueMachine machine, Value key) =>
        key.Ref is SliceObject slice
            ? HasIndex(machine, slice.Start) || HasIndex(machine, slice.Stop) || HasIndex(machine, slice.Step)
            : HasIndex(machine, key);

    private static bool HasIndex(ValueMachine machine, Value value) =>
        value.Ref is InstanceObject { Payload.IsBound: false }
        && machine.Members.FindMember(value, "__index__").IsBound;
}
