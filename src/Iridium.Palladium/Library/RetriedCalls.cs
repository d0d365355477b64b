using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Calls that are made again, once code of the program has turned an argument into plain data.</summary>
internal static class RetriedCalls
{
    /// <param name="call">The call that ends with it.</param>
    /// <param name="prelude">What turns the argument and calls the same function again, with its arguments by position.</param>
    /// <param name="place">Which argument.</param>
    public static Value After(ref NativeCall call, string prelude, int place)
    {
        int count = call.Count;
        while (!call[count - 1].IsBound) count--;
        var arguments = new Value[count];
        for (int index = 0; index < count; index++) arguments[index] = call[index];
        return call.Defer(prelude, call.Function!, place, new TupleObject(arguments));
    }

    /// <summary>Whether a key is, or a slice has, an object that its <c>__index__</c> makes an integer of.</summary>
    public static bool NeedsIndex(ValueMachine machine, Value key) => key.Ref is SliceObject slice
        ? HasIndex(machine, slice.Start) || HasIndex(machine, slice.Stop) || HasIndex(machine, slice.Step)
        : HasIndex(machine, key);

    private static bool HasIndex(ValueMachine machine, Value value) =>
        value.Ref is InstanceObject { Payload.IsBound: false } && machine.FindMember(value, "__index__").IsBound;
}
