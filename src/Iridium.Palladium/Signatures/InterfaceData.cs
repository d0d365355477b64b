using System.Collections.Immutable;

namespace Iridium.Palladium.Signatures;

/// <summary>
/// A program's interface as a tree, which can be sent to another process. Classes can refer to each other, so a hint
/// names a class by a <see cref="TypeHint.ClassNumber"/>.
/// </summary>
internal sealed record InterfaceData(
    string? Documentation,
    ImmutableArray<PythonModule> Modules,
    ImmutableArray<FunctionSignature> Functions,
    ImmutableArray<InterfaceData.ClassData> Classes
)
{
    public sealed record ClassData(
        string Module,
        string Name,
        ClassKind Kind,
        string? Documentation,
        ImmutableArray<Field> Fields,
        TypeHint Values
    );

    public static InterfaceData Of(
        string? documentation,
        ImmutableArray<PythonModule> modules,
        IEnumerable<FunctionSignature> functions,
        ImmutableArray<ClassHint> classes
    )
    {
        Dictionary<ClassHint, int> numbers = classes.Index().ToDictionary(one => one.Item, one => one.Index);
        TypeHint Number(TypeHint hint) => new TypeHint.ClassNumber(numbers[((TypeHint.Class)hint).Definition]);
        return new InterfaceData(
            documentation,
            modules,
            [.. functions.Select(function => Map(function, Number))],
            [
                .. classes.Select(type => new ClassData(
                    type.Module,
                    type.Name,
                    type.Kind,
                    type.Documentation,
                    Map(type.Fields, Number),
                    type.Values
                )),
            ]
        );
    }

    /// <summary>Returns the functions and classes with their references restored. The data is not trusted.</summary>
    /// <exception cref="InvalidDataException">A reference is invalid.</exception>
    public (ImmutableArray<FunctionSignature> Functions, ImmutableArray<ClassHint> Classes) Link()
    {
        ImmutableArray<ClassHint> classes =
        [
            .. Classes.Select(type => new ClassHint(type.Module, type.Name, type.Kind, type.Documentation)),
        ];
        foreach ((ClassHint linked, ClassData type) in classes.Zip(Classes))
        {
            linked.Fields = Map(type.Fields, Resolve);
            // Checking a value against an enum consumes no JSON, so an enum that contained itself would never end.
            linked.Values = Map(type.Values, _ =>
                throw new InvalidDataException("The values of an enum are not constants.")
            );
        }
        return ([.. Functions.Select(function => Map(function, Resolve))], classes);

        TypeHint Resolve(TypeHint hint) =>
            hint is TypeHint.ClassNumber { Number: >= 0 and var number } && number < classes.Length
                ? new TypeHint.Class(classes[number])
                : throw new InvalidDataException("A type hint names a class that does not exist.");
    }

    private static FunctionSignature Map(FunctionSignature function, Func<TypeHint, TypeHint> mapClass) =>
        function with
        {
            Parameters = Map(function.Parameters, mapClass),
            Result = Map(function.Result, mapClass),
        };

    private static ImmutableArray<Field> Map(ImmutableArray<Field> fields, Func<TypeHint, TypeHint> mapClass) =>
        [.. fields.Select(field => field with { Type = Map(field.Type, mapClass) })];

    private static TypeHint Map(TypeHint hint, Func<TypeHint, TypeHint> mapClass) =>
        hint switch
        {
            TypeHint.Class or TypeHint.ClassNumber => mapClass(hint),
            TypeHint.Collection collection => collection with { Item = Map(collection.Item, mapClass) },
            TypeHint.Mapping mapping => new TypeHint.Mapping(Map(mapping.Key, mapClass), Map(mapping.Value, mapClass)),
            TypeHint.Tuple tuple => new TypeHint.Tuple([.. tuple.Items.Select(item => Map(item, mapClass))]),
            TypeHint.Union union => new TypeHint.Union([.. union.Options.Select(option => Map(option, mapClass))]),
            _ => hint,
        };
}
