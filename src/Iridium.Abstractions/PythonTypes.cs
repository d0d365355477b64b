using System.Collections;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Iridium.Palladium.Host;

/// <summary>Maps .NET types to Python type names for stubs and error messages.</summary>
/// <param name="options">Determines the names of object members.</param>
internal sealed class PythonTypes(JsonSerializerOptions options)
{
    private static readonly Dictionary<Type, string> Simple = new()
    {
        [typeof(void)] = "None",
        [typeof(bool)] = "bool",
        [typeof(string)] = "str",
        [typeof(char)] = "str",
        [typeof(Guid)] = "str",
        [typeof(Uri)] = "str",
        [typeof(double)] = "float",
        [typeof(float)] = "float",
        [typeof(Half)] = "float",
        [typeof(decimal)] = "Decimal",
        [typeof(BigInteger)] = "int",
        [typeof(Int128)] = "int",
        [typeof(UInt128)] = "int",
        [typeof(byte[])] = "bytes",
        [typeof(ReadOnlyMemory<byte>)] = "bytes",
        [typeof(DateTime)] = "datetime",
        [typeof(DateTimeOffset)] = "datetime",
        [typeof(DateOnly)] = "date",
        [typeof(TimeOnly)] = "time",
        [typeof(TimeSpan)] = "timedelta",
        [typeof(object)] = "Any",
        [typeof(JsonElement)] = "Any",
        [typeof(JsonDocument)] = "Any",
        [typeof(JsonNode)] = "Any",
    };

    /// <summary>Each call carries the types of its function, so a longer enum is only a <c>str</c>.</summary>
    private const int MaxLiterals = 100;

    private readonly Dictionary<Type, string> _objects = [];
    private readonly Queue<Type> _toWrite = [];

    /// <summary>The enums seen so far that a stub lists the members of.</summary>
    public HashSet<Type> Enums { get; } = [];

    /// <summary>Returns the type name for an error message, where an object is a dict.</summary>
    public static string Of(Type type) => Of(type, one => one.IsEnum ? "str" : "dict");

    /// <summary>Returns the type name for a stub, which declares a class for each object type.</summary>
    /// <param name="type">The type of a parameter or result.</param>
    /// <param name="isTaken">Whether the program supplies the value, in which case a dict is also accepted.</param>
    public string ForStub(Type type, bool isTaken) => Of(type, one => one.IsEnum ? LiteralOf(one)
            : isTaken ? $"{NameOf(one)} | dict[str, Any]"
            : NameOf(one));

    /// <summary>Returns the object types seen so far, with their members.</summary>
    public IEnumerable<(string Name, JsonTypeInfo Info, (JsonPropertyInfo Property, string Type)[] Members)> Objects()
    {
        while (_toWrite.TryDequeue(out Type? type))
        {
            JsonTypeInfo info = options.GetTypeInfo(type);
            var members =
                from member in info.Properties
                where member.Get is not null && !member.IsExtensionData
                let orNone = member.IsGetNullable && !member.PropertyType.IsValueType ? " | None" : ""
                select (member, ForStub(member.PropertyType, isTaken: false) + orNone);
            yield return (_objects[type], info, [.. members]);
        }
    }

    private string LiteralOf(Type type)
    {
        Array members = Enum.GetValues(type);
        if (members.Length is 0 or > MaxLiterals || type.IsDefined(typeof(FlagsAttribute), inherit: false))
            return "str";
        Enums.Add(type);
        IEnumerable<string> names = members.Cast<object>().Select(one => JsonSerializer.Serialize(one, type, options));
        return $"Literal[{string.Join(", ", names.Distinct())}]";
    }

    private string NameOf(Type type)
    {
        if (_objects.TryGetValue(type, out string? name))
            return name;
        // Anonymous types have no usable name.
        if (options.GetTypeInfo(type).Kind != JsonTypeInfoKind.Object || type.Name.Contains('<'))
            return "Any";
        string plain = type.Name.Split('`')[0];
        name = plain;
        for (int number = 2; _objects.ContainsValue(name); number++)
            name = $"{plain}{number}";
        _toWrite.Enqueue(type);
        return _objects[type] = name;
    }

    private static string Of(Type type, Func<Type, string> ofObject)
    {
        if (Simple.TryGetValue(type, out string? name))
            return name;
        if (Nullable.GetUnderlyingType(type) is { } content)
            return $"{Of(content, ofObject)} | None";
        if (type.IsEnum)
            return ofObject(type);
        if (type.IsPrimitive)
            return "int";
        if (type.IsAssignableTo(typeof(ITuple)))
            return $"tuple[{string.Join(", ", type.GenericTypeArguments.Select(item => Of(item, ofObject)))}]";
        Type[] faces = [type, .. type.GetInterfaces()];
        if ((Find(typeof(IDictionary<,>)) ?? Find(typeof(IReadOnlyDictionary<,>))) is { } table)
            return $"dict[{Of(table[0], ofObject)}, {Of(table[1], ofObject)}]";
        if ((Find(typeof(ISet<>)) ?? Find(typeof(IReadOnlySet<>))) is { } set)
            return $"set[{Of(set[0], ofObject)}]";
        if (Find(typeof(IEnumerable<>)) is { } items)
            return $"list[{Of(items[0], ofObject)}]";
        return type.IsAssignableTo(typeof(IEnumerable)) ? "list[Any]" : ofObject(type);

        Type[]? Find(Type definition) =>
            faces
                .FirstOrDefault(face => face.IsGenericType && face.GetGenericTypeDefinition() == definition)
                ?.GenericTypeArguments;
    }
}
