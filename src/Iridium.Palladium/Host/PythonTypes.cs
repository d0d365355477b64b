using System.Collections;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium.Host;

/// <summary>Types of C# as Python writes them, in stubs and errors.</summary>
/// <param name="options">Names the members of objects.</param>
internal sealed class PythonTypes(JsonSerializerOptions options)
{
    private static readonly Dictionary<Type, string> Simple = new()
    {
        [typeof(void)] = "None",
        [typeof(bool)] = "bool",
        [typeof(string)] = "str", [typeof(char)] = "str", [typeof(Guid)] = "str", [typeof(Uri)] = "str",
        [typeof(double)] = "float", [typeof(float)] = "float", [typeof(Half)] = "float", [typeof(decimal)] = "Decimal",
        [typeof(BigInteger)] = "int", [typeof(Int128)] = "int", [typeof(UInt128)] = "int",
        [typeof(byte[])] = "bytes", [typeof(ReadOnlyMemory<byte>)] = "bytes",
        [typeof(DateTime)] = "datetime", [typeof(DateTimeOffset)] = "datetime",
        [typeof(DateOnly)] = "date", [typeof(TimeOnly)] = "time", [typeof(TimeSpan)] = "timedelta",
        [typeof(object)] = "Any", [typeof(JsonElement)] = "Any", [typeof(JsonDocument)] = "Any", [typeof(JsonNode)] = "Any",
    };

    private readonly Dictionary<Type, string> _objects = [];
    private readonly Queue<Type> _toWrite = [];

    /// <summary>For a message: an object is a dict there.</summary>
    public static string Of(Type type) => Of(type, _ => "dict");

    /// <summary>For a stub, which has a class for each type of objects.</summary>
    /// <param name="type">Of a parameter or a result.</param>
    /// <param name="isTaken">It is given by the program, which may write an object as a dict.</param>
    public string ForStub(Type type, bool isTaken) => Of(type, one => isTaken ? $"{NameOf(one)} | dict[str, Any]" : NameOf(one));

    /// <summary>The classes of the objects that were met so far, with their members.</summary>
    public IEnumerable<(string Name, IReadOnlyList<(string Name, string Type)> Members)> Objects()
    {
        while (_toWrite.TryDequeue(out Type? type))
        {
            yield return (_objects[type],
            [
                .. from member in options.GetTypeInfo(type).Properties
                   where member.Get is not null && !member.IsExtensionData
                   select (member.Name, ForStub(member.PropertyType, isTaken: false) + (member.IsGetNullable && !member.PropertyType.IsValueType ? " | None" : "")),
            ]);
        }
    }

    private string NameOf(Type type)
    {
        if (_objects.TryGetValue(type, out string? name)) return name;
        // Members of anonymous types are all that is known of them.
        if (options.GetTypeInfo(type).Kind != JsonTypeInfoKind.Object || type.Name.Contains('<')) return "Any";
        string plain = type.Name.Split('`')[0];
        name = plain;
        for (int number = 2; _objects.ContainsValue(name); number++) name = $"{plain}{number}";
        _toWrite.Enqueue(type);
        return _objects[type] = name;
    }

    private static string Of(Type type, Func<Type, string> ofObject)
    {
        if (Simple.TryGetValue(type, out string? name)) return name;
        if (Nullable.GetUnderlyingType(type) is { } content) return $"{Of(content, ofObject)} | None";
        if (type.IsEnum) return "str";
        if (type.IsPrimitive) return "int";
        if (type.IsAssignableTo(typeof(ITuple)))
            return $"tuple[{string.Join(", ", type.GenericTypeArguments.Select(item => Of(item, ofObject)))}]";
        Type[] faces = [type, .. type.GetInterfaces()];
        if (Find(typeof(IDictionary<,>)) is { } table || (table = Find(typeof(IReadOnlyDictionary<,>))) is not null)
            return $"dict[{Of(table[0], ofObject)}, {Of(table[1], ofObject)}]";
        if (Find(typeof(ISet<>)) is { } set || (set = Find(typeof(IReadOnlySet<>))) is not null) return $"set[{Of(set[0], ofObject)}]";
        if (Find(typeof(IEnumerable<>)) is { } items) return $"list[{Of(items[0], ofObject)}]";
        return type.IsAssignableTo(typeof(IEnumerable)) ? "list[Any]" : ofObject(type);

        Type[]? Find(Type definition) => faces.FirstOrDefault(
            face => face.IsGenericType && face.GetGenericTypeDefinition() == definition)?.GenericTypeArguments;
    }
}
