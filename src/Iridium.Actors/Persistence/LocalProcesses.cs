using System.Diagnostics;
using System.Globalization;

namespace Iridium.Actors.Persistence;

/// <summary>Names the processes of nodes in the store, and checks those that are on this machine.</summary>
internal static class LocalProcesses
{
    /// <summary>Identifies the machine, or container, in which a process id has its meaning.</summary>
    private static readonly string Machine =
        $"{Environment.MachineName}/{(OperatingSystem.IsLinux() ? new FileInfo("/proc/self/ns/pid").LinkTarget : "")}/";

    public static string Current { get; } = $"{Machine}{Environment.ProcessId}";

    /// <summary>
    /// Returns whether a process is known to have ended, which only a process on the same machine can be.
    /// </summary>
    public static bool HasExited(string process)
    {
        if (process == Current || !process.StartsWith(Machine, StringComparison.Ordinal))
            return false;
        if (!int.TryParse(process.AsSpan(Machine.Length), CultureInfo.InvariantCulture, out int id))
            return false;
        try
        {
            Process.GetProcessById(id).Dispose();
            return false;
        }
        catch (ArgumentException)
        {
            return true;
        }
    }
}
