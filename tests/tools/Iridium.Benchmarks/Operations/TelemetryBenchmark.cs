using Iridium.Benchmarks.Durable;
using Iridium.Benchmarks.Instances;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Iridium.Benchmarks.Operations;

/// <summary>The tool's CPU time per durable call over HTTP, with telemetry, against a node that has none.</summary>
/// <remarks>
/// Rounds are short and many, because the differences are smaller than the drift of a shared machine.
/// </remarks>
internal sealed class TelemetryBenchmark : IBenchmark
{
    private const int Keys = 1000;
    private const int CallsPerRound = 5000;
    private const int WarmUpCalls = 100_000;

    public string Verb => "telemetry";

    public string Summary =>
        "the cost of metrics, and of sampling 1 % of traces, in CPU time per call; run it with --rounds 40";

    public IEnumerable<Figure> Run(BenchmarkOptions options)
    {
        long exported = 0;
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        using WebApplication collector = builder.Build();
        collector.MapPost("/v1/traces", (HttpRequest request) =>
        {
            Interlocked.Increment(ref exported);
            return request.Body.CopyToAsync(Stream.Null);
        });
        collector.StartAsync().Wait();

        using BenchmarkStore first = new(),
            second = new(),
            third = new();
        using ToolService off = new(first.Location, first.Folder, "off", ("OTEL_SDK_DISABLED", "true")),
            metrics = new(second.Location, second.Folder, "metrics");
        using ToolService traces = new(
            third.Location,
            third.Folder,
            "traces",
            ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", $"{collector.Urls.Single()}/v1/traces"),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"),
            ("OTEL_TRACES_SAMPLER", "parentbased_traceidratio"),
            ("OTEL_TRACES_SAMPLER_ARG", "0.01")
        );
        foreach (ToolService node in new[] { off, metrics, traces })
        {
            node.WaitUntilReady();
            node.Deploy();
            node.Create(CounterService.Clients, Keys);
            Measure(node, options.Scaled(WarmUpCalls));
        }
        Figure[] figures =
        [
            .. Duel.Run(
                "",
                "µs of CPU",
                options.Rounds,
                () => Measure(off),
                null,
                ("metrics", () => Measure(metrics)),
                ("metrics and 1 % of traces", () => Measure(traces))
            ),
        ];
        if (exported == 0)
            throw new InvalidOperationException("The node exported no traces.");
        if (
            !metrics
                .Client.GetStringAsync("/metrics")
                .Result.Contains("iridium_call_duration", StringComparison.Ordinal)
        )
            throw new InvalidOperationException("The node recorded no metrics.");
        return figures.Zip(["1.03", "1.05"], (figure, target) =>
            new Figure(
                $"a call with {figure.Baseline}",
                figure.BaselineMedian!.Value,
                figure.Unit,
                "no telemetry",
                figure.Median,
                figure.Spread,
                target
            )
            {
                PairedRatio = 1 / figure.Ratio,
            }
        );
    }

    private static double Measure(ToolService node, int calls = CallsPerRound) =>
        1000 * node.Call(CounterService.Clients, calls, call => call % Keys).CpuMilliseconds;
}
