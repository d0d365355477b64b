namespace Iridium.Vm.Execution;

/// <summary>
/// The host could not continue to run a program, for example because it ran out of memory or stack. This is never the
/// program's result: the same inputs may succeed on another host. The machine is left in an undefined state; discard
/// it, and restore it from a snapshot or replay its inputs.
/// </summary>
/// <param name="message">What the host ran out of.</param>
/// <param name="innerException">The exception that the runtime threw, if any.</param>
public sealed class HostFailureException(string message, Exception? innerException = null)
    : Exception(message, innerException);
