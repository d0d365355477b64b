using System.ComponentModel.DataAnnotations;
using Akka.Configuration;
using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>What may differ from one session to the next; <c>iridium.shell</c> in the reference configuration says
/// what each means.</summary>
public sealed record ShellOptions
{
    /// <summary>The alias of the node: what a program's number without a node means.</summary>
    public required string Alias { get; init; }

    /// <summary>Carried out before the first prompt.</summary>
    public string? FirstLine { get; init; }

    /// <summary>How this session's own machine runs.</summary>
    public VmOptions Machine { get; init; } = new();

    [LengthOfTime]
    public TimeSpan ForegroundTimeout { get; init; } = TimeSpan.FromSeconds(2);

    [LengthOfTime]
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long to wait for the answer to a join: the node itself gives up before.</summary>
    public TimeSpan JoinTimeout { get; init; } = TimeSpan.FromSeconds(15);

    [LengthOfTime]
    public TimeSpan EndOfInputWait { get; init; } = TimeSpan.FromSeconds(2);

    [Range(1, int.MaxValue)]
    public int HistoryLines { get; init; } = 1000;

    [Range(1, int.MaxValue)]
    public int MaxLinesPerSecond { get; init; } = 200;

    [Range(1, int.MaxValue)]
    public int MaxLineLength { get; init; } = 4096;

    [Range(1, int.MaxValue)]
    public int MaxFileBytes { get; init; } = 4 << 20;

    /// <exception cref="ConfigurationException">A value makes no sense; the message names its key.</exception>
    public static ShellOptions From(Config config)
    {
        var node = new IridiumOptions().Read(config);
        var options = new ShellOptions { Alias = node.Alias, Machine = node.Vm };
        OptionsBinder.Bind(config, "iridium.shell", options);
        return options with { JoinTimeout = node.JoinTimeout + options.AnswerTimeout };
    }
}
