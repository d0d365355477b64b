using System.Globalization;
using Iridium.Node.Shell;
using Serilog;
using Serilog.Core;
using Serilog.Debugging;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Formatting.Display;

namespace Iridium.Node.Hosting;

/// <summary>The log of a node: a file, else standard error; the console belongs to the shell.</summary>
internal static class NodeLog
{
    /// <summary>A longer file is followed by a new one, <c>name_001</c>; the last two are kept.</summary>
    private const long LongestFile = 10 << 20;

    /// <summary>Nobody need dispose of it: each line is written at once.</summary>
    /// <param name="file">Null for standard error.</param>
    /// <param name="level">As Akka.NET calls it, such as WARNING.</param>
    public static Logger Open(string? file, string level)
    {
        // A full disk would say the same for every line that it cannot take.
        int told = 0;
        void TellOnce(string trouble)
        {
            if (Interlocked.Exchange(ref told, 1) == 0)
                Console.Error.WriteLine(
                    $"iridium: the log cannot be written: {TextSanitizer.Of(trouble.Split('\n')[0])}");
        }

        SelfLog.Enable(trouble => TellOnce(trouble.Split("Exception: ")[^1]));
        if (file is not null && ProblemWith(file) is { } problem) TellOnce(problem);
        LoggerConfiguration log = new LoggerConfiguration().Filter.ByExcluding(IsIdle).MinimumLevel.Is(level switch
        {
            "DEBUG" => LogEventLevel.Debug,
            "INFO" => LogEventLevel.Information,
            "WARNING" => LogEventLevel.Warning,
            "ERROR" => LogEventLevel.Error,
            _ => LevelAlias.Off,
        });
        return (file is null
            ? log.WriteTo.Sink(new StandardError())
            : log.WriteTo.File(new Line(), file, fileSizeLimitBytes: LongestFile, rollOnFileSizeLimit: true,
                retainedFileCountLimit: 2))
            .CreateLogger();
    }

    /// <summary>The writer of each connection says with a stack trace what remoting says in one line; a node that ends
    /// while it starts is no error; and on a busy machine heartbeats are late by more than their short interval, and
    /// shards find their place at the second try, with no harm done.</summary>
    private static bool IsIdle(LogEvent entry) =>
        SourceOf(entry).Contains("reliableEndpointWriter", StringComparison.Ordinal)
        || IdleWords.Any($"{entry.RenderMessage()} {entry.Exception}".Contains);

    private static readonly string[] IdleWords =
    [
        "Cluster node must not be terminated", "sending of heartbeat was delayed",
        "heartbeat interval is growing too large",
        "unable to update a distributed state within 'updating-state-timeout'",
    ];

    /// <summary>The sink opens its file only when there is something to write, perhaps days later.</summary>
    private static string? ProblemWith(string file)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.Open(file, FileMode.Append, FileAccess.Write, FileShare.ReadWrite).Dispose();
            return null;
        }
        catch (Exception closed) when (closed is IOException or UnauthorizedAccessException)
        {
            return closed.Message;
        }
    }

    /// <summary>An actor's path, or the class that speaks.</summary>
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

    /// <summary>Time, level and source, then the message on one line: text from elsewhere cannot pass for a line of its
    /// own.</summary>
    private sealed class Line : ITextFormatter
    {
        /// <summary>A line is for reading; the longest ones are stack traces, of some 4 KB.</summary>
        private const int Longest = 8192;

        private static readonly MessageTemplateTextFormatter Message = new("{Message:lj} {Exception}");

        public void Format(LogEvent logEvent, TextWriter output)
        {
            string time =
                logEvent.Timestamp.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
            var message = new StringWriter();
            Message.Format(logEvent, message);
            string text = TextSanitizer.Of(message.ToString().Trim());
            if (text.Length > Longest) text = text[..Longest];
            string level =
                logEvent.Level == LogEventLevel.Information ? "INFO" : $"{logEvent.Level}".ToUpperInvariant();
            output.WriteLine($"{time} {level} {TextSanitizer.Of(SourceOf(logEvent))} {text}");
        }
    }
}
