using System.Threading.Channels;

namespace Iridium.AspNetCore.Http;

/// <summary>Unlike <see cref="Progress{T}"/>, it reports in order and before the operation continues.</summary>
internal sealed class Reporter<T>(Action<T> report) : IProgress<T>
{
    public void Report(T value) => report(value);
}

internal static class Reporter
{
    /// <summary>Starts an operation whose steps a client follows. A slow client gets only the latest step.</summary>
    /// <returns>Its result, and its steps, which end when it does.</returns>
    public static (Task<T> Result, IAsyncEnumerable<OperationProgress> Steps) Start<T>(
        Func<IProgress<OperationProgress>, Task<T>> operation
    )
    {
        var latest = Channel.CreateBounded<OperationProgress>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
        );
        Task<T> result = operation(new Reporter<OperationProgress>(step => latest.Writer.TryWrite(step)));
        _ = result.ContinueWith(_ => latest.Writer.Complete(), TaskScheduler.Default);
        // The operation ends by itself when it is cancelled, and must not outlive the request.
        return (result, latest.Reader.ReadAllAsync(CancellationToken.None));
    }
}
