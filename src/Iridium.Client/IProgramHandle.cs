using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>A reference to one program, wherever it runs. Handles are cheap and thread-safe.</summary>
/// <remarks>
/// Each call takes effect at most once, and creates the instance if it does not exist. Calls from one node reach a
/// program in the order in which they were made. Over HTTP, await one call before you make the next to get that order.
/// </remarks>
public interface IProgramHandle
{
    /// <summary>The program's id.</summary>
    ProgramId Id { get; }

    /// <summary>
    /// Calls a function and waits for its result. A durable program replies only after the call is committed.
    /// </summary>
    /// <typeparam name="T">
    /// The type to convert the result to. <see cref="System.Text.Json.JsonElement"/> accepts any result.
    /// </typeparam>
    /// <param name="function">
    /// A function that the main module defines, and whose name does not start with an underscore. A class cannot be
    /// called.
    /// </param>
    /// <param name="arguments">Positional arguments, which are copied.</param>
    /// <param name="options">Named arguments, timeout and idempotency key.</param>
    /// <param name="cancellationToken">Cancels the wait, never the call.</param>
    /// <exception cref="UncaughtException">The function raised an exception.</exception>
    /// <exception cref="MissingFunctionException">The program has no such function.</exception>
    /// <exception cref="InvalidResultException">
    /// The call completed, but its result cannot be converted to <typeparamref name="T"/>.
    /// </exception>
    /// <exception cref="LimitException">The call exceeded its fuel, memory or output.</exception>
    /// <exception cref="CallTimeoutException">The wait timed out. The call may still run.</exception>
    /// <exception cref="IdempotencyKeyConflictException">
    /// The key was used for another function or other arguments.
    /// </exception>
    /// <exception cref="PayloadTooLargeException">
    /// The arguments exceed <c>LimitOptions.MaxPayloadBytes</c>.
    /// </exception>
    /// <exception cref="QuotaExceededException">The tenant is over a limit. The call did not run.</exception>
    /// <exception cref="TenantSuspendedException">The tenant is suspended. The call did not run.</exception>
    /// <exception cref="ProgramNotFoundException">Neither the program nor its deployment exists.</exception>
    /// <exception cref="ProgramEndedException">The program has completed, was terminated or was lost.</exception>
    /// <exception cref="ProgramFaultedException">The program is quarantined.</exception>
    Task<T> CallAsync<T>(
        string function,
        IReadOnlyList<object?> arguments,
        CallOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Queues a call, and returns when it is committed. It throws as <see cref="CallAsync{T}"/> does, except for the
    /// function's own failures.
    /// </summary>
    /// <param name="function">The function's name.</param>
    /// <param name="arguments">Positional arguments, which are copied.</param>
    /// <param name="options">Named arguments, timeout, delay and idempotency key.</param>
    /// <param name="cancellationToken">Cancels the wait, never the call.</param>
    /// <returns>The id under which the result is kept for <c>StoreOptions.ResultRetention</c>.</returns>
    Task<CallId> SendAsync(
        string function,
        IReadOnlyList<object?> arguments,
        CallOptions? options = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Evaluates a Python expression on a copy of the program's committed state. It sees the main module's variables,
    /// the built-ins and <c>info</c>, and the changes so far of a call that is blocked. It changes nothing and is not
    /// journaled, but it has the limits of a call.
    /// </summary>
    /// <typeparam name="T">The type to convert the value to.</typeparam>
    /// <param name="expression">
    /// Up to 10,000 characters, such as <c>[order.id for order in orders if order.is_open]</c>.
    /// </param>
    /// <param name="cancellationToken">
    /// Cancels the wait, which also ends after <c>LimitOptions.CallTimeout</c>.
    /// </param>
    /// <exception cref="UncaughtException">
    /// The expression is invalid, raised an exception, or tried to reach the host or another program.
    /// </exception>
    /// <exception cref="LimitException">The expression exceeded a limit.</exception>
    /// <exception cref="ProgramNotFoundException">
    /// The program does not exist. A query never creates an instance.
    /// </exception>
    Task<T> QueryAsync<T>(string expression, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns a signed URL that needs no token. A POST to it sends a call to this instance, with the request's JSON or
    /// form as further arguments. It is valid until it expires or the instance ends.
    /// </summary>
    /// <param name="function">The function's name.</param>
    /// <param name="arguments">Positional arguments that the link fixes. They are passed as JSON.</param>
    /// <param name="options">Named arguments, lifetime, and whether the link is for one use.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The instance has no such function.</exception>
    /// <exception cref="ProgramNotFoundException">The instance does not exist. A link never creates it.</exception>
    /// <exception cref="ProgramEndedException">The instance has ended.</exception>
    /// <exception cref="ProgramRejectedException">The node needs <c>NodeOptions.PublicUrl</c>.</exception>
    Task<Uri> CreateLinkAsync(
        string function,
        IReadOnlyList<object?> arguments,
        LinkOptions? options = null,
        CancellationToken cancellationToken = default
    );
}
