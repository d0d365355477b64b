using System.Text.Json;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;

namespace Iridium.Mcp.Server;

/// <summary>Lowers what the SDK logs, apart from bugs, to <see cref="LogLevel.Debug"/>.</summary>
/// <remarks>
/// It logs a stack trace for each request that is cancelled or invalid, so a tenant could fill the node's log.
/// </remarks>
internal sealed class SdkLog(ILoggerFactory application) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(application.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => application.AddProvider(provider);

    public void Dispose() { }

    private sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            bool isBug = exception is not (null or OperationCanceledException or McpException or JsonException);
            LogLevel level = isBug || logLevel < LogLevel.Debug ? logLevel : LogLevel.Debug;
            inner.Log(level, eventId, state, exception, formatter);
        }
    }
}
