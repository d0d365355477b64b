using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Functions;

/// <summary><c>_types</c>: the types that have no built-in name, for the Python module <c>types</c>.</summary>
internal static class TypesModule
{
    public static NativeModule Module { get; } =
        new(
            "_types",
            new MemberTable
            {
                { "MappingProxyType", MappingProxy.Type },
                { "UnionType", UnionType.Type },
                { "GenericAlias", GenericAlias.Type },
                { "unite", "left, right, /", (ref call) => UnionType.Unite(ref call, call[0], call[1]) },
            }
        );
}
