using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors.Client;

/// <summary>
/// The VM behind an interactive prompt, for Python and assembly. It runs one evaluation at a time, as an in-memory
/// program in its tenant's worker on this node.
/// </summary>
/// <remarks>
/// Read output, requests for input and the exit of each evaluation from <see cref="ProgramHandle.SubscribeAsync"/>.
/// Every method throws <see cref="ProgramEndedException"/> once the VM has ended. Disposing terminates it.
/// </remarks>
internal sealed class InteractiveSession(IActorRef vm, ProgramHandle program) : IAsyncDisposable
{
    private readonly Task _stopped = vm.WatchAsync();

    /// <summary>The VM as a program, for its output and input. It is not listed among the scripts.</summary>
    public ProgramHandle Program => program;

    /// <summary>Returns the undefined names whose members a source uses. They may be the names of programs.</summary>
    /// <param name="source">What is about to be evaluated.</param>
    public async Task<ImmutableArray<string>> FindUnknownNamesAsync(
        PromptSource source,
        CancellationToken cancellationToken = default
    )
    {
        var find = new PromptRequest.FindUnknownNames(source);
        return ((PromptNames)await AskAsync(find, cancellationToken).ConfigureAwait(false)).Names;
    }

    /// <summary>Compiles a source and starts it. The task does not wait for its end.</summary>
    /// <param name="source">Python or assembly.</param>
    /// <param name="programs">
    /// The names from <see cref="FindUnknownNamesAsync"/> that are to stand for programs.
    /// </param>
    /// <exception cref="InvalidOperationException">An evaluation is running.</exception>
    public async Task<PromptOutcome> EvaluateAsync(
        PromptSource source,
        IEnumerable<string>? programs = null,
        CancellationToken cancellationToken = default
    )
    {
        var evaluate = new PromptRequest.Evaluate(source, [.. programs ?? []]);
        return OutcomeOf(await AskAsync(evaluate, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Returns how the latest evaluation has ended.</summary>
    /// <exception cref="InvalidOperationException">An evaluation is running, or none has been started.</exception>
    public async Task<PromptOutcome.Ended> GetOutcomeAsync(CancellationToken cancellationToken = default) =>
        (PromptOutcome.Ended)OutcomeOf(
            await AskAsync(new PromptRequest.ReadOutcome(), cancellationToken).ConfigureAwait(false)
        );

    /// <summary>
    /// Stops the running evaluation, if there is one. It exits as <see cref="ProgramStatus.Terminated"/>.
    /// </summary>
    public Task InterruptAsync(CancellationToken cancellationToken = default) =>
        AskAsync(new PromptRequest.Interrupt(), cancellationToken);

    /// <summary>Returns a copy of a part of the VM, also during an evaluation.</summary>
    /// <param name="part">Any part except <see cref="VmPart.All"/>.</param>
    public async Task<VmView> ViewAsync(VmPart part, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(part) || part == VmPart.All)
            throw new ArgumentOutOfRangeException(nameof(part), part, "This part cannot be shown.");
        var view = new PromptRequest.View(part);
        return ((PromptViewed)await AskAsync(view, cancellationToken).ConfigureAwait(false)).View;
    }

    /// <summary>Clears a part of the VM.</summary>
    /// <param name="part">The registers, the program, or else everything.</param>
    /// <returns><see langword="false"/> if nothing was cleared because an evaluation is running.</returns>
    public async Task<bool> ClearAsync(VmPart part, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(part))
            throw new ArgumentOutOfRangeException(nameof(part), part, "The part is not defined.");
        return await AskAsync(new PromptRequest.Clear(part), cancellationToken).ConfigureAwait(false) is Done;
    }

    /// <summary>
    /// Returns the completions of a partial Python name, such as <c>order.cou</c>, without running any code.
    /// </summary>
    /// <param name="typed">The partial name.</param>
    public async Task<ImmutableArray<string>> CompleteAsync(string typed, CancellationToken cancellationToken = default)
    {
        var complete = new PromptRequest.Complete(typed);
        return ((PromptNames)await AskAsync(complete, cancellationToken).ConfigureAwait(false)).Names;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await program.EndAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (IridiumException)
        {
            // It has already ended, perhaps with its node.
        }
    }

    private static PromptOutcome OutcomeOf(IResponse response) =>
        (response as PromptEvaluated)?.Outcome
        ?? throw new InvalidOperationException("An evaluation is running. Wait for its exit, or interrupt it.");

    /// <summary>Sends a request directly to the VM, which is on this node, so that it is never repeated.</summary>
    private async Task<IResponse> AskAsync(PromptRequest body, CancellationToken cancellationToken)
    {
        var request = new Request(program.Id, body) { Attempt = 1 };
        Task<object> asked = vm.Ask<object>(request, Timeout.InfiniteTimeSpan, cancellationToken);
        await Task.WhenAny(asked, _stopped).ConfigureAwait(false);
        object? answer = asked.IsCompleted ? await asked.ConfigureAwait(false) : null;
        return answer is Reply { Body: not Resend } reply
            ? reply.Body.ThrowIfFailed()
            : throw new ProgramEndedException("The session has ended.");
    }
}
