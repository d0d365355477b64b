namespace Iridium.Vm.Values;

/// <summary>
/// What hashing and comparing one program's objects depends on, apart from the objects themselves. It is part of a
/// snapshot.
/// </summary>
internal struct HeapContext
{
    /// <summary>
    /// The seed for string hashes. It is per program, so that untrusted input cannot be crafted to collide.
    /// </summary>
    public int Seed;

    /// <summary>The library's arithmetic context, such as the decimal precision, or null until first use.</summary>
    public HeapObject? ArithmeticContext;

    /// <summary>The most recent identity that an object has received.</summary>
    public int LastIdentity;

    private Dictionary<HeapObject, int>? _shared;

    public int NewIdentity() => ++LastIdentity;

    /// <summary>
    /// Returns the identity of a library type or function. These objects are shared, so each program numbers them
    /// separately.
    /// </summary>
    public int IdentityOfShared(HeapObject item)
    {
        _shared ??= new Dictionary<HeapObject, int>(ReferenceEqualityComparer.Instance);
        if (!_shared.TryGetValue(item, out int identity))
        {
            identity = NewIdentity();
            _shared[item] = identity;
        }
        return identity;
    }

    /// <summary>Takes the seed and the identities of a program whose objects move to this one.</summary>
    public void TakeIdentitiesFrom(in HeapContext other)
    {
        Seed = other.Seed;
        LastIdentity = other.LastIdentity;
        _shared = other._shared?.ToDictionary();
    }

    public void VisitSharedIdentities(IFieldVisitor fields)
    {
        int count = _shared?.Count ?? 0;
        fields.Visit(ref count);
        KeyValuePair<HeapObject, int>[] known = _shared is null ? [] : [.. _shared];
        for (int index = 0; index < count; index++)
        {
            (Value item, int identity) = fields.IsReading
                ? (default, 0)
                : ((Value)known[index].Key, known[index].Value);
            fields.Visit(ref item);
            fields.Visit(ref identity);
            if (fields.IsReading && item.Ref is HeapObject shared)
                (_shared ??= new Dictionary<HeapObject, int>(ReferenceEqualityComparer.Instance))[shared] = identity;
        }
    }
}
