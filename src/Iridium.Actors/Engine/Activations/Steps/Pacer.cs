namespace Iridium.Actors.Engine.Activations;

/// <summary>Decides how much a program may compute in its next step.</summary>
internal sealed class Pacer(Activation activation, CommitGate gate, IActivationHost host)
{
    /// <summary>
    /// The characters that may wait for a commit, where neither the rate limit nor a subscriber can slow the program.
    /// </summary>
    private const int MaxHeldOutput = 64 << 10;

    /// <summary>What has held back the latest step; null if nothing has.</summary>
    public Pause? Pause { get; set; }

    /// <summary>Whether new work waits for the activation's first commit.</summary>
    public bool MustCommitFirst { get; set; }

    public Pace Choose(ProgramState? program, Subscriptions subscriptions)
    {
        Pause = program is { IsLive: true } ? null : FindPause(isReplay: true);
        if (Pause is not null)
            return Pace.Paused;
        if (program is { IsRecovering: true })
            return Pace.ReplayOnly;
        Pause = FindPause(isReplay: false) ?? FindPauseForOutput(program, subscriptions);
        return Pause is not null || MustCommitFirst ? Pace.ReplayOnly : Pace.Running;
    }

    /// <summary>Returns why the program must not compute now; null if it may.</summary>
    /// <param name="isReplay">Whether it would only repeat work for which its tenant has paid.</param>
    private Pause? FindPause(bool isReplay)
    {
        if (activation.Tenant.IsSuspended)
            return new Pause(ProgramStatus.Stalled, $"tenant {activation.Tenant.Name} is suspended", null);
        if (!isReplay && host.FindLimit() is { } limit)
            return limit;
        return host.HasRoomToRun() ? null : new Pause(ProgramStatus.Stalled, "waiting for memory", null);
    }

    private Pause? FindPauseForOutput(ProgramState? program, Subscriptions subscriptions)
    {
        if (program?.OutputEnd - subscriptions.End > MaxHeldOutput && (!gate.IsOpen || program!.NeedsCommit))
            return new Pause(ProgramStatus.Running, null, Retry: null);
        // A reader must not be able to hold up a service's calls.
        bool waitsForReader =
            activation.Template.ProgramKind != ProgramKind.Service
            && subscriptions.IsSubscriberBehind(host.Milliseconds);
        return waitsForReader ? new Pause(ProgramStatus.Throttled, null, TimeSpan.FromSeconds(1)) : null;
    }
}
