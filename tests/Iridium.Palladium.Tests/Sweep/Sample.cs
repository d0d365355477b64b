using Iridium.Palladium.Library;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>An argument for the sweep. It is made again whenever a call may have changed it.</summary>
/// <param name="name">For reports.</param>
/// <param name="make">Gets the size.</param>
/// <param name="isLarge">Whether it depends on the size.</param>
internal sealed class Sample(string name, Func<int, Value> make, bool isLarge = false)
{
    private readonly Dictionary<int, (Value Value, long Fingerprint)> _made = [];

    public string Name => isLarge ? $"<{name}>" : name;

    public bool IsLarge => isLarge;

    public static Sample Of(string name, Value value) => new(name, _ => value);

    public Value Fresh(int size) => make(size);

    public Value Get(int size)
    {
        if (!isLarge)
            size = 0;
        if (_made.TryGetValue(size, out var known) && known.Fingerprint == FingerprintOf(known.Value))
            return known.Value;
        Value value = make(size);
        _made[size] = (value, FingerprintOf(value));
        return value;
    }

    /// <summary>
    /// Call it after a call that the sample was given to, and that may have changed it in a way that does not show.
    /// </summary>
    public void Invalidate()
    {
        foreach ((int size, (Value value, _)) in _made)
            if (value.Ref is NativeIterator or GeneratorObject || !isLarge && value.Ref is HeapObject)
                _made.Remove(size);
    }

    private static long FingerprintOf(Value value) =>
        value.Ref switch
        {
            ListObject list => list.Count,
            ByteArrayObject bytes => bytes.Count,
            HashTable table => table.Count + 31L * table.End,
            IteratorObject iterator => iterator.Position,
            ExceptionObject exception => exception.Arguments.Count + exception.Traceback.Count / 64,
            Palladium.Library.Modules.Collections.DequeObject deque => deque.Count,
            MemoryView view => view.IsReleased ? 0 : 1,
            HeapObject item => item.Size,
            _ => 0,
        };
}
