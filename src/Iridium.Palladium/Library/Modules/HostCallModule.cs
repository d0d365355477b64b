using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules;

/// <summary>What the modules of a host's functions are made of.</summary>
internal static class HostCallModule
{
    public const string Name = "_host";

    public static NativeModule Module { get; } = new(Name, new MemberTable
    {
        { "ask", "function, /, *arguments", static (ref call) => call.RequestFromHost(new TupleObject(call.String(0), call[1])) },
    });
}
