namespace Iridium.Vm.Values;

/// <remarks>Self-referential structures.</remarks>
public sealed unsafe partial class ValueMachine
{
    /// <summary>
    /// Whether an outer call of a prelude function is already processing an object. This lets <c>repr</c> detect a list
    /// that contains itself without extra state in snapshots.
    /// </summary>
    internal bool IsInProgress(string prelude, HeapObject first)
    {
        if (Program.FindPrelude(prelude) is not { } body)
            return false;
        Meter.Work(Depth / 4);
        for (int depth = Depth; depth > 0; depth--)
        {
            if (Program.FunctionAt(Frames[depth].Call) == body && ReferenceEquals(RegisterOf(depth - 1, 0).Ref, first))
                return true;
        }
        return false;
    }
}
