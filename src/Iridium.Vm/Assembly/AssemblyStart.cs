namespace Iridium.Vm.Assembly;

/// <summary>The earlier input of a REPL, whose next line needs no sections and can redeclare names.</summary>
/// <param name="Names">The names declared by earlier lines.</param>
/// <param name="DataLength">The offset at which new data starts.</param>
/// <param name="CodeLength">The offset at which new code starts.</param>
internal sealed record AssemblyStart(Scope Names, int DataLength, int CodeLength);
