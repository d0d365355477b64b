namespace Iridium.Actors;

/// <summary>
/// The base class of the runtime's errors. What a program itself did wrong is a
/// <see cref="Iridium.Palladium.PythonException"/>.
/// </summary>
/// <param name="message">What happened, and what to do next.</param>
/// <param name="innerException">The cause, if any.</param>
public abstract class IridiumException(string message, Exception? innerException = null)
    : Exception(message, innerException);

/// <summary>The program or deployment does not exist.</summary>
/// <param name="message">What was not found.</param>
public sealed class ProgramNotFoundException(string message) : IridiumException(message);

/// <summary>The program has completed, failed, was terminated or deleted, or was lost with its node.</summary>
/// <param name="message">How it ended.</param>
public sealed class ProgramEndedException(string message) : IridiumException(message);

/// <summary>
/// The program is quarantined, and does not run until <see cref="IProgramHandle.ResumeAsync"/> is called.
/// </summary>
/// <param name="message">Why it is quarantined.</param>
public sealed class ProgramFaultedException(string message) : IridiumException(message);

/// <summary>The program, or its deployment, was imported or moved, and does not run until it is resumed.</summary>
/// <param name="message">What is suspended, and how to resume it.</param>
public sealed class ProgramSuspendedException(string message) : IridiumException(message);

/// <summary>An archive is truncated, corrupt or inconsistent. Nothing was imported from it.</summary>
/// <param name="message">What is wrong, and where.</param>
public sealed class InvalidArchiveException(string message) : IridiumException(message);

/// <summary>Data that the operation needs is corrupt or missing in the store.</summary>
/// <param name="message">What is damaged, and how to repair it.</param>
public sealed class StoreDamagedException(string message) : IridiumException(message);

/// <summary>
/// The operation does not apply to this program, or the program cannot be started. Nothing was changed.
/// </summary>
/// <param name="message">Why it was rejected.</param>
public sealed class ProgramRejectedException(string message) : IridiumException(message);

/// <summary>A deployment was rejected. Nothing was changed.</summary>
/// <param name="message">Why it was rejected.</param>
/// <param name="plan">The plan, if it is what rejected the deployment.</param>
public sealed class DeploymentRejectedException(string message, DeploymentPlan? plan = null) : IridiumException(message)
{
    /// <summary>The plan, if it is what rejected the deployment; otherwise <see langword="null"/>.</summary>
    public DeploymentPlan? Plan => plan;
}

/// <summary>The caller stopped waiting. The outcome of the operation is unknown.</summary>
/// <param name="message">What was waited for.</param>
public class IridiumTimeoutException(string message) : IridiumException(message);

/// <summary>
/// The caller stopped waiting for a call. The call was not aborted: it may have run, or may still run.
/// </summary>
/// <param name="message">What was waited for.</param>
/// <param name="callId">The call's id.</param>
public sealed class CallTimeoutException(string message, CallId callId) : IridiumTimeoutException(message)
{
    /// <summary>The id to pass to <see cref="IIridiumClient.GetResultAsync{T}"/>.</summary>
    public CallId CallId => callId;
}

/// <summary>No call has this id, or its result has expired.</summary>
/// <param name="message">What was not found.</param>
public sealed class CallNotFoundException(string message) : IridiumException(message);

/// <summary>An idempotency key was reused for another function or other arguments. The call did not run.</summary>
/// <param name="message">The key.</param>
public sealed class IdempotencyKeyConflictException(string message) : IridiumException(message);

/// <summary>Arguments, a line or an image exceed their size limit. Nothing was sent.</summary>
/// <param name="message">The size and the limit.</param>
public sealed class PayloadTooLargeException(string message) : IridiumException(message)
{
    /// <summary>The name of the limit, such as <c>MaxPayloadBytes</c>.</summary>
    public string Limit { get; init; } = nameof(LimitOptions.MaxPayloadBytes);
}

/// <summary>
/// A secret cannot be kept safe: the node has no key for it, or its tenant would run in a shared worker.
/// </summary>
/// <param name="message">What is missing, and what to change.</param>
public sealed class SecretRejectedException(string message) : IridiumException(message);

/// <summary>A tenant is over one of its limits. The operation had no effect.</summary>
/// <param name="message">Which limit, and its value.</param>
/// <param name="retryAfter">When a retry can succeed, if waiting helps.</param>
public sealed class QuotaExceededException(string message, TimeSpan? retryAfter = null) : IridiumException(message)
{
    /// <summary>When a retry can succeed; <see langword="null"/> if waiting does not help.</summary>
    public TimeSpan? RetryAfter => retryAfter;

    /// <summary>The name of the limit, such as <c>MaxCallsPerSecond</c>.</summary>
    public string? Limit { get; init; }
}

/// <summary>The tenant is suspended. The operation had no effect.</summary>
/// <param name="message">Which tenant.</param>
public sealed class TenantSuspendedException(string message) : IridiumException(message);

/// <summary>A node is not a member, is unreachable, or is shutting down.</summary>
/// <param name="message">Which node.</param>
public sealed class NodeUnavailableException(string message) : IridiumException(message);

/// <summary>
/// The store is not configured, cannot be reached, is full, has another schema, or belongs to another cluster.
/// </summary>
/// <param name="message">What is wrong, and what to do. It never contains a password.</param>
/// <param name="innerException">The database's exception, if any.</param>
public sealed class StoreUnavailableException(string message, Exception? innerException = null)
    : IridiumException(message, innerException);

/// <summary>The node did not form or join a cluster.</summary>
/// <param name="reason">Why.</param>
/// <param name="detail">What the reason refers to.</param>
public sealed class JoinFailedException(JoinFailure reason, string detail)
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
public sealed class JobNotFoundException(string message) : IridiumException(message);

/// <summary>A job that was waited for did not complete, or a job cannot be cancelled.</summary>
/// <param name="message">What happened, and what to do next.</param>
/// <param name="job">The job.</param>
public sealed class JobException(string message, JobDescription job) : IridiumException(message)
{
    /// <summary>The job, with what it has done.</summary>
    public JobDescription Job => job;
}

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
