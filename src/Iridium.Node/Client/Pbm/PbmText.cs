using System.Globalization;

namespace Iridium.Node.Client;

/// <summary>Formats <c>pbm</c>'s output as text.</summary>
internal static class PbmText
{
    public static string Of(PbmReply reply) =>
        ClientSession.Sanitize(
            reply switch
            {
                PbmReply.Member m => $"{m.Address} | {Roles(m.Roles)} | {m.State} | "
                    + $"{(m.Reachable ? "reachable" : "unreachable")} | {m.Version}",
                PbmReply.Count count => $"Count: {count.Nodes} nodes",
                PbmReply.Status s =>
                    $"{s.Address} | {Roles(s.Roles)} | {s.State} | {s.Version} | leader {s.Leader ?? "none"} | "
                        + $"{s.Members} members, {s.Unreachable} unreachable",
                PbmReply.ClusterLeader leader => leader.Address ?? "no leader",
                PbmReply.Change c =>
                    $"{c.At.ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture)} {c.What} {c.Address} "
                        + $"{Roles(c.Roles)}",
                PbmReply.Actor actor => new string(' ', 2 * actor.Depth) + NameOf(actor.Path),
                PbmReply.Worker w =>
                    $"{w.Process} | {w.Owner ?? "-"} | {w.Role} | {w.State} | {w.Programs} | {w.MemoryBytes >> 20} MiB",
                PbmReply.Done done => done.Text,
                PbmReply.Program p => string.Create(
                    CultureInfo.InvariantCulture,
                    $"{p.Pid} | {p.Node ?? "-"} | {p.File} | {p.State}{(p.Code is { } code ? $" {code}" : "")} "
                        + $"| {p.Instructions:N0}"
                ),
                PbmReply.Returned returned => returned.Value.GetRawText(),
                PbmReply.Stub stub => $"# {stub.File}\n{stub.Text}",
                _ => "",
            }
        );

    private static string Roles(string[] roles) => $"[{string.Join(", ", roles)}]";

    private static string NameOf(string path) => path.Length == 1 ? path : path[(path.LastIndexOf('/') + 1)..];
}
