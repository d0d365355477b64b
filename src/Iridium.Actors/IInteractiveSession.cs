using System.Collections.Immutable;

namespace Iridium.Actors;

/// <summary>
/// The VM behind an interactive prompt, for Python and assembly. It runs one evaluation at a time, as an in-memory
/// program in its tenant's worker on this node.
/// </summary>
/// <remarks>
/// Read output, requests for input and the exit of each evaluation from <see cref="IProgramHandle.SubscribeAsync"/>.
/// Every method throws <see cref="ProgramEndedException"/> once the VM has ended. Disposing terminates it.
/// </remarks>
public interface IInteractiveSession : IAsyncDisposable
{
    /// <summary>The VM as a program, for its output and input. It is not listed among the scripts.</summary>
    IProgramHandle Program { get; }

    /// <summary>Returns the undefined names whose members a source uses. They may be the names of programs.</summary>
    /// <param name="source">What is about to be evaluated.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ImmutableArray<string>> FindUnknownNamesAsync(
        PromptSource source,
        CancellationToken cancellationToken = default
    );

    /// <summary>Compiles a source and starts it. The task does not wait for its end.</summary>
    /// <param name="source">Python or assembly.</param>
    /// <param name="programs">
    /// The names from <see cref="FindUnknownNamesAsync"/> that are to stand for programs.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">An evaluation is running.</exception>
    Task<PromptOutcome> EvaluateAsync(
        PromptSource source,
        IEnumerable<string>? programs = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns how the latest evaluation has ended.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="InvalidOperationException">An evaluation is running, or none has been started.</exception>
    Task<PromptOutcome.Ended> GetOutcomeAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Stops the running evaluation, if there is one. It exits as <see cref="ProgramStatus.Terminated"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task InterruptAsync(CancellationToken cancellationToken = default);

    /// <summary>Returns a copy of a part of the VM, also during an evaluation.</summary>
    /// <param name="part">Any part except <see cref="VmPart.All"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<VmView> ViewAsync(VmPart part, CancellationToken cancellationToken = default);

    /// <summary>Clears a part of the VM.</summary>
    /// <param name="part">The registers, the program, or else everything.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns><see langword="false"/> if nothing was cleared because an evaluation is running.</returns>
    Task<bool> ClearAsync(VmPart part, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the completions of a partial Python name, such as <c>order.cou</c>, without running any code.
    /// </summary>
    /// <param name="typed">The partial name.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<ImmutableArray<string>> CompleteAsync(string typed, CancellationToken cancellationToken = default);
}
