using Akka.Actor;
using Iridium.Actors.Hosting;
using Iridium.Node.Options;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Hosting;

/// <summary>
/// Records why the process is exiting. Akka.Hosting has a single exit code for every termination of an actor system.
/// </summary>
internal sealed class ShutdownResult
{
    private readonly IHostApplicationLifetime _lifetime;
    private readonly TaskCompletionSource _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Reason? _reason;

    public ShutdownResult(IHostApplicationLifetime lifetime)
    {
        _lifetime = lifetime;
        lifetime.ApplicationStopping.Register(_ending.SetResult);
    }

    /// <summary>Completes when the shutdown begins.</summary>
    public Task Ending => _ending.Task;

    /// <summary>The exit code; <see langword="null"/> before the shutdown.</summary>
    public ExitCode? Code => _reason?.Code;

    /// <summary>The last message of the local session.</summary>
    public string? Text => _reason?.Text;

    /// <summary>The error to print on exit.</summary>
    public UserErrorException? Error => _reason?.Error;

    public void End(ExitCode code, string? text = null) => End(code, text, null);

    public void End(UserErrorException error) => End(error.Code, null, error);

    /// <summary>Records the reason of an actor system that terminated by itself.</summary>
    public void EndOf(ActorSystem system)
    {
        CoordinatedShutdown.Reason? reason = CoordinatedShutdown.Get(system).ShutdownReason;
        if (reason is CoordinatedShutdown.ClusterLeavingReason)
            End(ExitCode.Ok, "This node has left its cluster and is stopping.");
        else if (reason is CoordinatedShutdown.ClusterDowningReason)
            End(ExitCode.Removed, "The cluster removed this node, so it is stopping. Restart it to rejoin.");
        else if (reason is ActorFailedReason)
            End(ExitCode.Internal, "An internal error has stopped this node. Its log has the details.");
        else
            End(ExitCode.Removed, "This node's actor system has terminated. See its log.");
    }

    private void End(ExitCode code, string? text, UserErrorException? error)
    {
        // Only the first reason is kept.
        Interlocked.CompareExchange(ref _reason, new Reason(code, text, error), null);
        _lifetime.StopApplication();
    }

    private sealed record Reason(ExitCode Code, string? Text, UserErrorException? Error);
}
