namespace Iridium.AspNetCore.Http;

/// <summary>Unlike <see cref="Progress{T}"/>, it reports in order and before the operation continues.</summary>
internal sealed class Reporter<T>(Action<T> report) : IProgress<T>
{
    public void Report(T value) => report(value);
}
