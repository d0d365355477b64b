namespace Iridium.Vm.Values;

/// <summary>A binary search by a condition, which .NET offers only for a comparison with a value.</summary>
internal static class Bisection
{
    /// <summary>Counts the leading indexes that meet a condition. No index after one that fails may meet it.</summary>
    /// <param name="state">What the condition needs. A closure would be allocated for each search.</param>
    public static int CountLeading<T>(int count, T state, Func<T, int, bool> condition)
    {
        int low = 0;
        for (int high = count; low < high; )
        {
            int middle = (low + high) / 2;
            if (condition(state, middle))
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }
}
