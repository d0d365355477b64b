using System.Diagnostics;
using Iridium.Actors.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Node;

/// <summary>
/// Passes the <c>logging</c> records of one tenant's programs to the node's log, at a limited rate. It is thread-safe.
/// </summary>
internal sealed class ProgramLog
{
    public const string Category = $"{Telemetry.Name}.Programs";

    public const int MaxRecordsPerSecond = 100;

    private readonly TokenBucket _records = new(MaxRecordsPerSecond, MaxRecordsPerSecond);
    private readonly TokenBucket _notices = new(0.1, 1);
    private long _dropped;

    public void Write(ILogger logger, ProgramId program, StepEffect.Log log)
    {
        LogLevel level = log.Level switch
        {
            >= 50 => LogLevel.Critical,
            >= 40 => LogLevel.Error,
            >= 30 => LogLevel.Warning,
            >= 20 => LogLevel.Information,
            >= 10 => LogLevel.Debug,
            _ => LogLevel.Trace,
        };
        if (!logger.IsEnabled(level))
            return;
        if (_records.TryTake())
        {
            string traceId = ActivityContext.TryParse(log.TraceParent, null, out ActivityContext trace)
                ? trace.TraceId.ToHexString()
                : "none";
            logger.ProgramLogged(
                level,
                program.Tenant,
                program.Name,
                Log.Escape(log.Logger),
                traceId,
                Log.Escape(log.Message)
            );
            return;
        }
        Interlocked.Increment(ref _dropped);
        if (_notices.TryTake())
            logger.ProgramLogsDropped(program.Tenant, MaxRecordsPerSecond, Interlocked.Exchange(ref _dropped, 0));
    }
}
