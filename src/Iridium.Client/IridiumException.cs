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
/// The program is quarantined, and does not run until <c>IProgramAdmin.ResumeAsync</c> is called.
/// </summary>
/// <param name="message">Why it is quarantined.</param>
public sealed class ProgramFaultedException(string message) : IridiumException(message);

/// <summary>The program, or its deployment, was imported or moved, and does not run until it is resumed.</summary>
/// <param name="message">What is suspended, and how to resume it.</param>
public sealed class ProgramSuspendedException(string message) : IridiumException(message);

/// <summary>Data that the operation needs is corrupt or missing in the store.</summary>
/// <param name="message">What is damaged, and how to repair it.</param>
internal sealed class StoreDamagedException(string message) : IridiumException(message);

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

    /// <summary>The reason without the advice for a deploy's caller, if the message has such advice.</summary>
    internal string? Reason { get; init; }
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
    public string Limit { get; init; } = "MaxPayloadBytes";
}

/// <summary>A tenant is over one of its limits. The operation had no effect.</summary>
/// <param name="message">Which limit, and its value.</param>
/// <param name="retryAfter">When a retry can succeed, if waiting helps.</param>
public sealed class QuotaExceededException(string message, TimeSpan? retryAfter = null) : IridiumException(message)
{
    internal QuotaExceededException(string limit, string message, TimeSpan? retryAfter = null)
        : this(message, retryAfter) => Limit = limit;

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
