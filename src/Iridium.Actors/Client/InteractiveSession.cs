using System.Collections.Immutable;
using Akka.Actor;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IInteractiveSession"/>
internal sealed class InteractiveSession(IActorRef vm, IProgramHandle program) : IInteractiveSession
{
    private readonly Task _stopped = vm.WatchAsync();

    public IProgramHandle Program => program;

    public async Task<ImmutableArray<string>> FindUnknownNamesAsync(
        PromptSource source,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(source);
        return (
            (PromptNames)
                await AskAsync(new PromptRequest.FindUnknownNames(source), cancellationToken).ConfigureAwait(false)
        ).Names;
    }

    public async Task<PromptOutcome> EvaluateAsync(
        PromptSource source,
        IEnumerable<string>? programs = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(source);
        return OutcomeOf(
            await AskAsync(new PromptRequest.Evaluate(source, [.. programs ?? []]), cancellationToken)
                .ConfigureAwait(false)
        );
    }

    public async Task<PromptOutcome.Ended> GetOutcomeAsync(CancellationToken cancellationToken = default) =>
        (PromptOutcome.Ended)OutcomeOf(
            await AskAsync(new PromptRequest.ReadOutcome(), cancellationToken).ConfigureAwait(false)
        );

    public Task InterruptAsync(CancellationToken cancellationToken = default) =>
        AskAsync(new PromptRequest.Interrupt(), cancellationToken);

    public async Task<VmView> ViewAsync(VmPart part, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(part) || part == VmPart.All)
            throw new ArgumentOutOfRangeException(nameof(part), part, "This part cannot be shown.");
        return (
            (PromptViewed)await AskAsync(new PromptRequest.View(part), cancellationToken).ConfigureAwait(false)
        ).View;
    }

    public async Task<bool> ClearAsync(VmPart part, CancellationToken cancellationToken = default)
    {
        if (!Enum.IsDefined(part))
            throw new ArgumentOutOfRangeException(nameof(part), part, "The part is not defined.");
        return await AskAsync(new PromptRequest.Clear(part), cancellationToken).ConfigureAwait(false) is Done;
    }

    public async Task<ImmutableArray<string>> CompleteAsync(string typed, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(typed);
        return (
            (PromptNames)await AskAsync(new PromptRequest.Complete(typed), cancellationToken).ConfigureAwait(false)
        ).Names;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await program.TerminateAsync().ConfigureAwait(false);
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
