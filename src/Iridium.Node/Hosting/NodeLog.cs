using System.Text;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Node.Text;
using Serilog;
using Serilog.Configuration;
using Serilog.Core;
using Serilog.Debugging;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Formatting.Display;
using Serilog.Sinks.File;

namespace Iridium.Node.Hosting;

/// <summary>The node's log, which goes to a file or to standard error. Standard output belongs to the shell.</summary>
internal static class NodeLog
{
    /// <summary>A larger file rolls over to <c>name_001</c>. The last two files are kept.</summary>
    private const long MaxFileBytes = 10 << 20;

    /// <summary>Keeps far more audit history than ordinary log, but bounds it to about 1 GB of disk.</summary>
    private const int MaxAuditFiles = 100;

    /// <summary>Creates the logger. It writes each line at once, so none is lost if the node is killed.</summary>
    /// <param name="file">The log file; <see langword="null"/> for standard error.</param>
    /// <param name="level">An Akka.NET log level, such as WARNING.</param>
    /// <param name="auditFile">
    /// Where the audit log goes, whatever the level is. It is created with its first entry.
    /// </param>
    public static Logger Open(string? file, string level, string auditFile)
    {
        // A full disk would report the same error for every line.
        int reported = 0;
        void ReportOnce(string trouble)
        {
            if (Interlocked.Exchange(ref reported, 1) == 0)
                Console.Error.WriteLine(
                    $"iridium: the log cannot be written: {TextSanitizer.Of(trouble.Split('\n')[0])}"
                );
        }

        SelfLog.Enable(trouble => ReportOnce(trouble.Split("Exception: ")[^1]));
        if (file is not null && ProblemWith(file) is { } problem)
            ReportOnce(problem);
        LogEventLevel minimum = level switch
        {
            "DEBUG" => LogEventLevel.Debug,
            "INFO" => LogEventLevel.Information,
            "WARNING" => LogEventLevel.Warning,
            "ERROR" => LogEventLevel.Error,
            _ => LevelAlias.Off,
        };
        LogEventLevel withoutPaths = minimum < LogEventLevel.Warning ? LogEventLevel.Warning : minimum;
        return new LoggerConfiguration()
            .Filter.ByExcluding(entry => !IsAudit(entry) && IsNoise(entry))
            .MinimumLevel.Is(minimum)
            .MinimumLevel.Override(
                IridiumAuthorization.AuditCategory,
                minimum == LogEventLevel.Debug ? minimum : LogEventLevel.Information
            )
            // ASP.NET Core logs every request as information, and every failed readiness probe as an error.
            .MinimumLevel.Override(
                "Microsoft.AspNetCore",
                minimum == LogEventLevel.Information ? LogEventLevel.Warning : minimum
            )
            // These log the path of every request, which can have the secret of a link or a webhook.
            .MinimumLevel.Override("Microsoft.AspNetCore.Hosting", withoutPaths)
            .MinimumLevel.Override("Microsoft.AspNetCore.Routing", withoutPaths)
            // At any other level, each request gets a log scope and an activity that nothing reads.
            .MinimumLevel.Override("Microsoft.AspNetCore.Hosting.Diagnostics", LevelAlias.Off)
            .MinimumLevel.Override("Microsoft.Extensions.Diagnostics.HealthChecks", LevelAlias.Off)
            .WriteTo.Conditional(IsAudit, sink => WriteToFile(sink, auditFile, MaxAuditFiles))
            .WriteTo.Conditional(
                entry => !IsAudit(entry),
                sink => _ = file is null ? sink.Sink(new StandardError()) : WriteToFile(sink, file, 2)
            )
            .CreateLogger();
    }

    /// <summary>Closes the log's files. What a thread logs after that is dropped without a complaint.</summary>
    public static void Close(Logger log)
    {
        SelfLog.Disable();
        try
        {
            log.Dispose();
        }
        catch (IOException)
        {
            // Every line was flushed when it was written, so this is a failure that has already been reported.
        }
    }

