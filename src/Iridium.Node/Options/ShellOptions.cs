using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Akka.Configuration;
using Iridium.Actors;

namespace Iridium.Node.Options;

/// <summary>The settings of a session, which are the keys below <c>iridium.shell</c>.</summary>
/// <remarks>As in <see cref="IridiumOptions"/>, each public property is a key.</remarks>
public sealed record ShellOptions
{
    /// <summary>A line to execute before the first prompt.</summary>
    internal string? FirstLine { get; init; }

    /// <summary>The alias of the node that runs the session.</summary>
    internal string? Node { get; init; }

    /// <summary>The node's <c>iridium.node</c>, for the timeouts of joining and listing.</summary>
    internal NodeOptions Host { get; private init; } = new();

    [PositiveDuration]
    [Description("How long the prompt waits for code that was typed at it. The code then continues.")]
    public TimeSpan ForegroundTimeout { get; init; } = TimeSpan.FromSeconds(2);

    [PositiveDuration]
    [Description("How long one of the shell's own commands waits for its reply. Ctrl+C ends the wait sooner.")]
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    [PositiveDuration]
    [Description("When piped input ends, the session waits this long for attached programs to finish.")]
    public TimeSpan EndOfInputWait { get; init; } = TimeSpan.FromSeconds(2);

    [Range(1, int.MaxValue)]
    [Description("The number of lines that `!history` keeps.")]
    public int HistoryLines { get; init; } = 1000;

    [Range(1, int.MaxValue)]
    [Description(
        "The lines per second that a session shows from background programs and membership events. Further "
            + "lines of unnamed scripts are counted and dropped; named programs are slowed instead. Output of code "
            + "typed at the prompt is never limited."
    )]
    public int MaxLinesPerSecond { get; init; } = 200;

    [Range(1, int.MaxValue)]
    [Description("The length of an input line, in characters.")]
    public int MaxLineLength { get; init; } = 4096;

    [Range(1, int.MaxValue)]
    [Description("The size of a file that !load_file, !spawn, !start and !deploy read.")]
    public int MaxFileBytes { get; init; } = 4 << 20;

    public RemoteShellLimits Remote { get; init; } = new();

    /// <exception cref="ConfigurationException">A value is invalid. The message names its key.</exception>
    public static ShellOptions From(Config config)
    {
        var options = new ShellOptions { Host = new IridiumOptions().ReadHocon(config).Node };
        IridiumHostingExtensions.Bind(options, "Shell.", config);
        return options;
    }
}

/// <summary>The limits of the remote shell.</summary>
public sealed record RemoteShellLimits
{
    [Range(1, int.MaxValue)]
    [Description(
        "The number of concurrent sessions. Each takes about 100 KB. At the limit, a client that sends input "
            + "replaces one that never did."
    )]
    public int MaxConnections { get; init; } = 16;

    [PositiveDuration]
    [Description("A connection without input for this long is closed.")]
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>The length of a line.</summary>
    internal int LineBytes { get; init; } = 4096;

    /// <summary>The output that is buffered for a client. A slower client is disconnected.</summary>
    internal int WaitingBytes { get; init; } = 1 << 20;

    /// <summary>At the connection limit, how long a new client has to send its first input.</summary>
    internal TimeSpan FirstInputTimeout { get; init; } = TimeSpan.FromSeconds(10);
}
