using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules;

/// <summary>Native support for the modules that are generated from host function stubs.</summary>
internal static class HostCallModule
{
    public const string Name = "_host";

    public static NativeModule Module { get; } =
        new(
            Name,
            new MemberTable
            {
                { "HostError", ProgramsModule.HostError },
                {
                    "imported",
                    "name, /",
                    (ref call) => call.Machine.Modules.Find(call.Name(0)) is { } module ? module : Value.None
                },
                {
                    "ask",
                    "function, /, *arguments",
                    (ref call) => call.RequestFromHost(new TupleObject(call.String(0), call[1]))
                },
                {
                    "ask_async",
                    "function, /, *arguments, **named",
                    (ref call) => TasksModule.InLoop(ref call, "call_host", call[0], call[1], call[2])
                },
            }
        );
}
