namespace Iridium.Vm.Values;

/// <summary>
/// Searches the live objects where CPython reads a reference count. A search costs fuel for every object, so a loop
/// over a large heap would be quadratic. Searches that find nothing are therefore paid from a budget, and are skipped
/// while it is overdrawn.
/// </summary>
/// <param name="allowance">
/// The fuel that each request adds to the budget, and so the most that one costs on average.
/// </param>
internal sealed class ReferenceSearch(long allowance)
{
    /// <summary>Caps the fuel that can be saved up, and so a burst of searches that find nothing.</summary>
    private const long MaxBudget = 500_000;

    private long _budget = MaxBudget;

    /// <returns>Whether a live object satisfies the predicate, or null if the search was skipped.</returns>
    public bool? Finds(ValueMachine machine, Predicate<HeapObject> isWanted)
    {
        _budget = Math.Min(MaxBudget, _budget + allowance);
        if (_budget <= 0)
            return null;
        long debt = machine.Meter.Debt;
        bool isFound = false;
        MemoryCounter.Search(machine, item => isFound |= isWanted(item));
        if (isFound)
            return true;
        _budget -= machine.Meter.Debt - debt;
        return false;
    }

    public void Visit(IFieldVisitor fields)
    {
        if (fields.IsSnapshot)
            fields.Visit(ref _budget);
    }
}
