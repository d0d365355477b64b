using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Node.Client;

/// <summary>One line of <c>pbm</c>'s output. With <c>--output json</c>, scripts read these records.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(Member), "member")]
[JsonDerivedType(typeof(Count), "count")]
[JsonDerivedType(typeof(Status), "status")]
[JsonDerivedType(typeof(ClusterLeader), "leader")]
[JsonDerivedType(typeof(Change), "change")]
[JsonDerivedType(typeof(Actor), "actor")]
[JsonDerivedType(typeof(Worker), "worker")]
[JsonDerivedType(typeof(Done), "done")]
[JsonDerivedType(typeof(Returned), "returned")]
[JsonDerivedType(typeof(Program), "program")]
[JsonDerivedType(typeof(Stub), "stub")]
internal abstract record PbmReply
{
    private PbmReply() { }

    /// <param name="State">The Akka.Cluster status in lower case.</param>
    public sealed record Member(string Address, string[] Roles, string State, bool Reachable, string Version)
        : PbmReply;

    public sealed record Count(int Nodes) : PbmReply;

    /// <param name="State">The Akka.Cluster status in lower case, or <c>none</c> before a cluster was joined.</param>
    public sealed record Status(
        string Address,
        string[] Roles,
        string State,
        string Version,
        string? Leader,
        int Members,
        int Unreachable
    ) : PbmReply;

    /// <param name="Address">Null while there is no leader.</param>
    public sealed record ClusterLeader(string? Address) : PbmReply;

    /// <summary>A member's state changed.</summary>
    public sealed record Change(DateTimeOffset At, string What, string Address, string[] Roles) : PbmReply;

    public sealed record Actor(string Path, int Depth) : PbmReply;

    /// <summary>A worker process. The spare has no owner.</summary>
    public sealed record Worker(long Process, string? Owner, string Role, string State, long Programs, long MemoryBytes)
        : PbmReply;

    public sealed record Done(string Text) : PbmReply;

    /// <summary>A named program or an unnamed script.</summary>
    /// <param name="Pid">The program's name.</param>
    /// <param name="Node">Null if the program is not in memory.</param>
    /// <param name="Code">The exit code; null unless the program completed or failed.</param>
    public sealed record Program(
        string Pid,
        string? Node,
        string File,
        string State,
        int? Code,
        long Instructions,
        int Restarts,
        double Seconds
    ) : PbmReply;

    /// <summary>A function's result.</summary>
    public sealed record Returned(JsonElement Value) : PbmReply;

    /// <summary>The stub of a host module.</summary>
    /// <param name="File">Such as <c>crm/orders.pyi</c>.</param>
    public sealed record Stub(string File, string Text) : PbmReply;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(PbmReply))]
internal sealed partial class PbmJson : JsonSerializerContext;
