using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// Bounds a leak in the metering. Only charges cause a recount, so a program that keeps uncharged objects would grow
/// for as long as it runs. The audit measures the program's live objects whenever its uncharged allocations could have
/// taken it far beyond its limit.
/// </summary>
/// <remarks>It depends on real allocations, so it changes no charge and no result. It can only fail the host.</remarks>
internal struct RetentionAudit
{
    /// <summary>
    /// With half the limit, what a program may keep beyond its limit. The sweep allows an operation to keep 1.5 times
    /// its charge, and each of 100,000 nested callbacks to hold 256 bytes.
    /// </summary>
    private const long SlackBytes = 32 << 20;

    /// <summary>
    /// The least uncharged memory between two measurements, which take time that the program is not charged for.
    /// </summary>
    private const long MinInterval = 32 << 20;

    /// <summary>The real allocations minus the charged ones, at the latest check.</summary>
    private long _difference;

    /// <summary>The uncharged bytes since the latest measurement.</summary>
    private long _uncharged;

    /// <summary>By how much the latest measurement exceeded <see cref="Meter.Used"/>.</summary>
    private long _excess;

    /// <summary>
    /// Called before a slice. The host may have charged the meter or replaced the backstop since the last one.
    /// </summary>
    public void Begin(Meter meter, IBackstop backstop) => _difference = backstop.AllocatedBytes - meter.TotalBytes;

    /// <summary>Called between instructions.</summary>
    /// <exception cref="HostFailureException">The program keeps far more than its limit.</exception>
    public void Check(ValueMachine machine, IBackstop backstop)
    {
        Meter meter = machine.Meter;
        long difference = backstop.AllocatedBytes - meter.TotalBytes;
        _uncharged = Math.Max(0, _uncharged + difference - _difference);
        _difference = difference;
        long most = Math.Max(meter.Limit, meter.Used) + meter.Limit / 2 + SlackBytes;
        bool mayRetainTooMuch = _uncharged >= MinInterval && meter.Used + _excess + _uncharged > most;
        if (!mayRetainTooMuch || machine.Stopped is not (Stop.OutOfFuel or Stop.Halted))
            return;
        long live = MemoryCounter.Measure(machine);
        _uncharged = 0;
        _excess = Math.Max(0, live - meter.Used);
        // The measurement's own allocations are not the program's.
        meter.CheckBackstop?.Invoke();
        Begin(meter, backstop);
        if (live <= most)
            return;
        throw new HostFailureException(
            $"The program keeps {live} bytes alive, but its memory limit is {meter.Limit}. "
                + $"This is a bug in Iridium's metering; please report it."
        );
    }

    /// <summary>Called after a recount, which has replaced the charges with the real count.</summary>
    public void Reset()
    {
        _uncharged = 0;
        _excess = 0;
    }
}
