using System.Collections.Frozen;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// The first byte of a value serialized by <see cref="DataWriter"/>. Journals store these numbers, so their meanings
/// never change.
/// </summary>
internal enum DataTag : byte
{
    Unbound = 0,
    None = 1,
    False = 2,
    True = 3,
    Integer = 4,
    BigInteger = 5,
    Float = 6,
    Complex = 7,
    String = 8,
    Bytes = 9,
    ByteArray = 10,
    List = 11,
    Tuple = 12,
    Dict = 13,
    Record = 14,
    Set = 15,
    FrozenSet = 16,

    /// <summary>An instance of a library type, followed by its fields.</summary>
    Library = 17,

    /// <summary>An instance of a user-defined class, followed by its attributes.</summary>
    Instance = 18,

    /// <summary>A member of an enum.</summary>
    Member = 19,

    /// <summary>
    /// The user-defined zone of a time: its number, the <c>tzinfo</c> if that number is new, and its results for that
    /// time.
    /// </summary>
    Zone = 20,
}

/// <summary>The library types whose instances are plain data.</summary>
internal static class DataTypes
{
    private static readonly string[] Modules = ["datetime", "decimal", "zoneinfo", "collections", "iridium"];

    private static readonly Lazy<FrozenDictionary<string, ClassObject>> ByName = new(() =>
        StandardLibrary
            .Instance.Members.Keys.Where(type => type.Create is not null && Modules.Contains(type.Module))
            .DistinctBy(type => $"{type.Module}.{type.Name}")
            .ToFrozenDictionary(type => $"{type.Module}.{type.Name}")
    );

    private static readonly Lazy<FrozenDictionary<ClassObject, string>> Names = new(() =>
        ByName.Value.ToFrozenDictionary(one => one.Value, one => one.Key)
    );

    /// <returns>Null if instances of the type cannot be serialized.</returns>
    public static string? NameOf(ClassObject type) => Names.Value.GetValueOrDefault(type);

    public static ClassObject? Find(string name) => ByName.Value.GetValueOrDefault(name);
}
