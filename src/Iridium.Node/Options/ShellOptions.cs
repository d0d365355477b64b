using Akka.Configuration;
using Iridium.Actors;
using Iridium.Vm.Isa;

namespace Iridium.Node.Options;

/// <summary>The settings of a session. <c>iridium.shell</c> in hocon/iridium.conf documents the keys.</summary>
public sealed record ShellOptions
{
    /// <summary>A line to execute before the first prompt.</summary>
    public string? FirstLine { get; init; }

    /// <summary>The alias of the node that runs the session.</summary>
    public string? Node { get; init; }

    /// <summary>The node's <c>iridium.node.join-timeout</c>.</summary>
    public TimeSpan JoinTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The node's <c>iridium.node.list-timeout</c>.</summary>
    public TimeSpan ListTimeout { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan ForegroundTimeout { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan EndOfInputWait { get; init; } = TimeSpan.FromSeconds(2);

    public int HistoryLines { get; init; } = 1000;

    public int MaxLinesPerSecond { get; init; } = 200;

    public int MaxLineLength { get; init; } = 4096;

    public int MaxFileBytes { get; init; } = 4 << 20;

    /// <exception cref="ConfigurationException">A value is invalid. The message names its key.</exception>
    public static ShellOptions From(Config config)
    {
        IridiumOptions node = RuntimeOptions.From(config);
        var shell = new ConfigSection(config, "iridium.shell");
        var defaults = new ShellOptions();
        return new ShellOptions
        {
            JoinTimeout = node.Node.JoinTimeout,
            ListTimeout = node.Node.ListTimeout,
            ForegroundTimeout = shell.Duration("foreground-timeout", defaults.ForegroundTimeout),
            RequestTimeout = shell.Duration("request-timeout", defaults.RequestTimeout),
            EndOfInputWait = shell.Duration("end-of-input-wait", defaults.EndOfInputWait),
            HistoryLines = shell.Count("history-lines", defaults.HistoryLines),
            MaxLinesPerSecond = shell.Count("max-lines-per-second", defaults.MaxLinesPerSecond),
            MaxLineLength = shell.Count("max-line-length", defaults.MaxLineLength),
            MaxFileBytes = shell.Count("max-file-bytes", defaults.MaxFileBytes),
        };
    }
}
