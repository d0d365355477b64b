namespace Iridium.Actors;

/// <summary>What has become of a call, a timer, or an event at one handler.</summary>
public enum RunStatus
{
    /// <summary>Its code is running.</summary>
    Running = 0,

    /// <summary>It waits, such as for a host function, for the time of its timer, or for its target.</summary>
    Waiting = 1,

    /// <summary>Its function has returned.</summary>
    Succeeded = 2,

    /// <summary>Its function has raised an exception, or has exceeded a limit.</summary>
    Failed = 3,

    /// <summary>It has not succeeded, and a retry or a redelivery has started a run in its place.</summary>
    Retried = 4,

    /// <summary>It has failed, and its failure was dismissed or its instance deleted.</summary>
    Dismissed = 5,

    /// <summary>It was stopped, or its event was discarded.</summary>
    Cancelled = 6,

    /// <summary>Its event waits to be delivered.</summary>
    Queued = 7,

    /// <summary>It has never started, because the handlers have changed, or its schedule was still busy.</summary>
    Skipped = 8,
}
