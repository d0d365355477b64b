namespace Iridium.Vm.Values;

/// <summary>
/// The protocols that a class implements in Python. Where it has none, the VM uses the built-in behavior without a
/// lookup.
/// </summary>
[Flags]
internal enum ClassTraits
{
    /// <summary>The traits have been determined since the class's members last changed.</summary>
    Known = 1,

    /// <summary>Instances are mutable built-in data, or <c>__hash__</c> is None.</summary>
    Unhashable = 2,
    Hash = 4,
    Equality = 8,
    Inequality = 16,
    Ordering = 32,

    /// <summary><c>__class__</c> or <c>__getattribute__</c>, with which a proxy poses as another class.</summary>
    ClassOverride = 64,
    Truth = 128,
    Length = 256,
    Contains = 512,
    GetItem = 1024,
    SetItem = 2048,
    Iteration = 4096,
    Call = 8192,

    /// <summary><c>__getattribute__</c>.</summary>
    GetAttribute = 16_384,

    /// <summary>See <see cref="Hashing.ByName"/>.</summary>
    HashByName = 1 << 20,

    /// <summary><c>__set__</c> or <c>__delete__</c>.</summary>
    DataDescriptor = 1 << 21,
}
