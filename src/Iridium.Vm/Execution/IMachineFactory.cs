using Iridium.Vm.Isa;

namespace Iridium.Vm.Execution;

/// <summary>An image that runs on another kind of machine than an <see cref="AssemblyMachine"/>.</summary>
internal interface IMachineFactory
{
    /// <inheritdoc cref="Machine.Create"/>
    Machine Create(Limits? limits, Guid id);

    /// <summary>Restores a machine from an untrusted snapshot.</summary>
    RestoreResult Restore(ReadOnlyMemory<byte> snapshot, Limits? limits);
}
