using Iridium.Palladium.Library;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Tests.Sweep;

/// <summary>A native function, or a Python function that stands for an instruction.</summary>
/// <param name="Owner">
/// The type whose object, or which itself, is the first argument; null for a plain function.
/// </param>
internal sealed record SweptFunction(
    string Name,
    Value Function,
    NativeParameters Parameters,
    ClassObject? Owner = null
)
{
    /// <summary>Every native function that the library's tables hold.</summary>
    public static IEnumerable<SweptFunction> Natives()
    {
        StandardLibrary library = StandardLibrary.Instance;
        IEnumerable<SweptFunction> all =
        [
            .. library.BuiltIns.SelectMany(member => In(member.Key, member.Value, null)),
            .. library.Modules.SelectMany(module =>
                module.Value.SelectMany(member => In($"{module.Key}.{member.Key}", member.Value, null))
            ),
            .. library.Members.SelectMany(type =>
                type.Value.SelectMany(member => In($"{NameOf(type.Key)}.{member.Key}", member.Value, type.Key))
            ),
        ];
        return all.DistinctBy(swept => swept.Function.Ref);
    }

    public static SweptFunction OfPython(string name, Value function) =>
        new(name, function, NativeParameters.Of(string.Join(',', ((FunctionObject)function.Ref!).Code.Parameters)));

    /// <summary>Whether <c>IRIDIUM_SWEEP</c> is unset, or lists a part of the name.</summary>
    public static bool IsWanted(string name) =>
        (Environment.GetEnvironmentVariable("IRIDIUM_SWEEP") ?? "").Split(',').Any(name.Contains);

    /// <summary>The factory of named tuples poses as a function.</summary>
    private static string NameOf(ClassObject type) =>
        type is { Name: "function", Create: not null } ? "tuple_factory" : type.Name;

    private static IEnumerable<SweptFunction> In(string name, Value member, ClassObject? owner) =>
        member.Ref switch
        {
            NativeFunction native =>
            [
                new(name, native, native.Parameters, native.Parameters.Names is ["self" or "cls", ..] ? owner : null),
            ],
            MethodWrapper wrapper => In(name, wrapper.Function, owner),
            PropertyObject property => [.. In(name, property.Getter, owner), .. In(name + "=", property.Setter, owner)],
            _ => [],
        };
}
