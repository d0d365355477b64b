namespace Iridium.Vm.Values;

/// <summary>
/// Numbers the traversals of one program's heap, so that each can tell which objects it has already visited.
/// </summary>
internal sealed class HeapMarks(ValueMachine machine)
{
    /// <summary>The highest mark that an object has received.</summary>
    public int Last { get; private set; }

    /// <summary>Returns a mark for a newly visited object, higher than all earlier marks.</summary>
    public int Next() => ++Last;

    /// <summary>Starts a heap traversal.</summary>
    /// <returns>A mark at least as high as that of any object.</returns>
    public int BeginTraversal()
    {
        if (Last > int.MaxValue / 2)
        {
            // Restart the numbering: give all objects the highest mark, then the lowest. No traversal reaches the spare
            // iterator.
            MemoryCounter.Mark(machine, int.MaxValue);
            MemoryCounter.Mark(machine, 0);
            Last = 0;
            machine.SpareIterator = null;
        }
        return Last;
    }

    /// <summary>
    /// Makes the marks that this machine hands out higher than any of the other's, so that it can traverse the other's
    /// objects.
    /// </summary>
    public void ContinueAfter(ValueMachine other) => Last = Math.Max(Last, other.Marks.Last);
}
