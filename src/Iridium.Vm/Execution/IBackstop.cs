namespace Iridium.Vm.Execution;

/// <summary>
/// Compares what a slice really takes from its host with what the program was charged, to catch a native function that
/// fails to charge for its work. The host supplies it through <see cref="Machine.Backstop"/>, because the VM has no
/// clock.
/// </summary>
/// <remarks>
/// An instance serves one machine at a time. All calls of one slice come from the thread that runs it. A backstop is
/// not deterministic, so leave it off while committed events are replayed.
/// </remarks>
internal interface IBackstop
{
    /// <summary>
    /// The bytes that the machine's slices have really allocated, up to the latest <see cref="Check"/>. When they far
    /// exceed the charges, the VM measures what the program keeps, and throws <see cref="HostFailureException"/> if
    /// that is far above the memory limit.
    /// </summary>
    long AllocatedBytes { get; }

    /// <summary>Called before the first instruction of a slice.</summary>
    void BeginSlice();

    /// <summary>
    /// Called after every few native functions, periodically during a long one, and at the end of a slice. It must be
    /// cheap.
    /// </summary>
    /// <param name="fuel">The fuel charged since <see cref="BeginSlice"/>.</param>
    /// <param name="bytes">The memory charged since <see cref="BeginSlice"/>, including what is garbage by now.</param>
    /// <exception cref="HostFailureException">The slice has taken far more than was charged.</exception>
    void Check(long fuel, long bytes);
}
