using System.Diagnostics;
using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Instances;

namespace Iridium.Benchmarks.Operations;

/// <summary>Moves counters from one daemon's store to another's, through the HTTP API and a file.</summary>
internal sealed class ArchiveBenchmark : IBenchmark
{
    public string Verb => "archive";

    public string Summary => "export, import and verification of 100,000 programs: time, and the nodes' peak memory";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        int count = options.Scaled(100_000);
        using var source = new BenchmarkStore();
        using var target = new BenchmarkStore();
        using (var creator = new IridiumService(new ServerSettings(source.Location)))
        {
            creator.Deploy();
            creator.Create(CounterService.Clients, count);
            creator.Stop();
        }
        // A daemon requires a token once its store has one, and the creator has left one that may only call.
        source.Execute("DELETE FROM iridium_token");
        string path = Path.Combine(source.Folder, "counters.archive");
        string subject = $"{count:N0} programs, {BenchmarkStore.Kind}";

        (double exportSeconds, double exportMegabytes) = Measure(source, async http =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/api/export?move=true");
            using HttpResponseMessage response = await http.SendAsync(
                request,
                HttpCompletionOption.ResponseHeadersRead
            );
            await using FileStream file = File.Create(path);
            await response.EnsureSuccessStatusCode().Content.CopyToAsync(file);
        });
        (double importSeconds, double importMegabytes) = Measure(target, async http =>
        {
            using var archive = new StreamContent(File.OpenRead(path));
            (await http.PostAsync("/api/import", archive)).EnsureSuccessStatusCode();
        });
        if (Convert.ToInt64(target.Execute("SELECT COUNT(*) FROM iridium_program")) != count)
            throw new InvalidOperationException("The import has lost programs.");
        (double verifySeconds, _) = Measure(target, async http =>
            (await http.PostAsync("/api/store/verify", null)).EnsureSuccessStatusCode()
        );

        yield return Duel.Once($"suspend and export {subject}", "s", () => exportSeconds);
        yield return Duel.Once($"import {subject}", "s", () => importSeconds);
        yield return Duel.Once("export and import", "s", () => exportSeconds + importSeconds, "300, aim 60");
        yield return Duel.Once("peak memory of the exporting node", "MB", () => exportMegabytes, "500");
        yield return Duel.Once("peak memory of the importing node", "MB", () => importMegabytes, "500");
        yield return Duel.Once("size of the archive", "MB", () => new FileInfo(path).Length / 1e6);
        yield return Duel.Once($"verify {subject}", "s", () => verifySeconds);
    }

    /// <summary>Runs one request on a new daemon, whose peak memory is therefore that of the request.</summary>
    private static (double Seconds, double Megabytes) Measure(BenchmarkStore store, Func<HttpClient, Task> request)
    {
        using var node = new ToolService(store.Location, store.Folder, "node");
        node.WaitUntilReady();
        using var http = new HttpClient { BaseAddress = node.Client.BaseAddress, Timeout = Timeout.InfiniteTimeSpan };
        long start = Stopwatch.GetTimestamp();
        request(http).Wait();
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        node.Process.Refresh();
        return (seconds, node.Process.PeakWorkingSet64 / 1e6);
    }
}
