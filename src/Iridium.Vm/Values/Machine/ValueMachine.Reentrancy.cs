namespace Iridium.Vm.Values;

/// <remarks>Structures that contain themselves.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// Whether a function of the prelude is at work on an object in a call further out than the one that runs: so <c>repr</c>
    /// knows that a list contains itself, and a snapshot has nothing more to store.
    /// </summary>
    internal bool IsInProgress(string prelude, HeapObject first)
    {
        if (!Program.Prelude.TryGetValue(prelude, out FunctionBody? body)) return false;
        Meter.Work(Depth / 4);
        for (int depth = Depth; depth > 0; depth--)
        {
            ref Frame frame = ref Frames[depth];
            if (Program.FunctionAt(frame.Call) == body && ReferenceEquals(Stack[frame.CallerBase].Ref, first)) return true;
        }
        return false;
    }
}
