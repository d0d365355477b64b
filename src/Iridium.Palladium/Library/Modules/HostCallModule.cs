using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules;

/// <summary>Native support for the modules that are generated from host function stubs.</summary>
internal static class HostCallModule
{
    public const string Name = "_host";

    public static NativeModule Module { get; } = new(Name, new MemberTable
    {
        { "ask", "function, /, *arguments", static (ref call) => call.RequestFromHost(new TupleObject(call.String(0), call[1])) },
    });
}
