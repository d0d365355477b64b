using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>A node's local resources: its alias, data directory and log file.</summary>
internal sealed class NodeResources : IDisposable
{
    private readonly NodeIdentity? _identity;

    /// <exception cref="UserErrorException">The data directory cannot be used.</exception>
    public NodeResources(NodeSettings options, Func<string, string?> variable)
    {
        var folder = DataDirectory.Open(options, variable);
        Folder = folder.Path;
        if (options.IsDemo)
            DemoNotice = "The demo shop is starting. Its automations appear here when it has its first orders.";
        // Daemons often start side by side, and then have no core to spare.
        Startup = options.DaemonMode ? null : StartupProfile.Start(Folder);
        bool isRedirected = Console.IsInputRedirected || Console.IsOutputRedirected;
        HasTerminal = !options.DaemonMode && !isRedirected && variable("TERM") is not "dumb";
        if (folder.Note is not null)
            Notes.Add(folder.Note);
        _identity = options.Alias is null ? NodeIdentity.Claim(Folder, () => $"node-{Guid.NewGuid():N}"[..11]) : null;
        Alias = options.Alias ?? _identity!.Id;
        LogFile = options.LogFile switch
        {
            "-" => null,
            { } file => Path.GetFullPath(file),
            // Standard error usually ends up where standard output does, and the log would be mixed into the shell's.
            null => options.DaemonMode ? null : Path.Combine(Folder, $"iridium-{Alias}.log"),
        };
    }

    public string Alias { get; }

    /// <summary>The former members of this node's cluster that are still listening.</summary>
    public ImmutableArray<Address> FormerMembers { get; set; } = [];

    public string Folder { get; }

    /// <summary>To be disposed once the node has started; <see langword="null"/> for a daemon.</summary>
    public StartupProfile? Startup { get; }

    /// <summary>The log file; <see langword="null"/> for standard error.</summary>
    public string? LogFile { get; }

    /// <summary>The log, once it has been opened. It is closed with these resources.</summary>
    public Serilog.Core.Logger? Log { get; set; }

    /// <summary>Whether the shell runs on an interactive terminal.</summary>
    public bool HasTerminal { get; }

    /// <summary>The messages to show at startup, in order.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>What the page of automations says until the demo's shop has opened; otherwise null.</summary>
    public string? DemoNotice { get; set; }

    public void Dispose()
    {
        Startup?.Dispose();
        _identity?.Dispose();
        if (Log is not null)
            NodeLog.Close(Log);
    }
}
