using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Operators;

/// <summary><c>_operator</c>: native support for the Python module <c>operator</c>.</summary>
internal static class OperatorModule
{
    public static NativeModule Module { get; } =
        new("_operator", new MemberTable { { "attrgetter", AttributeGetter.Type }, { "itemgetter", ItemGetter.Type } })
        {
            Types = { [AttributeGetter.Type] = AttributeGetter.Table, [ItemGetter.Type] = ItemGetter.Table },
        };
}
