using Iridium.Actors;

namespace Iridium.Node.Terminal;

/// <summary>
/// Shows the progress of an export or a verification. Unlike <see cref="Progress{T}"/>, it reports in order.
/// </summary>
internal sealed class StoreProgressBar(ProgressBar bar) : IProgress<OperationProgress>
{
    public void Report(OperationProgress value) => bar.Report(value.Completed, value.Total);
}
