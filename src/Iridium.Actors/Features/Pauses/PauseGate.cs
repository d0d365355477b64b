using Iridium.Actors.Engine.Tenants;

namespace Iridium.Actors.Features.Pauses;

/// <summary>
/// Keeps the activation of a named program from starting effects, once its tenant or its deployment is paused. It is
/// thread-safe.
/// </summary>
/// <remarks>
/// It never opens again, even if the pause ends first: only the next activation makes the calls that it has held back.
/// </remarks>
internal sealed class PauseGate(Tenant tenant, string deployment)
{
    private readonly Lock _lock = new();

    /// <summary>The host calls that have started, and whose outcomes have not reached the activation.</summary>
    private HashSet<long>? _started;
    private volatile bool _isClosed;

    public bool IsClosed
    {
        get
        {
            if (tenant.IsSuspended || tenant.StateOf(deployment) != DeploymentState.Active)
                _isClosed = true;
            return _isClosed;
        }
    }

    public bool IsDisabled => tenant.StateOf(deployment) == DeploymentState.Disabled;

    /// <summary>
    /// Whether the activation must leave now. It waits for its host functions, because an interrupted one would run
    /// again after the pause. A disabled program never continues.
    /// </summary>
    public bool IsDrained
    {
        get
        {
            lock (_lock)
                return IsClosed && (_started is not { Count: > 0 } || IsDisabled);
        }
    }

    /// <returns>False if the function must not start.</returns>
    public bool TryStart(long hostCall)
    {
        lock (_lock)
        {
            if (IsClosed)
                return false;
            _started ??= [];
            _started.Add(hostCall);
            return true;
        }
    }

    public void NoteOutcome(long hostCall)
    {
        lock (_lock)
            _started?.Remove(hostCall);
    }
}
