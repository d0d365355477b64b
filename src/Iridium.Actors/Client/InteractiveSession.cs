using Akka.Actor;

namespace Iridium.Actors.Client;

/// <summary>
/// The VM behind an interactive prompt, for Python and assembly. It runs one evaluation at a time, as an in-memory
/// program in its tenant's worker on this node.
/// </summary>
/// <remarks>
/// Read output, requests for input and the exit of each evaluation from <see cref="ProgramHandle.SubscribeAsync"/>.
/// Disposing terminates the VM.
/// </remarks>
internal sealed class InteractiveSession(IActorRef vm, ProgramHandle program) : IAsyncDisposable
{
    private readonly Task _stopped = vm.WatchAsync();

    /// <summary>The VM as a program, for its output and input. It is not listed among the scripts.</summary>
    public ProgramHandle Program => program;

    /// <summary>Sends a request directly to the VM, which is on this node, so that it is never repeated.</summary>
    /// <typeparam name="T">The reply that the request names.</typeparam>
    /// <exception cref="InvalidOperationException">The VM is <see cref="Busy"/> with an evaluation.</exception>
    /// <exception cref="ProgramEndedException">The VM has ended.</exception>
    public async Task<T> AskAsync<T>(PromptRequest body, CancellationToken cancellationToken = default)
        where T : class, IResponse
    {
        var request = new Request(program.Id, body) { Attempt = 1 };
        Task<object> asked = vm.Ask<object>(request, Timeout.InfiniteTimeSpan, cancellationToken);
        await Task.WhenAny(asked, _stopped).ConfigureAwait(false);
        object? answer = asked.IsCompleted ? await asked.ConfigureAwait(false) : null;
        if (answer is not Reply { Body: not Resend } reply)
            throw new ProgramEndedException("The session has ended.");
        return reply.Body.ThrowIfFailed() as T
            ?? throw new InvalidOperationException("An evaluation is running. Wait for its exit, or interrupt it.");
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
}
