using Akka.Actor;
using Iridium.Node.Options;
using Microsoft.Extensions.Hosting;

namespace Iridium.Node.Hosting;

/// <summary>How this run of the program ends. Akka.Hosting has one exit code for all ends of an actor system, so ours
/// are kept here, and returned from <c>Main</c>.</summary>
internal sealed class ShutdownResult
{
    /// <summary>The exit code of Akka.Remote's reason, which has no public name: a node that trusts no peer, or that no
    /// peer trusts, must not stay half connected.</summary>
    private const int TlsFailure = 79;

    private readonly IHostApplicationLifetime _lifetime;
    private readonly TaskCompletionSource _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();

    public ShutdownResult(IHostApplicationLifetime lifetime)
    {
        _lifetime = lifetime;
        lifetime.ApplicationStopping.Register(_ending.SetResult);
    }

    /// <summary>Completes when the program is to end, for whatever reason.</summary>
    public Task Ending => _ending.Task;

    /// <summary>Null while there is no reason to end.</summary>
    public ExitCode? Code { get; private set; }

    /// <summary>What the session is told.</summary>
    public string? Text { get; private set; }

    /// <summary>What standard error is told at the very end.</summary>
    public UserErrorException? Error { get; private set; }

    public void End(ExitCode code, string? text = null) => End(code, text, null);

    public void End(UserErrorException error) => End(error.Code, null, error);

    /// <summary>For an actor system that ended by itself: its cluster had a reason.</summary>
    public void EndOf(ActorSystem system)
    {
        CoordinatedShutdown.Reason? reason = CoordinatedShutdown.Get(system).ShutdownReason;
        if (reason is CoordinatedShutdown.ClusterLeavingReason)
            End(ExitCode.Ok, "This node has left its cluster, and stops.");
        else if (reason is CoordinatedShutdown.ClusterDowningReason)
            End(ExitCode.Removed, "The cluster has removed this node, and it stops. Start it again to join anew.");
        else if (reason?.ExitCode == TlsFailure)
            End(ExitCode.NotJoined,
                "A peer and this node do not accept each other's certificates, and it stops. Its log says why.");
        else
            End(ExitCode.Removed, "This node's actor system has ended. Its log says why.");
    }

    private void End(ExitCode code, string? text, UserErrorException? error)
    {
        lock (_lock)
        {
            // The first reason counts.
            if (Code is null) (Code, Text, Error) = (code, text, error);
        }
        _lifetime.StopApplication();
    }
}
