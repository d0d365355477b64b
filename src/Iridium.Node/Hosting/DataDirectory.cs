using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Hosting;

/// <summary>The directory for the node's id, log and default store.</summary>
/// <param name="Note">A message for the user if a fallback was chosen; otherwise <see langword="null"/>.</param>
public sealed record DataDirectory(string Path, string? Note)
{
    /// <summary>
    /// Opens the configured directory. If the default is not writable, falls back to the user's state directory, and
    /// then to a temporary one.
    /// </summary>
    /// <exception cref="UserErrorException">The directory is not writable.</exception>
    public static DataDirectory Open(NodeSettings options, Func<string, string?> variable)
    {
        string? problem = ProblemWith(options.DataRoot);
        if (problem is null)
            return new(options.DataRoot, null);
        if (options.IsDataRootExplicit)
        {
            throw new UserErrorException(
                $"the data directory cannot be written: {problem}",
                options.DataRoot,
                "choose another --data-root-dir, or make this one writable",
                ExitCode.NotStarted
            );
        }
        foreach (string candidate in Fallbacks(variable))
        {
            if (ProblemWith(candidate) is null)
                return new(candidate, $"{options.DataRoot} is not writable; this node keeps its data in {candidate}.");
        }
        throw new UserErrorException(
            $"no data directory can be written: {problem}",
            options.DataRoot,
            "set --data-root-dir to a writable directory",
            ExitCode.NotStarted
        );
    }

    private static IEnumerable<string> Fallbacks(Func<string, string?> variable) =>
        StateDirectory
            .FindAll(variable)
            .Append(System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"iridium-{Environment.UserName}"));

    private static string? ProblemWith(string directory)
    {
        try
        {
            PrivateFiles.CreateFolder(directory);
            string probe = System.IO.Path.Combine(directory, $".probe-{Environment.ProcessId}");
            File.Create(probe, bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
            return null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return error.Message;
        }
    }
}
