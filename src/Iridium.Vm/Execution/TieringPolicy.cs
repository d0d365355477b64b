namespace Iridium.Vm.Execution;

/// <summary>When and where hot code is compiled.</summary>
/// <param name="CompileLater">Runs a compilation later, on any thread.</param>
/// <param name="HotFuel">The fuel that a short piece of code must use before it is compiled.</param>
internal sealed record TieringPolicy(Action<Action> CompileLater, int HotFuel);
