using Iridium.Actors.Engine.Diagnostics;
using Iridium.Node.Hosting;
using Iridium.Node.Options;
using Serilog.Core;
using Serilog.Extensions.Logging;

namespace Iridium.Node.Operations;

/// <summary>Records what the tool does without a node, beside the audit logs of this machine's nodes.</summary>
internal static class StoreAudit
{
    /// <param name="errors">Gets a notice if this machine has no place for the entry.</param>
    /// <param name="tenant">Null for the whole store.</param>
    public static void Record(NodeSettings settings, TextWriter errors, string? tenant, string action)
    {
        // A data directory that this user created could be closed to the user that the node runs as.
        if (settings.Store is not null && !Directory.Exists(settings.DataRoot))
        {
            errors.WriteLine($"This command is in no audit log, because {settings.DataRoot} does not exist.");
            return;
        }
        string folder = DataDirectory.Open(settings, Environment.GetEnvironmentVariable).Path;
        Logger log = NodeLog.Open(file: null, level: "OFF", Path.Combine(folder, "audit.log"));
        using (var loggers = new SerilogLoggerFactory(log))
        using (var audit = new AuditLog(loggers.CreateLogger(AuditLog.Category), TimeProvider.System))
            audit.Record(new AuditScope($"user {Environment.UserName} without a node"), tenant, action);
        NodeLog.Close(log);
    }
}
