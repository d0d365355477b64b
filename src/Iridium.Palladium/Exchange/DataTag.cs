using System.Collections.Frozen;
using Iridium.Palladium.Library;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>What a value begins with in <see cref="DataWriter"/>'s bytes. Records hold them: numbers never change their meaning.</summary>
internal enum DataTag : byte
{
    Unbound = 0, None = 1, False = 2, True = 3, Integer = 4, BigInteger = 5, Float = 6, Complex = 7,
    String = 8, Bytes = 9, ByteArray = 10, List = 11, Tuple = 12, Dict = 13, Record = 14, Set = 15, FrozenSet = 16,

    /// <summary>An object of a type of the library, with its fields.</summary>
    Library = 17,

    /// <summary>An object of a class of the program, with its attributes.</summary>
    Instance = 18,

    /// <summary>A member of an enum.</summary>
    Member = 19,
}

/// <summary>The types of the library whose objects are plain data.</summary>
internal static class DataTypes
{
    private static readonly string[] Modules = ["datetime", "decimal", "zoneinfo", "collections", "iridium"];

    private static readonly Lazy<FrozenDictionary<string, ClassObject>> ByName = new(() =>
        StandardLibrary.Instance.Members.Keys.Where(type => type.Create is not null && Modules.Contains(type.Module))
            .DistinctBy(type => $"{type.Module}.{type.Name}").ToFrozenDictionary(type => $"{type.Module}.{type.Name}"));

    /// <returns>Null if its objects stay where they are.</returns>
    public static string? NameOf(ClassObject type) =>
        $"{type.Module}.{type.Name}" is var name && ByName.Value.GetValueOrDefault(name) == type ? name : null;

    public static ClassObject? Find(string name) => ByName.Value.GetValueOrDefault(name);
}