    private static LoggerConfiguration WriteToFile(LoggerSinkConfiguration sink, string file, int count) =>
        sink.File(
            new Line(),
            file,
            fileSizeLimitBytes: MaxFileBytes,
            rollOnFileSizeLimit: true,
            retainedFileCountLimit: count,
            hooks: new PrivateLogFiles(existing: File.Exists(file) ? Path.GetFullPath(file) : null)
        );

    private static bool IsAudit(LogEvent entry) =>
        TextOf(entry, Constants.SourceContextPropertyName) == IridiumAuthorization.AuditCategory;

    /// <summary>
    /// Filters harmless entries: the endpoint writer's duplicate of a remoting error, a shutdown during startup, and,
    /// on a busy machine, late heartbeats.
    /// </summary>
    private static bool IsNoise(LogEvent entry) =>
        SourceOf(entry).Contains("reliableEndpointWriter", StringComparison.Ordinal)
        || NoisePhrases.Any($"{entry.RenderMessage()} {entry.Exception}".Contains);

    private static readonly string[] NoisePhrases =
    [
        "Cluster node must not be terminated",
        "sending of heartbeat was delayed",
        "heartbeat interval is growing too large",
    ];

    /// <summary>
    /// Checks the file now, because the sink opens it only at the first entry, which may be days later.
    /// </summary>
    private static string? ProblemWith(string file)
    {
        try
        {
            PrivateFiles.CreateFolder(Path.GetDirectoryName(file)!);
            PrivateFiles.Open(file, FileMode.Append).Dispose();
            return null;
        }
        catch (Exception closed) when (closed is IOException or UnauthorizedAccessException)
        {
            return closed.Message;
        }
    }

    /// <summary>Returns the actor path or class that logged an entry.</summary>
    private static string SourceOf(LogEvent entry) =>
        TextOf(entry, "LogSource") ?? TextOf(entry, Constants.SourceContextPropertyName) ?? "";

    private static string? TextOf(LogEvent entry, string property) =>
        (entry.Properties.GetValueOrDefault(property) as ScalarValue)?.Value?.ToString();

    private sealed class StandardError : ILogEventSink
    {
        public void Emit(LogEvent logEvent)
        {
            var line = new StringWriter();
            new Line().Format(logEvent, line);
            Console.Error.WriteLine(line.ToString().TrimEnd());
        }
    }

    /// <summary>Formats an entry as one sanitized line, so that untrusted text cannot forge another entry.</summary>
    private sealed class Line : ITextFormatter
    {
        /// <summary>The longest useful entries are stack traces of about 4 KB.</summary>
        private const int MaxLength = 8192;

        private static readonly MessageTemplateTextFormatter Message = new("{Message:lj} {Exception}");

        public void Format(LogEvent logEvent, TextWriter output)
        {
            string time = logEvent.Timestamp.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'");
            var message = new StringWriter();
            Message.Format(logEvent, message);
            string text = TextSanitizer.Of(message.ToString().Trim());
            if (text.Length > MaxLength)
                text = text[..MaxLength];
            string level =
                logEvent.Level == LogEventLevel.Information ? "INFO" : $"{logEvent.Level}".ToUpperInvariant();
            output.WriteLine($"{time} {level} {TextSanitizer.Of(SourceOf(logEvent))} {text}");
        }
    }

    /// <summary>The sink creates its files itself, and has no option for their permissions.</summary>
    /// <param name="existing">A file that keeps its permissions, because an operator may have chosen them.</param>
    private sealed class PrivateLogFiles(string? existing) : FileLifecycleHooks
    {
        public override Stream OnFileOpened(string path, Stream underlyingStream, Encoding encoding)
        {
            bool isNew = Path.GetFullPath(path) != existing && underlyingStream is { CanSeek: true, Length: 0 };
            if (isNew && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, PrivateFiles.Mode);
            return underlyingStream;
        }
    }
}
