using System.ComponentModel.DataAnnotations;
using Akka.Configuration;
using Iridium.Palladium;

namespace Iridium.Actors;

/// <summary>What may differ from one node to the next. The defaults serve a node of up to some thousand
/// programs.</summary>
public sealed record IridiumOptions
{
    /// <summary>The node's name in the cluster, 1 to 64 of <c>A-Z a-z 0-9 . _ -</c>. Empty: its address, such as
    /// <c>127.0.0.1-8110</c>.</summary>
    [RegularExpression("[A-Za-z0-9._-]{1,64}", ErrorMessage = "1 to 64 of A-Z a-z 0-9 . _ -")]
    public string Alias { get; set; } = "";

    /// <summary>Where the node keeps what it must find again after a restart: which program numbers it has used. Null:
    /// nothing is kept, and the numbers are long ones.</summary>
    public string? DataFolder { get; set; }

    /// <summary>How many programs may run here at once. A machine at rest takes about 10 KB besides its heap and
    /// stack.</summary>
    [Range(1, int.MaxValue)]
    public int MaxPrograms { get; set; } = 10_000;

    /// <summary>How many programs one group may have here at once, and how many durable ones in the store; see
    /// <see cref="ProgramName"/>.</summary>
    [Range(1, int.MaxValue)]
    public int MaxProgramsInGroup { get; set; } = 1000;

    /// <summary>How many ended programs a list still shows, the latest ones.</summary>
    [Range(0, int.MaxValue)]
    public int EndedProgramsKept { get; set; } = 100;

    /// <summary>The longest program, image, name and arguments together, in bytes; a long image counts as it is
    /// compressed. It travels in one message, and the
    /// longest message is <c>akka.remote.dot-netty.tcp.maximum-frame-size</c>, 128,000 by default.</summary>
    [Range(1, int.MaxValue)]
    public int MaxProgramBytes { get; set; } = 100_000;

    /// <summary>How long <see cref="ClusterMessages.JoinCluster"/> tries before it says that nobody answered.</summary>
    [LengthOfTime]
    public TimeSpan JoinTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How often a hello that was not answered is said again, when joining and among members.</summary>
    [LengthOfTime]
    public TimeSpan HelloInterval { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>How often a running program tells its node how far it is, for lists.</summary>
    [LengthOfTime]
    public TimeSpan ProgressInterval { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a list waits for the other nodes' programs.</summary>
    [LengthOfTime]
    public TimeSpan ListTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How programs run.</summary>
    public VmOptions Vm { get; set; } = new();

    /// <summary>The functions of the application that its programs may call; null for none.</summary>
    public HostFunctions? Host { get; set; }

    /// <summary>More functions, ready made. They come to those of <see cref="Host"/>.</summary>
    public FunctionOptions Functions { get; set; } = new();

    /// <summary>Where durable programs are kept.</summary>
    public StoreOptions Store { get; set; } = new();

    /// <summary>For who waits until the programs have nothing more to do.</summary>
    internal Activity? Activity { get; init; }

    /// <summary>Takes over what <c>iridium.node</c>, <c>iridium.vm</c>, <c>iridium.functions</c> and
    /// <c>iridium.store</c> of this configuration say; what they leave out stays as it is. <c>MaxPrograms</c> is the
    /// key <c>max-programs</c>, and so on.</summary>
    /// <exception cref="ConfigurationException">A value makes no sense; the message names its key.</exception>
    public IridiumOptions Read(Config config)
    {
        OptionsBinder.Bind(config, "iridium.node", this);
        OptionsBinder.Bind(config, "iridium.vm", Vm);
        OptionsBinder.Bind(config, "iridium.functions", Functions);
        OptionsBinder.Bind(config, "iridium.store", Store);
        return this;
    }
}
