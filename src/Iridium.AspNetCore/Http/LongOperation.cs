using System.Threading.Channels;

namespace Iridium.AspNetCore.Http;

/// <summary>An event of a long operation. The last one has the result.</summary>
internal sealed record ProgressEvent<T>(long Completed, long Total, T? Result);

/// <summary>Unlike <see cref="Progress{T}"/>, it reports in order and before the operation continues.</summary>
internal sealed class Reporter<T>(Action<T> report) : IProgress<T>
{
    public void Report(T value) => report(value);
}

/// <summary>Runs an operation that reports its progress, such as a plan or an import.</summary>
internal static class LongOperation
{
    /// <summary>Responds with the operation's result or, if the client accepts them, with events.</summary>
    /// <param name="hasDeadline">Whether the request times out if the operation makes no progress.</param>
    public static async Task RespondAsync<T>(
        ApiRequest request,
        Func<IProgress<OperationProgress>?, CancellationToken, Task<T>> operation,
        bool hasDeadline = true
    )
    {
        if (request.Context.Request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.Ordinal))
        {
            await EventStream.WriteAsync(request, "progress", stop => FollowAsync(steps => operation(steps, stop)));
            return;
        }
        if (!hasDeadline)
            request.RemoveDeadline();
        Reporter<OperationProgress>? renewal = hasDeadline ? new(_ => request.RenewDeadline()) : null;
        await request.WriteAsync(await operation(renewal, request.Cancellation));
    }

    /// <summary>Returns the operation's progress, and then its result. A slow reader gets only the latest.</summary>
    public static async IAsyncEnumerable<ProgressEvent<T>> FollowAsync<T>(
        Func<IProgress<OperationProgress>, Task<T>> operation
    )
    {
        var latest = Channel.CreateBounded<OperationProgress>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
        );
        Task<T> running = operation(new Reporter<OperationProgress>(step => latest.Writer.TryWrite(step)));
        Task ended = running.ContinueWith(_ => latest.Writer.Complete(), TaskScheduler.Default);
        var last = new ProgressEvent<T>(0, 0, default);
        try
        {
            await foreach (OperationProgress step in latest.Reader.ReadAllAsync(CancellationToken.None))
                yield return last = new(step.Completed, step.Total, default);
            yield return last with
            {
                Result = await running,
            };
        }
        finally
        {
            // The operation ends by itself when it is cancelled, and must not outlive the request.
            await ended;
        }
    }
}
