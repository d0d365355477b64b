using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Serilog.Extensions.Logging;

namespace Iridium.Node.Endpoints;

/// <summary>
/// Collects metrics for <c>/metrics</c>, and exports each signal for which the standard <c>OTEL_*</c> variables name an
/// endpoint.
/// </summary>
internal static class Telemetry
{
    private const string Name = "Iridium";

    /// <summary>Whether OpenTelemetry's own switch has turned off all signals, including <c>/metrics</c>.</summary>
    public static bool IsDisabled =>
        "true".Equals(Environment.GetEnvironmentVariable("OTEL_SDK_DISABLED"), StringComparison.OrdinalIgnoreCase);

    public static void AddTo(IHostApplicationBuilder host, string alias)
    {
        IOpenTelemetryBuilder telemetry = Begin(host, alias);
        telemetry.WithMetrics(metrics =>
        {
            metrics
                .AddMeter(Name, "System.Runtime", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Server.Kestrel")
                .AddPrometheusExporter();
            // Prometheus reserves the suffix _count for histograms, and promtool rejects these gauges of .NET.
            foreach (
                string gauge in (string[])["dotnet.assembly.count", "dotnet.process.cpu.count", "dotnet.timer.count"]
            )
                metrics.AddView(gauge, MetricStreamConfiguration.Drop);
            // Two more tagged measurements for each request, for a figure that the rate and duration of requests imply
            // (benchmark `telemetry`).
            metrics.AddView("http.server.active_requests", MetricStreamConfiguration.Drop);
            if (IsExported("METRICS"))
                metrics.AddOtlpExporter("metrics", SettingsOf("METRICS"));
        });
        // Without a listener, creating an activity costs nothing.
        if (IsExported("TRACES"))
            telemetry.WithTracing(tracing =>
                tracing.AddSource(Name).AddAspNetCoreInstrumentation().AddOtlpExporter("traces", SettingsOf("TRACES"))
            );
    }

    /// <summary>Logs belong to the node's own host, which starts first and stops last.</summary>
    /// <param name="log">The node's own log, which also decides which levels are exported.</param>
    public static void AddLogsTo(IHostApplicationBuilder host, Serilog.ILogger log, string alias)
    {
        var local = new SerilogLoggerProvider(log);
        host.Logging.AddProvider(local)
            .AddFilter((category, level) => local.CreateLogger(category ?? "").IsEnabled(level));
        Begin(host, alias)
            .WithLogging(
                logs => logs.AddOtlpExporter("logs", SettingsOf("LOGS")),
                options => options.IncludeFormattedMessage = true
            );
    }

    /// <param name="signal"><c>METRICS</c>, <c>TRACES</c> or <c>LOGS</c>.</param>
    public static bool IsExported(string signal) =>
        !IsDisabled
        && Environment.GetEnvironmentVariable($"OTEL_{signal}_EXPORTER") != "none"
        && (IsSet("OTEL_EXPORTER_OTLP_ENDPOINT") || IsSet($"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT"));

    /// <summary>An exporter that is added for one signal reads only the variables that all signals share.</summary>
    private static Action<OtlpExporterOptions> SettingsOf(string signal) =>
        exporter =>
        {
            string? Own(string setting) =>
                Environment.GetEnvironmentVariable($"OTEL_EXPORTER_OTLP_{signal}_{setting}") is { Length: > 0 } value
                    ? value
                    : null;
            if (Own("PROTOCOL") is { } protocol)
                exporter.Protocol = protocol == "grpc" ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf;
            if (Uri.TryCreate(Own("ENDPOINT"), UriKind.Absolute, out Uri? endpoint))
                exporter.Endpoint = endpoint;
            if (Own("HEADERS") is { } headers)
                exporter.Headers = headers;
            if (int.TryParse(Own("TIMEOUT"), out int milliseconds))
                exporter.TimeoutMilliseconds = milliseconds;
        };

    private static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };

    private static IOpenTelemetryBuilder Begin(IHostApplicationBuilder host, string alias)
    {
        // OpenTelemetry reads its variables from the host's configuration. Other variables, such as ASPNETCORE_URLS,
        // must stay out of it.
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
            if (name.StartsWith("OTEL_", StringComparison.Ordinal))
                host.Configuration[name] = Environment.GetEnvironmentVariable(name);
        // The variables are applied last, so that OTEL_SERVICE_NAME overrides the default.
        return host
            .Services.AddOpenTelemetry()
            .ConfigureResource(resource =>
                resource
                    .AddService(
                        "iridium",
                        serviceVersion: typeof(Telemetry).Assembly.GetName().Version?.ToString(3),
                        serviceInstanceId: alias
                    )
                    .AddEnvironmentVariableDetector()
            );
    }
}
