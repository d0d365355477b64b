namespace Iridium.Actors;

/// <summary>Why a call cannot be resumed.</summary>
public enum RetryRejection
{
    /// <summary>The call has not failed, or the program has no failure.</summary>
    NoFailure = 0,

    /// <summary>Since the failure, the program has run a call, fired a timer or run a background task.</summary>
    ProgramContinued = 1,

    /// <summary>An effect was requested after the step had failed, such as a refund or the release of a lock.</summary>
    EffectAfterFailure = 2,

    /// <summary>The history from the start of the call is no longer retained, or cannot be replayed.</summary>
    HistoryGone = 3,

    /// <summary>
    /// The new code would leave out a step that has happened, or change a reply that another call has given.
    /// </summary>
    EffectNotRepeated = 4,

    /// <summary>The new code would change the arguments of a step that may have taken effect.</summary>
    ArgumentsChanged = 5,

    /// <summary>The caller is a program that has already acted on the failure.</summary>
    CallerContinued = 6,

    /// <summary>The program's state at the start of the call rejects the upgrade to the current version.</summary>
    UpgradeRejected = 7,

    /// <summary>
    /// The program cannot be retried at all, for example because it has ended or is a one-shot program.
    /// </summary>
    NotRetryable = 8,

    /// <summary>
    /// A step would have to be made anew, and something that it has done would happen again. The option
    /// <c>RepeatStep</c> allows that.
    /// </summary>
    StepWouldRepeat = 9,

    /// <summary>The run's handler has been renamed or removed. A redelivery follows a new name.</summary>
    HandlerGone = 10,
}
