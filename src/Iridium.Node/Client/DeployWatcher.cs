using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary><c>deploy --watch</c>: deploys now and after every save, until it is interrupted.</summary>
/// <remarks>
/// It polls, because editors save by replacing files, and notifications do not cross the mounts of containers.
/// </remarks>
internal sealed class DeployWatcher(SourceBundle sources, ClientSession session)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <param name="deploy">Deploys once. Its argument decides whether new migrations may run.</param>
    public async Task RunAsync(Func<Func<string[], Task<bool>>, Task> deploy)
    {
        using var poll = new PeriodicTimer(Interval);
        while (true)
        {
            try
            {
                await session.RunAsync(() => deploy(ConfirmAsync));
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

    private async Task<bool> ConfirmAsync(string[] migrations)
    {
        string names = string.Join(", ", migrations.Select(name => $"{name}()"));
        if (
            await session.AskAsync(
                $"Run {names} on every instance? A migration runs only once, even if you edit it later."
            )
        )
            return true;
        session.Errors.WriteLine("Nothing was deployed.");
        return false;
    }
}
