using Akka.Actor;
using Iridium.Actors.Node;
using Iridium.Actors.Runtime;
using Iridium.Vm.Execution;

namespace Iridium.Actors.Client;

/// <inheritdoc cref="IInteractiveSession"/>
internal sealed class InteractiveSession(IActorRef vm, IProgramHandle program) : IInteractiveSession
{
    private readonly Task _stopped = vm.WatchAsync();

    public IProgramHandle Program => program;

    public Task<int?> EvaluateAsync(
        Func<Machine?> prepare,
        IReadOnlyList<string> arguments,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(prepare);
        ArgumentNullException.ThrowIfNull(arguments);
        return RunAsync<int?>(
            runtime =>
                IsEvaluating(runtime)
                    ? throw new InvalidOperationException(
                        "An evaluation is running. Wait for its exit, or interrupt it."
                    )
                : prepare() is { } machine ? runtime.Evaluate(machine, [.. arguments])
                : null,
            cancellationToken
        );
    }

    public Task<T> InvokeAsync<T>(Func<bool, T> callback, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(callback);
        return RunAsync(runtime => callback(IsEvaluating(runtime)), cancellationToken);
    }

    public Task InterruptAsync(CancellationToken cancellationToken = default) =>
        RunAsync(
            runtime =>
            {
                runtime.Interrupt();
                return true;
            },
            cancellationToken
        );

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

    private static bool IsEvaluating(ProgramRuntime runtime) =>
        runtime.Execution is { Current: not null, RunExit: null };

    private Task<T> RunAsync<T>(Func<ProgramRuntime, T> callback, CancellationToken cancellationToken)
    {
        var result = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var interact = new VmActor.Interact(runtime =>
        {
            try
            {
                result.SetResult(
                    runtime is null or { Execution.HasEnded: true }
                        ? throw new ProgramEndedException("The session has ended.")
                        : callback(runtime)
                );
            }
            catch (Exception failure)
            {
                result.SetException(failure);
            }
        });
        if (_stopped.IsCompleted)
            interact.Callback(null);
        else
            vm.Tell(interact, ActorRefs.NoSender);
        return result.Task.WaitAsync(cancellationToken);
    }
}
