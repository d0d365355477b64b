using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>Implements <c>*</c> for strings, bytes, lists and tuples.</summary>
internal static class Repetition
{
    /// <returns>False if the value is not an integer.</returns>
    public static bool TryCount(Value value, out long count)
    {
        Value plain = PlainData.Unwrap(value);
        count = plain.Bits;
        if (plain.Ref is BigIntegerObject)
            throw ProgramErrors.Overflow("cannot fit 'int' into an index-sized integer");
        return plain.IsIntegral;
    }

    /// <summary>Fills a span with a repeated pattern by doubling.</summary>
    public static void Fill<T>(Span<T> room, ReadOnlySpan<T> pattern)
    {
        if (room.IsEmpty)
            return;
        pattern.CopyTo(room);
        for (int done = pattern.Length; done < room.Length; )
        {
            int next = Math.Min(done, room.Length - done);
            room[..next].CopyTo(room[done..]);
            done += next;
        }
    }
}
