namespace Iridium.Actors.Runtime;

/// <summary>Decides whether and when a script that has exited is started again.</summary>
internal static class RestartLimits
{
    /// <summary>
    /// Fills in the restart of an exit: as the policy says, with exponential backoff, and within the limits.
    /// </summary>
    /// <param name="recent">When the script was restarted before, on its monotonic clock.</param>
    /// <param name="now">The monotonic clock, in microseconds.</param>
    public static void Decide(
        RunExit exit,
        RestartPolicy policy,
        RestartOptions limits,
        IEnumerable<long> recent,
        long now
    )
    {
        if (
            policy == RestartPolicy.Never
            || (policy == RestartPolicy.OnCrash && exit.Status != (int)ProgramStatus.Failed)
        )
            return;
        long[] counted = [.. recent.Where(time => now - time < limits.Within.TotalMicroseconds)];
        if (counted.Length >= limits.MaxRestarts)
            return;
        exit.Backoff = (long)
            Math.Min(
                limits.MaxBackoff.TotalMilliseconds,
                Math.ScaleB(limits.MinBackoff.TotalMilliseconds, counted.Length)
            );
        exit.RestartDue = now + exit.Backoff * TimeSpan.MicrosecondsPerMillisecond;
        exit.RecentRestarts.AddRange([.. counted, exit.RestartDue]);
    }
}
