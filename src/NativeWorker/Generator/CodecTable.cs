using System.Reflection;
using Iridium.Runtime.Wire;
using Iridium.Runtime.Workers;

/// <summary>Writes <see cref="WireFormat.Generated"/>. A type's method runs when it is first sent.</summary>
internal static class CodecTable
{
    public static string Write()
    {
        Type[] types = [.. WireFormat.TypesIn(typeof((WorkerMessage, Answer))).Where(one => !WireFormat.IsScalar(one))];
        IEnumerable<string> choices = types.Select(
            (type, number) => $"if (type == typeof({NameOf(type)})) return Codec{number}();"
        );
        return $$"""
            private static Codec CodecOf(Type type)
            {
                {{string.Join("\n", choices)}}
                throw new NotSupportedException($"{type} is not sent.");
            }

            {{string.Join(
                "\n",
                types.Select((type, number) => $"private static Codec Codec{number}() {BodyOf(type)}")
            )}}
            """;
    }

    private static string BodyOf(Type type)
    {
        string name = NameOf(type);
        if (type.IsEnum)
            return $"=> WireFormat.EnumCodec(typeof({name}), {List(Enum.GetNames(type), one => $"{name}.{one}")});";
        if (type.IsAssignableTo(typeof(Google.Protobuf.IMessage)))
            return $"=> WireFormat.ProtobufCodec(() => new {name}());";
        if (WireFormat.ItemTypeOf(type) is { } item)
            return $"=> WireFormat.ListCodec<{NameOf(item)}>({Literal(type.IsValueType)});";
        if (type.IsAbstract)
            return $"=> WireFormat.UnionCodec({List(WireFormat.CasesOf(type), one => $"typeof({NameOf(one)})")});";
        (int Number, FieldInfo Field)[] fields = [.. WireFormat.FieldsOf(type).Index()];
        return $$"""
            {
                return WireFormat.RecordCodec(typeof({{name}}), {{List(fields, one =>
                Describe(one.Field, one.Number)
            )}});
                {{string.Join("\n", fields.Select(one => AccessorOf(one.Field, one.Number)))}}
            }
            """;
    }

    private static string Describe(FieldInfo field, int number)
    {
        string owner = NameOf(field.DeclaringType!);
        string place = field.DeclaringType!.IsValueType
            ? $"Field{number}(ref Unsafe.Unbox<{owner}>(owner))"
            : $"Field{number}(({owner})owner)";
        return $"new(typeof({NameOf(WireFormat.TypeOf(field))}), {Literal(WireFormat.MayBeNull(field))}, "
            + $"owner => {place}, (owner, value) => {place} = ({NameOf(field.FieldType)})value)";
    }

    private static string AccessorOf(FieldInfo field, int number)
    {
        Type owner = field.DeclaringType!;
        string parameter = $"{(owner.IsValueType ? "ref " : "")}{NameOf(owner)} owner";
        string head = $"ref {NameOf(field.FieldType)} Field{number}({parameter})";
        // An unsafe accessor would have to repeat the type parameters. For a generic type other than a tuple, the
        // direct access does not compile.
        return owner.IsGenericType
            ? $"static {head} => ref owner.{field.Name};"
            : $"[UnsafeAccessor(UnsafeAccessorKind.Field, Name = \"{field.Name}\")] static extern {head};";
    }

    private static string List<T>(IEnumerable<T> items, Func<T, string> write) =>
        $"[{string.Join(",\n", items.Select(write))}]";

    private static string Literal(bool value) => value ? "true" : "false";

    private static string NameOf(Type type)
    {
        if (type.IsArray)
            return $"{NameOf(type.GetElementType()!)}[]";
        string name = type.FullName!.Split('`')[0].Replace('+', '.');
        return type.IsGenericType ? $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>" : name;
    }
}
