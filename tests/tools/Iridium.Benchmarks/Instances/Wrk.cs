using System.ComponentModel;
using System.Diagnostics;

namespace Iridium.Benchmarks.Instances;

/// <summary>
/// One round of calls by <c>wrk</c>, which leaves more of the machine to the server than HttpClient does.
/// </summary>
/// <param name="Clients">The number of connections.</param>
/// <param name="Keys">How many existing counters it calls in turn; 0 to create a new one with each call.</param>
internal sealed record Wrk(int Clients, int Keys, TimeSpan Duration, bool HasIdempotencyKeys = false)
{
    /// <param name="Sent">Includes the calls that had no reply yet when the round ended.</param>
    public sealed record Result(int Sent, int Completed, double Seconds, double MedianMilliseconds);

    /// <param name="path">The path of a call, in which <c>%s</c> stands for the key.</param>
    /// <param name="firstKey">The number of the first counter.</param>
    public Result Run(HttpClient server, string path, string body, int firstKey)
    {
        string[] token = server.DefaultRequestHeaders.Authorization is { } bearer
            ? ["--header", $"Authorization: {bearer}"]
            : [];
        string script = Path.Combine(AppContext.BaseDirectory, "Instances", "counter.lua");
        string suffix = HasIdempotencyKeys ? $"{Guid.NewGuid()}" : "-";
        string[] arguments =
        [
            "--threads=1",
            $"--connections={Clients}",
            $"--duration={Math.Ceiling(Duration.TotalSeconds)}",
            "--timeout=60",
            $"--script={script}",
            .. token,
            $"{server.BaseAddress}",
            "--",
            path,
            body,
            $"{firstKey}",
            $"{Keys}",
            suffix,
        ];
        using Process process = Start(arguments);
        string lastLine = process.StandardOutput.ReadToEnd().TrimEnd().Split('\n')[^1];
        int[] figures = [.. lastLine.Split(' ').Select(int.Parse)];
        return figures is [int sent, int completed, 0, int microseconds, int median]
            ? new Result(sent, completed, microseconds / 1e6, median / 1e3)
            : throw new InvalidOperationException($"{figures[2]} of {figures[0]} calls failed or had wrong results.");
    }

    private static Process Start(string[] arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("wrk", arguments) { RedirectStandardOutput = true })!;
        }
        catch (Win32Exception missing)
        {
            throw new InvalidOperationException("This benchmark needs wrk. On Debian, run `apt install wrk`.", missing);
        }
    }
}
