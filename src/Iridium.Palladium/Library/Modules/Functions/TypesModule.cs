using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Functions;

/// <summary><c>_types</c>: types without a name of their own, for the module <c>types</c>, which is written in Python.</summary>
internal static class TypesModule
{
    public static NativeModule Module { get; } = new("_types", new MemberTable
    {
        { "MappingProxyType", MappingProxy.Type },
        { "UnionType", UnionType.Type },
        { "GenericAlias", GenericAlias.Type },
        { "unite", "left, right, /", static (ref call) => UnionType.Unite(ref call, call[0], call[1]) },
    });
}
