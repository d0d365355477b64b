using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// What the objects of one program share: the meter that they are charged to, their hash seed, their identities and
/// their caches. Code that hashes, compares or grows objects takes a heap. Code that only charges takes a
/// <see cref="Values.Meter"/>.
/// </summary>
/// <param name="meter">The meter that the objects are charged to.</param>
/// <param name="seed">The seed for string hashes.</param>
internal sealed class Heap(Meter meter, int seed = 0)
{
    /// <summary>The meter that the objects are charged to.</summary>
    public readonly Meter Meter = meter;

    /// <summary>
    /// The seed for string hashes. It is 0 in every program, so keys can be crafted to collide, which costs fuel.
    /// </summary>
    public int Seed = seed;

    /// <summary>The library's arithmetic context, such as the decimal precision, or null until first use.</summary>
    public HeapObject? ArithmeticContext;

    /// <summary>The caches, which are not part of a snapshot.</summary>
    public HeapCaches Caches;

    /// <summary>The most recent identity that an object has received.</summary>
    private int _lastIdentity;

    private Dictionary<HeapObject, int>? _sharedIdentities;

    /// <summary>For data that belongs to no program, such as constants. See <see cref="Meter.Unlimited"/>.</summary>
    public static Heap Unlimited(int seed = 0) => new(Meter.Unlimited(), seed);

    /// <summary>Indexes strings by code point, and charges the meter for that.</summary>
    public CodePoints CodePoints
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Caches.CodePoints ??= new(Meter);
    }

    /// <summary>Returns an identity that no other object of the heap has.</summary>
    public int NewIdentity() => ++_lastIdentity;

    /// <summary>
    /// Returns the identity of a library type or function. These objects are shared, so each program numbers them
    /// separately.
    /// </summary>
    public int IdentityOfShared(HeapObject item)
    {
        if (!SharedIdentities.TryGetValue(item, out int identity))
        {
            identity = NewIdentity();
            SharedIdentities[item] = identity;
        }
        return identity;
    }

    private Dictionary<HeapObject, int> SharedIdentities =>
        _sharedIdentities ??= new(ReferenceEqualityComparer.Instance);

    /// <summary>Takes the seed, the identities and the memory count of a heap whose objects move to this one.</summary>
    public void TakeStateFrom(Heap other)
    {
        Meter.TakeCountFrom(other.Meter);
        Seed = other.Seed;
        _lastIdentity = other._lastIdentity;
        _sharedIdentities = other._sharedIdentities?.ToDictionary();
    }

    /// <summary>Visits the seed, the identities and the memory count, for a snapshot or a count of objects.</summary>
    /// <param name="isInInstruction">Whether an instruction is incomplete.</param>
    public void Visit(IFieldVisitor fields, bool isInInstruction)
    {
        fields.Visit(ref Seed);
        Meter.VisitUsed(fields);
        fields.Visit(ref _lastIdentity);
        Meter.VisitHeld(fields, isInInstruction);
        VisitSharedIdentities(fields);
    }

    private void VisitSharedIdentities(IFieldVisitor fields)
    {
        int count = fields.Visit(_sharedIdentities?.Count ?? 0);
        KeyValuePair<HeapObject, int>[] known = _sharedIdentities is null ? [] : [.. _sharedIdentities];
        for (int index = 0; index < count; index++)
        {
            Value item = fields.IsReading ? default(Value) : known[index].Key;
            int identity = fields.IsReading ? 0 : known[index].Value;
            fields.Visit(ref item);
            fields.Visit(ref identity);
            if (fields.IsReading && item.Ref is HeapObject shared)
                SharedIdentities[shared] = identity;
        }
    }
}
