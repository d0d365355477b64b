using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Functions;

/// <summary><c>_inspect</c>: native support for the Python module <c>inspect</c>.</summary>
internal static class InspectModule
{
    public static NativeModule Module { get; } =
        new(
            "_inspect",
            new MemberTable
            {
                { "kind_of", "function, /", (ref call) => KindOf(call.Object<FunctionObject>(0).Code.Kind) },
                { "generator_state", "generator, /", (ref call) => StateOf(call.Object<GeneratorObject>(0)) },
            }
        );

    private static string KindOf(FunctionKind kind) =>
        (kind & (FunctionKind.Generator | FunctionKind.Coroutine)) switch
        {
            FunctionKind.Generator => "generator",
            FunctionKind.Coroutine => "coroutine",
            FunctionKind.Generator | FunctionKind.Coroutine => "async_generator",
            _ => "",
        };

    private static string StateOf(GeneratorObject generator) =>
        generator switch
        {
            { IsCompleted: true } => "CLOSED",
            { IsRunning: true } => "RUNNING",
            { HasStarted: false } => "CREATED",
            _ => "SUSPENDED",
        };
}
