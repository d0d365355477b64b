using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>deploy --watch</c>: deploys now and after every save, until it is interrupted.</summary>
/// <remarks>
/// It polls, because editors save by replacing files, and notifications do not cross the mounts of containers.
/// </remarks>
internal sealed class DeployWatcher(SourceBundle sources, ClientSession session)
{
    /// <summary>Trades the delay between a save and its deploy against the cost of polling the files.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(Func<Task> deploy)
    {
        using var poll = new PeriodicTimer(Interval);
        while (true)
        {
            try
            {
                await session.RunAsync(deploy);
            }
            catch (UserErrorException failed) when (failed.Code != ExitCode.Usage)
            {
                foreach (UserError error in failed.Errors)
                    session.Errors.Write(error.ToText());
            }
            session.Interrupted.ThrowIfCancellationRequested();
            session.Warn($"Watching {sources.File} and its imports. Ctrl+C stops.");
            while (await poll.WaitForNextTickAsync(session.Interrupted) && !sources.HasChanged())
                continue;
            // The editor may still be writing.
            await poll.WaitForNextTickAsync(session.Interrupted);
        }
    }

    /// <summary>Returns whether a version's new migrations may run.</summary>
    public static async Task<bool> ConfirmAsync(ClientSession session, IReadOnlyList<string> migrations)
    {
        string names = string.Join(", ", migrations.Select(name => $"{name}()"));
        string question = $"Run {names} on every instance? A migration runs only once, even if you edit it later.";
        if (migrations.Count == 0 || await session.AskAsync(question))
            return true;
        session.Errors.WriteLine("Nothing was deployed.");
        return false;
    }
}
