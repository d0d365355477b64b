using Iridium.Actors.Engine.Protocol;

namespace Iridium.Actors;

/// <summary>An archive is truncated, corrupt or inconsistent. Nothing was imported from it.</summary>
/// <param name="message">What is wrong, and where.</param>
public sealed class InvalidArchiveException(string message) : IridiumException(message);

/// <summary>
/// A secret cannot be kept safe: the node has no key for it, or its tenant would run in a shared worker.
/// </summary>
/// <param name="message">What is missing, and what to change.</param>
internal sealed class SecretRejectedException(string message) : IridiumException(message);

/// <summary>The node did not form or join a cluster.</summary>
/// <param name="reason">Why.</param>
/// <param name="detail">What the reason refers to.</param>
internal sealed class JoinFailedException(JoinFailure reason, string detail)
    : IridiumException($"The cluster was not joined: {reason} ({detail}).")
{
    /// <summary>Why the node did not join.</summary>
    public JoinFailure Reason => reason;

    /// <summary>
    /// What the reason refers to: an endpoint, an alias, or the address of the member that has the alias.
    /// </summary>
    public string Detail => detail;
}

/// <summary>No job has this id, or it is no longer kept.</summary>
/// <param name="message">What was not found.</param>
internal sealed class JobNotFoundException(string message) : IridiumException(message);

/// <summary>A job that was waited for did not complete, or a job cannot be cancelled.</summary>
/// <param name="message">What happened, and what to do next.</param>
internal sealed class JobException(string message) : IridiumException(message);

/// <summary>The tenant has no pending call with this id. Nothing was changed.</summary>
/// <param name="message">What was not found.</param>
public sealed class PendingCallNotFoundException(string message) : IridiumException(message);

/// <summary>A pending call has been decided already, has expired, or was cancelled. Nothing was changed.</summary>
/// <param name="message">What has happened to the call.</param>
/// <param name="call">The call.</param>
public sealed class PendingCallClosedException(string message, PendingCall call) : IridiumException(message)
{
    /// <summary>The call, with its status and who has decided it.</summary>
    public PendingCall Call => call;
}

/// <summary>A call cannot be retried safely. Nothing was changed.</summary>
/// <param name="message">The reason, the difference, and what can be done next.</param>
/// <param name="reason">Why it was rejected.</param>
/// <param name="difference">The first difference from the failed attempt, if there is one.</param>
public sealed class RetryRejectedException(string message, RetryRejection reason, string? difference = null)
    : IridiumException(message)
{
    /// <summary>Why the retry was rejected.</summary>
    public RetryRejection Reason => reason;

    /// <summary>
    /// The first difference between the failed attempt and the new code, the effect that followed the failure, or what
    /// a step would repeat; <see langword="null"/> if the reason has none.
    /// </summary>
    public string? Difference => difference;
}
