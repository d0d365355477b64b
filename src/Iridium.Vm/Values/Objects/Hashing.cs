namespace Iridium.Vm.Values;

/// <summary>How instances of a class are hashed.</summary>
internal enum Hashing : byte
{
    /// <summary>By content for immutable built-in data; otherwise by identity.</summary>
    Plain,

    /// <summary>The class defines <c>__hash__</c>.</summary>
    UserDefined,

    /// <summary>An enum: its <c>__hash__</c> is the library's, which hashes the member's name.</summary>
    ByName,

    /// <summary>Unhashable: instances are mutable, or the class defines only <c>__eq__</c>.</summary>
    Unhashable,
}
