using Iridium.AspNetCore.Responses;
using Microsoft.Extensions.Logging;

namespace Iridium.AspNetCore.Access;

/// <summary>Logs who changed what, and who was rejected. It never logs credentials or the arguments of calls.</summary>
internal sealed partial class AuditLog(ILoggerFactory loggers, TimeProvider? time = null)
{
    /// <summary>
    /// Anyone can cause rejections, and a flood of them must not push the changes out of a log of limited size.
    /// </summary>
    private const int MaxRejectionsPerMinute = 1000;

    /// <summary>Callers choose the logged values, and must not fill the log with long ones.</summary>
    private const int MaxTextLength = 600;

    private readonly ILogger _logger = loggers.CreateLogger(IridiumAuthorization.AuditCategory);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new();
    private DateTimeOffset _windowEnd;
    private long _rejections;

    /// <param name="detail">What the request changed, if its path does not say.</param>
    public void Changed(HttpContext context, LogLevel level, IridiumCaller caller, string? detail)
    {
        if (!_logger.IsEnabled(level))
            return;
        LogChange(
            _logger,
            level,
            Clean(caller.Name),
            AddressOf(context),
            Clean(caller.Tenant),
            context.Request.Method,
            PathOf(context),
            context.Response.StatusCode,
            Clean(detail ?? "-")
        );
    }

    public void Rejected(HttpContext context, string? caller, string? tenant, ApiProblem problem)
    {
        lock (_lock)
        {
            if (_time.GetUtcNow() is var now && now >= _windowEnd)
            {
                if (_rejections > MaxRejectionsPerMinute)
                    LogOmitted(_logger, _rejections - MaxRejectionsPerMinute);
                _windowEnd = now.AddMinutes(1);
                _rejections = 0;
            }
            _rejections++;
            if (_rejections == MaxRejectionsPerMinute + 1)
                LogFlood(_logger, MaxRejectionsPerMinute);
            if (_rejections > MaxRejectionsPerMinute)
                return;
        }
        LogRejection(
            _logger,
            Clean(caller ?? "unknown"),
            AddressOf(context),
            Clean(tenant ?? "-"),
            Clean(context.Request.Method),
            PathOf(context),
            problem.Status,
            Clean(problem.Message)
        );
    }

    private static string AddressOf(HttpContext context) => context.Connection.RemoteIpAddress?.ToString() ?? "-";

    private static string PathOf(HttpContext context) =>
        Clean(UrlSecret.Redact($"{context.Request.PathBase}{context.Request.Path}{context.Request.QueryString}"));

    /// <summary>Callers choose these values, and must not be able to forge entries with them.</summary>
    private static string Clean(string text) =>
        string.Concat(text.Take(MaxTextLength).Select(letter => char.IsControl(letter) ? '?' : letter));

    [LoggerMessage(
        EventId = 1,
        Message = "{Caller} from {Address}, tenant {Tenant}: {Method} {Path} -> {Status} {Detail}"
    )]
    private static partial void LogChange(
        ILogger logger,
        LogLevel level,
        string caller,
        string address,
        string tenant,
        string method,
        string path,
        int status,
        string detail
    );

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "Rejected {Caller} from {Address}, tenant {Tenant}: {Method} {Path} -> {Status} {Detail}"
    )]
    private static partial void LogRejection(
        ILogger logger,
        string caller,
        string address,
        string tenant,
        string method,
        string path,
        int status,
        string detail
    );

    [LoggerMessage(
        3,
        LogLevel.Warning,
        "More than {Limit} requests were rejected within a minute. The rest of that minute's are only counted."
    )]
    private static partial void LogFlood(ILogger logger, int limit);

    [LoggerMessage(4, LogLevel.Warning, "{Count} rejected requests were not logged.")]
    private static partial void LogOmitted(ILogger logger, long count);
}
