using System.Diagnostics;
using Iridium.Actors.Engine.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>
/// Limits the rate at which one tenant's programs write to the node's log, with <c>logging</c> or by failing. It is
/// thread-safe.
/// </summary>
internal sealed class ProgramLog(TimeProvider time)
{
    public const string Category = $"{Telemetry.Name}.Programs";

    /// <summary>Keeps one tenant from flooding the log that all tenants of a node share.</summary>
    public const int MaxRecordsPerSecond = 100;

    /// <summary>A record counts once more for each this many characters.</summary>
    private const int RecordCharacters = 1000;

    private readonly TokenBucket _records = new(MaxRecordsPerSecond, MaxRecordsPerSecond, time);
    private readonly TokenBucket _notices = new(0.1, 1, time);
    private long _dropped;

    public void Write(ILogger logger, ProgramId program, ProgramEffect.Log log)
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
        string message = Log.Escape(log.Message);
        string name = Log.Escape(log.Logger);
        if (!Admits(logger, program.Tenant, name + message))
            return;
        string traceId = ActivityContext.TryParse(log.TraceParent, null, out ActivityContext trace)
            ? trace.TraceId.ToHexString()
            : "none";
        logger.ProgramLogged(level, program.Tenant, program.Name, name, traceId, message);
    }

    /// <summary>Returns whether a record may be written, and counts it. It reports those that may not.</summary>
    /// <param name="text">The part of the record that the tenant has chosen.</param>
    public bool Admits(ILogger logger, string tenant, string text)
    {
        if (_records.TryTake())
        {
            int extraRecords = text.Length / RecordCharacters;
            _records.Spend(extraRecords);
            return true;
        }
        Interlocked.Increment(ref _dropped);
        if (_notices.TryTake())
            logger.ProgramLogsDropped(tenant, MaxRecordsPerSecond, Interlocked.Exchange(ref _dropped, 0));
        return false;
    }
}
