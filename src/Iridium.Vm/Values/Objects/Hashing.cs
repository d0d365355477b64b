namespace Iridium.Vm.Values;

/// <summary>How instances of a class are hashed.</summary>
internal enum Hashing : byte
{
    /// <summary>By content for immutable built-in data; otherwise by identity.</summary>
    Plain,

    /// <summary>The class defines <c>__hash__</c>.</summary>
    UserDefined,

    /// <summary>Unhashable: instances are mutable, or the class defines only <c>__eq__</c>.</summary>
    Unhashable,
}
