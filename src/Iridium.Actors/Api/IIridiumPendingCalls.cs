using System.Text.Json;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>Lists and decides one tenant's pending calls: host calls that wait for an approval or a callback.</summary>
/// <remarks>
/// A host function creates one with <see cref="HostCallContext.RequireApprovalAsync"/> or
/// <see cref="HostCallContext.DeferAsync{T}"/>. A decision is in the store when its task completes, and reaches the
/// program even if every node fails right afterward.
/// </remarks>
public interface IIridiumPendingCalls
{
    /// <summary>Lists the calls that wait for a decision, the oldest first. It activates no program.</summary>
    /// <param name="query">A filter, and where to continue.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<PendingCall> ListAsync(
        PendingCallQuery? query = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Returns a pending call, or <see langword="null"/> if there is none with this id. One that no longer waits is
    /// kept for <see cref="StoreOptions.EndedRetention"/>, or until its program is deleted or restored.
    /// </summary>
    /// <param name="id">The pending call's id.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<PendingCall?> GetAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until a program has calls that wait for a decision, and returns them in the order in which it made them.
    /// </summary>
    /// <remarks>
    /// It also waits a few seconds for the program to come to rest, so that it returns all the calls of one
    /// <c>gather</c> together.
    /// </remarks>
    /// <param name="program">The program's name, such as <c>order/17</c>. It need not exist yet.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no other time limit.</param>
    Task<IReadOnlyList<PendingCall>> WaitAsync(string program, CancellationToken cancellationToken = default);

    /// <summary>Approves a call, which then runs, or supplies the result of a callback.</summary>
    /// <param name="id">The pending call's id.</param>
    /// <param name="result">
    /// A callback's result, which is converted through JSON. An approval takes <see langword="null"/> or
    /// <see langword="true"/>.
    /// </param>
    /// <param name="decidedBy">Who has decided. It is stored with the decision.</param>
    /// <param name="cancellationToken">Cancels the wait. The decision may still be stored.</param>
    /// <returns>The call with its decision.</returns>
    /// <exception cref="ArgumentException">The result does not fit the function's return type.</exception>
    /// <exception cref="PendingCallNotFoundException">The tenant has no such call.</exception>
    /// <exception cref="PendingCallClosedException">The call no longer waits for a decision.</exception>
    /// <exception cref="ProgramSuspendedException">The program has been moved to another store.</exception>
    Task<PendingCall> CompleteAsync(
        string id,
        object? result = null,
        string decidedBy = "",
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Rejects a call, which raises <c>HostRejected</c> in the program, or fails a callback, which raises
    /// <c>HostError</c>.
    /// </summary>
    /// <param name="id">The pending call's id.</param>
    /// <param name="message">The exception's message, of up to 2,000 characters.</param>
    /// <param name="decidedBy">Who has decided. It is stored with the decision.</param>
    /// <param name="cancellationToken">Cancels the wait. The decision may still be stored.</param>
    /// <returns>The call with its decision.</returns>
    /// <exception cref="PendingCallNotFoundException">The tenant has no such call.</exception>
    /// <exception cref="PendingCallClosedException">The call no longer waits for a decision.</exception>
    /// <exception cref="ProgramSuspendedException">The program has been moved to another store.</exception>
    Task<PendingCall> FailAsync(
        string id,
        string message,
        string decidedBy = "",
        CancellationToken cancellationToken = default
    );
}

/// <summary>
/// Is told about the new pending calls of all tenants, for example to notify an approver. Register it as a singleton
/// service on every node.
/// </summary>
public interface IPendingCallSubscriber
{
    /// <summary>Handles a call that has been stored and can be decided.</summary>
    /// <param name="call">The new call.</param>
    /// <param name="cancellationToken">Signals that <see cref="LimitOptions.HostCallTimeout"/> has passed.</param>
    /// <remarks>
    /// The program's node calls it at least once for each pending call. If it throws, the node logs the exception, and
    /// the call stays pending.
    /// </remarks>
    Task OnPendingAsync(PendingCall call, CancellationToken cancellationToken);
}

/// <summary>A host call whose result is deferred until someone decides it.</summary>
public sealed record PendingCall
{
    /// <summary>Identifies the call within its tenant.</summary>
    public required string Id { get; init; }

    /// <summary>The program's tenant.</summary>
    public required string Tenant { get; init; }

    /// <summary>The name of the program that waits.</summary>
    public required string Program { get; init; }

    /// <summary>What it waits for.</summary>
    public required PendingCallKind Kind { get; init; }

    /// <summary>The function that the program has called.</summary>
    public required string Function { get; init; }

    /// <summary>The arguments of that call. They come from the program, so treat them as untrusted.</summary>
    public required JsonElement Arguments { get; init; }

    /// <summary>What the host says about the call.</summary>
    public required string Description { get; init; }

    /// <summary>When the call became pending.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>When it raises <c>HostTimeout</c> unless it has been decided.</summary>
    public required DateTimeOffset ExpiresAt { get; init; }

    /// <summary>
    /// The id of the call to the program that has made this host call; <see langword="null"/> if top-level code, a
    /// timer or a background task has made it.
    /// </summary>
    public string? CallId { get; init; }

    /// <summary>Whether it still waits, or else how it has ended.</summary>
    public PendingCallStatus Status { get; init; }

    /// <summary>Who has completed or failed it; <see langword="null"/> if nobody has.</summary>
    public string? DecidedBy { get; init; }

    /// <summary>When it was completed or failed; <see langword="null"/> if it was not.</summary>
    public DateTimeOffset? DecidedAt { get; init; }

    /// <summary>The message with which it was failed; otherwise <see langword="null"/>.</summary>
    public string? Message { get; init; }
}

/// <summary>What a pending call waits for.</summary>
public enum PendingCallKind
{
    /// <summary>The permission to run. The function runs when the call is completed.</summary>
    Approval = 0,

    /// <summary>Its result. The function has run, and has asked another system for the result.</summary>
    Callback = 1,
}

/// <summary>The state of a pending call.</summary>
public enum PendingCallStatus
{
    /// <summary>It waits for a decision.</summary>
    Pending = 0,

    /// <summary>It was approved, or has received its result.</summary>
    Completed = 1,

    /// <summary>It was rejected, or has received an error.</summary>
    Failed = 2,

    /// <summary>Nobody decided it in time.</summary>
    Expired = 3,

    /// <summary>The program stopped waiting for it, or has ended.</summary>
    Cancelled = 4,
}

/// <summary>Selects pending calls.</summary>
public sealed record PendingCallQuery
{
    /// <summary>The name of the program whose calls are listed; <see langword="null"/> for all programs.</summary>
    public string? Program { get; init; }

    /// <summary>The id of the call after which the list starts.</summary>
    public string? After { get; init; }
}
