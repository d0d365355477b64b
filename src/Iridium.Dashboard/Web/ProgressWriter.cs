using Iridium.AspNetCore.Http;

namespace Iridium.Dashboard.Web;

/// <summary>Sends the progress of a long action ahead of its reply, as comments for the page's script.</summary>
internal static class ProgressWriter
{
    /// <remarks>The first comment fixes the status at 200, so a client must ask for them.</remarks>
    public static async Task<T> RunAsync<T>(Visit visit, Func<IProgress<OperationProgress>?, Task<T>> action)
    {
        if (!visit.Context.Request.Headers.ContainsKey("Iridium-Progress"))
            return await action(null);
        var (result, steps) = Reporter.Start(action);
        await Task.WhenAll(result, WriteAsync());
        return await result;

        async Task WriteAsync()
        {
            await foreach (OperationProgress step in steps)
                await visit.Context.Response.WriteAsync($"<!--{step.Completed}/{step.Total}-->", visit.Cancellation);
        }
    }
}
