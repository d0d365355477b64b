using System.Collections.Immutable;
using Iridium.Actors;

namespace Iridium.Node.Shell;

/// <summary>An operation that a session needs done. <see cref="RequestHandler"/> executes it.</summary>
/// <remarks>
/// A <c>Program</c> is what the user typed: <c>3</c>, <c>node2/3</c>, <c>counter</c> or <c>cart/ada</c>.
/// </remarks>
internal abstract record ShellRequest
{
    private ShellRequest() { }

    /// <param name="Command">The command that needs the file.</param>
    public sealed record ReadFile(string Path, CommandLine.Command Command) : ShellRequest;

    public sealed record ViewVm(VmPart Part) : ShellRequest;

    public sealed record ClearVm(VmPart Part) : ShellRequest;

    public sealed record Spawn(ProgramImage Image, SpawnOptions Options) : ShellRequest;

    /// <summary>Runs a command of the tool, whose output reaches <see cref="Session.OnOutput"/>.</summary>
    public sealed record RunTool(ImmutableArray<string> Words) : ShellRequest;

    public sealed record Attach(string Program) : ShellRequest;

    public sealed record WriteLine(string Program, string Line) : ShellRequest;

    public sealed record Move(string Program, string Node) : ShellRequest;

    /// <summary>Unlike the tool's <c>terminate</c>, it stops a script without waiting for the store.</summary>
    public sealed record Kill(string Program) : ShellRequest;

    public sealed record Inspect(string Program, int TraceInstructions) : ShellRequest;

    public sealed record OpenHistory(string Program) : ShellRequest;

    /// <summary>A command for the history that was opened last.</summary>
    public sealed record HistoryCommand(string Program, string Line) : ShellRequest;

    public sealed record Drain(string Node) : ShellRequest;

    public sealed record StartCluster : ShellRequest;

    public sealed record JoinCluster(string Host, int Port) : ShellRequest;

    public sealed record ListMembers : ShellRequest;
}

/// <summary>The result of a <see cref="ShellRequest"/>. <see cref="ReplyTexts"/> formats it.</summary>
internal abstract record ShellReply
{
    private ShellReply() { }

    /// <summary>The request succeeded, and has no result.</summary>
    public sealed record Done : ShellReply;

    public sealed record Failed(Exception Error) : ShellReply;

    /// <summary>A command of the tool has failed, and has printed why.</summary>
    public sealed record ToolFailed : ShellReply;

    public sealed record FileRead(SourceFile File) : ShellReply;

    public sealed record VmViewed(VmView View) : ShellReply;

    /// <summary>Nothing was changed, because an evaluation is running.</summary>
    public sealed record VmBusy : ShellReply;

    /// <param name="IsNew">
    /// <see langword="false"/> if a durable script with this name and source already existed.
    /// </param>
    public sealed record Spawned(ProgramId Id, string File, bool IsNew) : ShellReply;

    public sealed record Found(ProgramDescription Program) : ShellReply;

    /// <param name="Inspection"><see langword="null"/> if the program cannot be activated.</param>
    public sealed record Inspected(ProgramDescription Program, ProgramInspection? Inspection) : ShellReply;

    /// <param name="Text"><see langword="null"/> if the user left the debugger.</param>
    public sealed record History(string Program, string? Text) : ShellReply;

    public sealed record Joined(JoinResult Result) : ShellReply;

    public sealed record Members(ImmutableArray<ClusterMember> All) : ShellReply;
}
