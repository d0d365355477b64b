using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>A reference to one program, with which an operator can also observe, repair and delete it.</summary>
/// <remarks>
/// Of these methods, only <see cref="StartAsync"/> creates an instance. The others throw
/// <see cref="ProgramNotFoundException"/> for a program that does not exist, and <see cref="IridiumTimeoutException"/>
/// if the program does not reply within <see cref="LimitOptions.CallTimeout"/>.
/// </remarks>
public partial interface IProgramAdmin : IProgramHandle
{
    /// <summary>Creates the instance if it does not exist, and waits until its top-level code has run.</summary>
    /// <param name="node">The alias of the preferred node of a new instance; <see langword="null"/> for any.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="PythonException">
    /// The top-level code failed. The next call creates the instance again.
    /// </exception>
    Task StartAsync(string? node = null, CancellationToken cancellationToken = default);

    /// <summary>Gives a one-shot program a line for <c>input()</c>, and returns when the line is committed.</summary>
    /// <param name="line">The line, without a line terminator.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramEndedException">The script has ended.</exception>
    /// <exception cref="ProgramRejectedException">The program is a service, which has no input.</exception>
    Task WriteLineAsync(string line, CancellationToken cancellationToken = default);

    /// <summary>
    /// Ends a one-shot program's input after the lines written so far: <c>input()</c> then raises <c>EOFError</c>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task CloseInputAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads what the program printed. Offsets are stable across failures, so a reader can resume without gaps or
    /// duplicates.
    /// </summary>
    /// <param name="offset">
    /// The first UTF-16 code unit to read. If it is no longer retained, reading starts at the oldest that is.
    /// </param>
    /// <param name="follow">
    /// Whether to wait for more output until the program ends. A slow reader slows the program.
    /// </param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    IAsyncEnumerable<OutputChunk> ReadOutputAsync(
        long offset = 0,
        bool follow = false,
        CancellationToken cancellationToken = default
    );

    /// <summary>Waits until the program has ended and will not be restarted.</summary>
    /// <param name="cancellationToken">Cancels the wait, which has no other time limit.</param>
    /// <returns>How it ended. A deleted program counts as terminated.</returns>
    Task<ProgramStatus> WaitForExitAsync(CancellationToken cancellationToken = default);

    /// <summary>Describes the program. This works in every status, and does not activate it.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ProgramDescription> DescribeAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Makes a node the preferred node of a durable program, and returns when the program runs there.
    /// </summary>
    /// <param name="node">The node's alias.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="NodeUnavailableException">
    /// The node is not a reachable member, or cannot host the program.
    /// </exception>
    /// <exception cref="ProgramRejectedException">The program is unnamed.</exception>
    Task MoveAsync(string node, CancellationToken cancellationToken = default);

    /// <summary>
    /// Lets a <see cref="ProgramStatus.Faulted"/> or <see cref="ProgramStatus.Suspended"/> program run again.
    /// </summary>
    /// <param name="skip">Whether to fail the call that caused the quarantine instead of running it again.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramRejectedException">The program is not faulted.</exception>
    Task ResumeAsync(bool skip = false, CancellationToken cancellationToken = default);

    /// <summary>
    /// Marks the program's <see cref="ProgramDescription.OpenFailures"/> as dealt with, so that it is no longer
    /// <see cref="ProgramStatus.Failed"/>. It does not activate the program, and keeps its last failure.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The number of failures that were open.</returns>
    /// <exception cref="ProgramNotFoundException">The program does not exist.</exception>
    /// <exception cref="ProgramRejectedException">The program has ended, or is an unnamed script.</exception>
    Task<long> DismissFailuresAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Resumes a failed call of a durable service on the current version, at the step that has failed. Nothing that the
    /// failed attempt has done outside happens twice. It also resumes a cancelled call, and with
    /// <see cref="RetryOptions.Waiting"/> it moves a call that still waits to the current version.
    /// </summary>
    /// <remarks>
    /// The program is rewound to the start of the call, upgraded, and replayed with the recorded results, times and
    /// overlapping calls. The task completes when that is committed, and the call then continues by itself. The
    /// failure is no longer open.
    /// </remarks>
    /// <param name="options">Which call, and how; <see langword="null"/> to resume the latest failure.</param>
    /// <param name="cancellationToken">Cancels the operation until it is being committed.</param>
    /// <exception cref="RetryRejectedException">There is no such failure, or the retry would not be safe.</exception>
    /// <exception cref="ProgramNotFoundException">The program does not exist.</exception>
    /// <exception cref="ArgumentException">The call belongs to another program.</exception>
    Task<RetryResult> RetryAsync(RetryOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns a durable program's code and state to a point in its retained history. It stays on that version until
    /// the next deploy.
    /// </summary>
    /// <remarks>
    /// Runs that waited at that point, and still do, continue from there. Other unfinished runs are cancelled, and the
    /// tasks and timers of runs that have ended are dropped. Delivered results, idempotency keys and output offsets are
    /// kept, and later host calls get new keys. What the program did to others after that point is not undone.
    /// </remarks>
    /// <param name="point">The point.</param>
    /// <param name="cancellationToken">Cancels the operation until the program has been stopped.</param>
    /// <exception cref="ProgramRejectedException">
    /// The program is unnamed, or its history does not have the point.
    /// </exception>
    Task RestoreAsync(RestorePoint point, CancellationToken cancellationToken = default);

    /// <summary>
    /// Stops the program for good. Its name, output and history are kept until it is deleted or expires.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ProgramEndedException">The program had already ended.</exception>
    Task TerminateAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Removes a named program with its data, in any status, without activating it. The next call creates a new
    /// instance. Calls that were made earlier fail with <see cref="ProgramEndedException"/>, and never run in that one.
    /// </summary>
    /// <remarks>
    /// The programs that it has started without giving them names are deleted with it, and so are theirs.
    /// <see cref="ProgramQuery.Parent"/> lists those that stay.
    /// </remarks>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the program existed.</returns>
    /// <exception cref="ProgramRejectedException">
    /// The program is an unnamed script; use <see cref="TerminateAsync"/>.
    /// </exception>
    Task<bool> DeleteAsync(CancellationToken cancellationToken = default);
}
