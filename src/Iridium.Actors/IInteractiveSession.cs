using Iridium.Vm.Execution;

namespace Iridium.Actors;

/// <summary>
/// The VM behind an interactive prompt. It runs one evaluation at a time, as an in-memory program of this node.
/// </summary>
/// <remarks>
/// The caller owns the compiler and its machines, for example an <see cref="Iridium.Palladium.InteractivePython"/>, but
/// may touch them only inside the callbacks, which run between two slices of the VM. Read output, requests for input
/// and the exit of each evaluation from <see cref="IProgramHandle.SubscribeAsync"/>. Disposing terminates the VM.
/// </remarks>
public interface IInteractiveSession : IAsyncDisposable
{
    /// <summary>The VM as a program, for its output and input. It is not listed among the scripts.</summary>
    IProgramHandle Program { get; }

    /// <summary>Starts an evaluation, and returns without waiting for its end.</summary>
    /// <param name="prepare">Returns the machine to run, or <see langword="null"/> if there is nothing to run.</param>
    /// <param name="arguments">The program arguments of this evaluation.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// The evaluation's <see cref="ProgramExit.Run"/>, or <see langword="null"/> if there was nothing to run.
    /// </returns>
    /// <exception cref="InvalidOperationException">An evaluation is running.</exception>
    Task<int?> EvaluateAsync(
        Func<Machine?> prepare,
        IReadOnlyList<string> arguments,
        CancellationToken cancellationToken = default
    );

    /// <summary>Runs a callback while the VM is not executing, to read or change the caller's machines.</summary>
    /// <typeparam name="T">The callback's result.</typeparam>
    /// <param name="callback">
    /// Receives whether an evaluation is running. Its exceptions are passed to the caller.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<T> InvokeAsync<T>(Func<bool, T> callback, CancellationToken cancellationToken = default);

    /// <summary>
    /// Stops the running evaluation, if there is one. It exits as <see cref="ProgramStatus.Terminated"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task InterruptAsync(CancellationToken cancellationToken = default);
}
