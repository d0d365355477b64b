namespace Iridium.Actors;

/// <summary>Why a failed call cannot be resumed.</summary>
public enum RetryRejection
{
    /// <summary>The call has not failed, or the program has no failure.</summary>
    NoFailure,

    /// <summary>Since the failure, the program has accepted a call, fired a timer or run a background task.</summary>
    ProgramContinued,

    /// <summary>An effect was requested after the step had failed, such as a refund or the release of a lock.</summary>
    EffectAfterFailure,

    /// <summary>The history from the start of the call is no longer retained, or cannot be replayed.</summary>
    HistoryGone,

    /// <summary>
    /// The new code would not repeat an effect that has happened, or a result that an overlapping call has delivered.
    /// </summary>
    EffectNotRepeated,

    /// <summary>The new code would change the arguments of a step that may have taken effect.</summary>
    ArgumentsChanged,

    /// <summary>The caller is a program that has already acted on the failure.</summary>
    CallerContinued,

    /// <summary>The program's state at the start of the call rejects the upgrade to the current version.</summary>
    UpgradeRejected,

    /// <summary>
    /// The program cannot be retried at all, for example because it has ended or is a script.
    /// </summary>
    NotRetryable,
}
