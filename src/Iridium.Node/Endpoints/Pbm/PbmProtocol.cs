using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Node.Endpoints;

/// <summary>
/// The conversation with a node's command endpoint: a <see cref="PbmRequest"/> is posted over HTTP, and answered with
/// any number of <see cref="PbmReply"/>, a line of JSON each, as they are found.
/// </summary>
public static class PbmProtocol
{
    /// <summary>Changes when an old client would misread a new node's answer; new kinds of reply alone do not
    /// count.</summary>
    public const int Number = 1;

    /// <summary>A request is a command and an address or two, or a call with its arguments.</summary>
    public const int RequestBytes = 128 * 1024;
}

/// <param name="Command">A name of <see cref="PbmCommands"/>, such as <c>cluster show</c>.</param>
/// <param name="Arguments">By the argument's name.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record PbmRequest(string Command, Dictionary<string, string>? Arguments = null)
{
    public Dictionary<string, string> Arguments { get; init; } = Arguments ?? [];
}

/// <summary>One line of an answer.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(Member), "member")]
[JsonDerivedType(typeof(Count), "count")]
[JsonDerivedType(typeof(Status), "status")]
[JsonDerivedType(typeof(ClusterLeader), "leader")]
[JsonDerivedType(typeof(Change), "change")]
[JsonDerivedType(typeof(Actor), "actor")]
[JsonDerivedType(typeof(Done), "done")]
[JsonDerivedType(typeof(Returned), "returned")]
[JsonDerivedType(typeof(Program), "program")]
[JsonDerivedType(typeof(Stub), "stub")]
[JsonDerivedType(typeof(Refused), "refused")]
public abstract record PbmReply
{
    private PbmReply()
    {
    }

    /// <param name="State">Akka's member status in small letters.</param>
    public sealed record Member(
        string Address, string[] Roles, string State, bool Reachable, string Version) : PbmReply;

    public sealed record Count(int Nodes) : PbmReply;

    /// <param name="State">Akka's member status in small letters, or <c>none</c> before a cluster was joined.</param>
    public sealed record Status(
        string Address, string[] Roles, string State, string Version, string? Leader, int Members,
        int Unreachable) : PbmReply;

    /// <param name="Address">Null while no member leads.</param>
    public sealed record ClusterLeader(string? Address) : PbmReply;

    /// <summary>Something happened to a member.</summary>
    public sealed record Change(DateTimeOffset At, string What, string Address, string[] Roles) : PbmReply;

    public sealed record Actor(string Path, int Depth) : PbmReply;

    public sealed record Done(string Text) : PbmReply;

    /// <summary>A program of some node.</summary>
    /// <param name="Pid">Its name, where it has one.</param>
    /// <param name="Node">Null for a durable program that is at none.</param>
    /// <param name="Code">With which it stopped; null while it has not.</param>
    public sealed record Program(
        string Pid, string? Node, string File, string State, int? Code, long Instructions, int Restarts,
        double Seconds) : PbmReply;

    /// <summary>What a function returned.</summary>
    public sealed record Returned(JsonElement Value) : PbmReply;

    /// <summary>A module that programs may import from the node, as editors read it.</summary>
    /// <param name="File">Such as <c>crm/orders.pyi</c>.</param>
    public sealed record Stub(string File, string Text) : PbmReply;

    public sealed record Refused(string What, string Next) : PbmReply;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(PbmRequest))]
[JsonSerializable(typeof(PbmReply))]
internal sealed partial class PbmJson : JsonSerializerContext;
