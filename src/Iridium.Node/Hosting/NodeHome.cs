using System.Collections.Immutable;
using Akka.Actor;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>What a node has of its own on this machine: its name, its folder, its log.</summary>
internal sealed class NodeHome : IDisposable
{
    private readonly NodeIdentity? _identity;

    private NodeHome(NodeSettings options, DataDirectory folder, bool hasTerminal)
    {
        Folder = folder.Path;
        HasTerminal = hasTerminal;
        if (folder.Note is not null) Notes.Add(folder.Note);
        _identity = options.Alias is null ? NodeIdentity.Claim(Folder, () => $"node-{Guid.NewGuid():N}"[..11]) : null;
        Alias = options.Alias ?? _identity!.Id;
        // At a terminal, log lines would tear the prompt.
        LogFile = options.LogFile is { } file ? Path.GetFullPath(file)
            : hasTerminal && !Console.IsErrorRedirected ? Path.Combine(Folder, $"iridium-{Alias}.log")
            : null;
    }

    public string Alias { get; }

    /// <summary>The nodes that this one was in a cluster with, and that seem to live.</summary>
    public ImmutableArray<Address> FormerMembers { get; set; } = [];

    public string Folder { get; }

    /// <summary>Null for standard error.</summary>
    public string? LogFile { get; }

    /// <summary>Whether a person types the node's commands.</summary>
    public bool HasTerminal { get; }

    /// <summary>What a person should know about the start, in the order to show it.</summary>
    public List<string> Notes { get; } = [];

    /// <exception cref="UserErrorException">The data folder cannot be used.</exception>
    public static NodeHome Open(NodeSettings options, Func<string, string?> variable) => new(
        options, DataDirectory.Open(options, variable),
        !options.DaemonMode && !Console.IsInputRedirected && !Console.IsOutputRedirected
            && variable("TERM") is not "dumb");

    public void Dispose() => _identity?.Dispose();
}
