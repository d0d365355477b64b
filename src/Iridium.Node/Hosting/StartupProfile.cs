using System.Runtime;

namespace Iridium.Node.Hosting;

/// <summary>
/// Has .NET prepare, on another core, the code that the previous start ran before its prompt (benchmark <c>start</c>).
/// </summary>
/// <remarks>
/// .NET rewrites a profile in place, and nodes can share a data directory. So each works on a copy, and replaces the
/// original atomically.
/// </remarks>
internal sealed class StartupProfile : IDisposable
{
    private const string Name = "startup.profile";

    private readonly string _shared;
    private readonly string _own;
    private int _isSaved;

    private StartupProfile(string folder)
    {
        _shared = Path.Combine(folder, Name);
        _own = Path.Combine(folder, $".{Name}-{Environment.ProcessId}");
    }

    public static StartupProfile Start(string folder)
    {
        var profile = new StartupProfile(folder);
        if (File.Exists(profile._shared))
            Try(() => File.Copy(profile._shared, profile._own, overwrite: true));
        ProfileOptimization.SetProfileRoot(folder);
        ProfileOptimization.StartProfile(Path.GetFileName(profile._own));
        return profile;
    }

    /// <summary>Ends the recording, and keeps it for the next start.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isSaved, 1) == 1)
            return;
        ProfileOptimization.StartProfile(null);
        if (File.Exists(_own))
            Try(() => File.Move(_own, _shared, overwrite: true));
    }

    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Without a profile, the node only starts more slowly.
        }
    }
}
