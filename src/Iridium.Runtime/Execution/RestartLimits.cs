namespace Iridium.Runtime.Execution;

/// <summary>Decides whether and when a one-shot program that has exited is started again.</summary>
/// <param name="Within">The window in which restarts are counted.</param>
internal sealed record RestartLimits(int MaxRestarts, TimeSpan Within, TimeSpan MinBackoff, TimeSpan MaxBackoff)
{
    /// <summary>
    /// Fills in the restart of an exit: as the policy says, with exponential backoff, and within the limits.
    /// </summary>
    /// <param name="recent">When the script was restarted before, on its monotonic clock.</param>
    /// <param name="now">The monotonic clock, in microseconds.</param>
    public void Decide(RunExit exit, RestartPolicy policy, IEnumerable<long> recent, long now)
    {
        bool neverRestarts =
            policy == RestartPolicy.Never
            || (policy == RestartPolicy.OnCrash && exit.Status != (int)ProgramStatus.Failed);
        if (neverRestarts)
            return;
        long[] counted = [.. recent.Where(time => now - time < Within.TotalMicroseconds)];
        if (counted.Length >= MaxRestarts)
            return;
        exit.Backoff = (long)
            Math.Min(MaxBackoff.TotalMilliseconds, Math.ScaleB(MinBackoff.TotalMilliseconds, counted.Length));
        exit.RestartDue = now + exit.Backoff * TimeSpan.MicrosecondsPerMillisecond;
        exit.RecentRestarts.AddRange([.. counted, exit.RestartDue]);
    }
}
