namespace Iridium.Vm.Execution;

/// <summary>
/// Runs machines one slice at a time. Engines are interchangeable: they produce the same results, faults, addresses,
/// effects and fuel counts. The interpreter is the reference implementation.
/// </summary>
public interface IEngine
{
    /// <summary>
    /// Runs until the machine stops or the fuel is used up. Each word of an instruction costs one unit. A slice can end
    /// only after a backward jump, a call, a return or a register jump, so it overruns its fuel by at most one forward
    /// pass over the code.
    /// </summary>
    /// <param name="machine">The machine. If it has ended or is waiting, its last result is returned.</param>
    /// <param name="fuel">The fuel for the slice, greater than 0.</param>
    /// <param name="effects">Receives the program's effects, in order, for the host to perform.</param>
    RunResult Run(Machine machine, long fuel, List<VmEffect> effects);
}
