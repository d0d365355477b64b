using Iridium.Actors.Engine.Diagnostics;

namespace Iridium.Actors.Engine.Workers;

/// <summary>Sends the requests that concern no active program, and translates their failures to exceptions.</summary>
/// <remarks>
/// A lost worker is an outage, and no caller sees it as anything else. The one exception is a request that exceeds a
/// worker's limits although it runs alone, because that would happen every time.
/// </remarks>
internal static class WorkerRequests
{
    /// <summary>Retries hide a lost worker; the limit stops a request that ends every worker it reaches.</summary>
    private const int MaxAttempts = 4;

    /// <summary>Sends a request, and repeats it if its worker ends.</summary>
    /// <param name="charge">Gets the fuel of each answer, also of one that is a failure.</param>
    /// <param name="reopen">Gives a worker the history that the request uses; null if it uses none.</param>
    /// <exception cref="ProgramRejectedException">The request is invalid, or too much for a worker.</exception>
    /// <exception cref="NodeUnavailableException">No worker could be started, or all that were have ended.</exception>
    public static async Task<T> AskAsync<T>(
        this WorkerPool pool,
        WorkerKey key,
        string tenant,
        WorkerRequest request,
        Action<long> charge,
        CancellationToken cancellationToken,
        Func<Task>? reopen = null
    )
        where T : WorkerResponse
    {
        bool isAlone = false;
        for (int attempt = 1; ; attempt++)
        {
            WorkerResponse response = await pool.SendAsync<T>(key, tenant, request, isAlone, cancellationToken)
                .ConfigureAwait(false);
            charge(response.Fuel);
            if (response is not T)
                cancellationToken.ThrowIfCancellationRequested();
            if (response is not (WorkerLost or RequestFailed { Kind: RequestFailure.UnknownHistory }))
                return response as T ?? throw ToException(response);
            if (response is WorkerLost { End: WorkerEnd.OverLimit, WasAlone: true } exceeded)
                throw new ProgramRejectedException($"The request is too much for a worker: {exceeded.Reason}.");
            bool cannotStart = attempt > 1 && response is WorkerLost { HadStarted: false, End: not WorkerEnd.Killed };
            if (attempt == MaxAttempts || cannotStart)
                throw ToException(response);
            // Another request may have used up the worker's memory or time.
            isAlone |= response is WorkerLost { End: WorkerEnd.OverLimit, WasRunning: true };
            if (reopen is not null)
                await reopen().ConfigureAwait(false);
        }
    }

    /// <returns>A <typeparamref name="T"/>, a <see cref="RequestFailed"/> or a <see cref="WorkerLost"/>.</returns>
    private static async Task<WorkerResponse> SendAsync<T>(
        this WorkerPool pool,
        WorkerKey key,
        string tenant,
        WorkerRequest request,
        bool isAlone,
        CancellationToken cancellationToken
    )
        where T : WorkerResponse
    {
        cancellationToken.ThrowIfCancellationRequested();
        var user = new RequestUser();
        var answered = new TaskCompletionSource<WorkerResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        Worker worker = pool.Acquire(key, user);
        // Until the worker is ready, a cancellation need not wait for its answer.
        Task started = Task.WhenAny(worker.Ready, worker.Lost);
        await started.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancellationToken.IsCancellationRequested)
        {
            pool.Release(worker, user);
            throw new OperationCanceledException(cancellationToken);
        }
        long id = worker.Send(tenant, request, OnAnswer, isAlone);
        WorkerResponse response;
        // The wait continues after a cancellation, so that the caller's place in any queue lasts as long as its work
        // does.
        using (cancellationToken.Register(() => worker.Cancel(id)))
            response = await answered.Task.ConfigureAwait(false);
        pool.Release(worker, user);
        if (response is T or RequestFailed or WorkerLost)
            return response;
        string reason = $"it answered {request.GetType().Name} with {response.GetType().Name}";
        pool.Fail(worker, reason);
        return new WorkerLost(reason, HadStarted: true);

        void OnAnswer(WorkerResponse answer, IDisposable? room)
        {
            room?.Dispose();
            answered.SetResult(answer);
        }
    }

    /// <summary>Starts the worker of a key, and waits until it is ready.</summary>
    /// <returns>Null if it is; otherwise why it has ended.</returns>
    public static async Task<WorkerLost?> ProbeAsync(this WorkerPool pool, WorkerKey key)
    {
        var user = new RequestUser();
        Worker worker = pool.Acquire(key, user);
        await Task.WhenAny(worker.Ready, worker.Lost).ConfigureAwait(false);
        pool.Release(worker, user);
        return worker.Ready.IsCompleted ? null : await worker.Lost.ConfigureAwait(false);
    }

    public static Exception ToException(WorkerResponse failure) =>
        failure switch
        {
            WorkerLost { HadStarted: false } lost => new NodeUnavailableException(
                $"No worker is available: {lost.Reason}."
            ),
            WorkerLost lost => new NodeUnavailableException(
                $"The worker for this request has ended, because {lost.Reason}. Try again."
            ),
            RequestFailed failed => ToException(failed, Log.Shorten(failed.Message)),
            _ => new InvalidOperationException($"A worker has answered with {failure.GetType().Name}."),
        };

    private static Exception ToException(RequestFailed failed, string message) =>
        failed.Kind switch
        {
            RequestFailure.InvalidData => new InvalidDataException(message),
            RequestFailure.Divergence => new ReplayDivergenceException(message, failed.Level),
            RequestFailure.InvalidArgument => new ArgumentException(message),
            RequestFailure.Rejected => new ProgramRejectedException(message),
            RequestFailure.UnknownHistory => new NodeUnavailableException($"{message} Try again."),
            RequestFailure.OutOfMemory => new InsufficientMemoryException(),
            _ => new InvalidOperationException(message),
        };

    /// <summary>A request ends by itself, so there is nothing to evict.</summary>
    private sealed class RequestUser : IWorkerUser
    {
        public bool IsPinned => false;

        public bool NeedsJit => false;

        public bool IsBusy => true;

        public void OnReady() { }

        public void Evict() { }

        public void OnLost(WorkerLost lost) { }
    }
}
