using System.Collections;
using System.Runtime.CompilerServices;

namespace Iridium.Simulator.Model;

/// <summary>An immutable list that equals another with the same items, so that records can be compared.</summary>
[CollectionBuilder(typeof(Seq), nameof(Seq.Create))]
internal sealed class Seq<T>(T[] items) : IReadOnlyList<T>
{
    private int? _hash;

    public int Count => items.Length;

    public T this[int index] => items[index];

    public Seq<T> Without(Func<T, bool> matches) => [.. items.Where(one => !matches(one))];

    public Seq<T> Change(Func<T, bool> matches, Func<T, T> change) =>
        [.. items.Select(one => matches(one) ? change(one) : one)];

    public IEnumerator<T> GetEnumerator() => items.AsEnumerable().GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override bool Equals(object? obj) => obj == this || (obj is Seq<T> other && items.SequenceEqual(other));

    public override int GetHashCode() => _hash ??= items.Aggregate(0, HashCode.Combine);

    public override string ToString() => $"[{string.Join(", ", items)}]";
}

internal static class Seq
{
    public static Seq<T> Create<T>(ReadOnlySpan<T> items) => new([.. items]);
}
