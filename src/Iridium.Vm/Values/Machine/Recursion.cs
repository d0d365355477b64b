namespace Iridium.Vm.Values;

/// <summary>Enforces a program's recursion limit, which the frames of the library do not count toward.</summary>
internal static unsafe class Recursion
{
    /// <summary>The library frames allowed per user frame. Library code can also recurse without bound.</summary>
    private const int MaxLibraryFrames = 10;

    /// <summary>
    /// Library frames do not count. The result must not depend on the array's capacity, which snapshots do not record.
    /// </summary>
    [Bounded("The array doubles, and the depth is at most twice MaxRecursion.")]
    public static bool TryMakeRoomForFrame(ValueMachine machine)
    {
        ref CallStack stack = ref machine.Stack;
        int depth = stack.Depth;
        int limit = stack.RecursionLimit;
        int library = 0;
        // Always allow the first frame, because an error needs a frame to be raised in.
        if (depth > 0 && depth + 1 >= limit)
        {
            if (depth < limit)
                CountLibraryFrames(machine);
            library = stack.Current.LibraryFrames;
            int maxLibrary = Math.Min(MaxLibraryFrames * limit, CallStack.MaxRecursion);
            if (depth + 1 >= limit + Math.Min(library, maxLibrary))
            {
                machine.Meter.Debt += depth;
                return false;
            }
            if (depth < limit)
                machine.Meter.Debt += depth / 8;
            if (IsLibrary(machine, machine.Next))
                library++;
        }
        if (depth + 1 == stack.Frames.Length)
            Array.Resize(ref stack.Frames, Math.Min(2 * stack.Frames.Length, (1 + MaxLibraryFrames) * limit));
        stack.PlainFrames = Math.Min(stack.Frames.Length, limit);
        stack.Frames[depth + 1].LibraryFrames = library;
        return true;
    }

    public static void SetLimit(ValueMachine machine, int limit)
    {
        machine.Stack.RecursionLimit = limit;
        machine.Stack.PlainFrames = Math.Clamp(limit, 0, machine.Stack.Frames.Length);
        if (machine.Stack.Depth >= limit)
            CountLibraryFrames(machine);
    }

    private static void CountLibraryFrames(ValueMachine machine)
    {
        for (int depth = 2; depth <= machine.Stack.Depth; depth++)
            machine.Stack.Frames[depth].LibraryFrames =
                machine.Stack.Frames[depth - 1].LibraryFrames
                + (IsLibrary(machine, machine.Stack.Frames[depth].Call) ? 1 : 0);
    }

    private static bool IsLibrary(ValueMachine machine, Op* op) =>
        machine.Program.Modules[machine.Program.FunctionAt(op).Code.Module].IsLibrary;
}
