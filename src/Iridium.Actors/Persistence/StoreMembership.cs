using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Iridium.Actors.Cluster;
using Iridium.Actors.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Iridium.Actors.Persistence;

/// <summary>
/// Registers this node in the store, joins or founds the store's cluster, and stops the node if that cluster has
/// evicted it.
/// </summary>
internal sealed class StoreMembership(ActorSystem system, Membership membership, MembershipTable table, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan JoiningInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Joining usually fails a few times while the nodes of a cluster start together.</summary>
    private static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(15);

    /// <summary>
    /// While an attempt to join runs, the node can neither try another member nor found a cluster. So the first attempt
    /// at a member is short, and each further one is longer by this much, for a member that is merely slow.
    /// </summary>
    private static readonly TimeSpan AttemptTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A member that fails the probe is not asked, and may be taken for dead. So the probe allows for a busy machine
    /// and a distant member.
    /// </summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A row that is not removed in time expires by itself.</summary>
    private static readonly TimeSpan RemoveTimeout = TimeSpan.FromSeconds(2);

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(system);
    private readonly CancellationTokenSource _stopped = new();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Dictionary<long, int> _attempts = [];
    private ImmutableHashSet<long> _listening = [];
    private Task _running = Task.CompletedTask;
    private Task _joining = Task.CompletedTask;
    private long? _observedSince;
    private long? _generation;
    private bool _isAdmitted;
    private bool _wasMember;
    private bool _hasWarned;

    public void Start() => _running = Task.Run(RunAsync);

    /// <summary>Removes the node's row, so that a node which starts next does not wait for it to expire.</summary>
    public async Task StopAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        await RemoveAsync().WaitAsync(RemoveTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task RemoveAsync()
        {
            await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await table.RemoveAsync(membership.View.Self.Profile.Id).ConfigureAwait(false);
        }
    }

    public void Dispose() => _stopped.Cancel();

    private async Task RunAsync()
    {
        while (!_cluster.IsTerminated)
        {
            try
            {
                await HeartbeatAsync().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                if (failure is not StoreUnavailableException)
                    logger.OperationFailed(failure, "The heartbeat in the store");
                _observedSince = null;
                if (!_isAdmitted)
                    Report(failure.Message);
            }
            bool isJoining = _observedSince is not null && !(_isAdmitted && _wasMember);
            await Task.Delay(isJoining ? JoiningInterval : MembershipPolicy.HeartbeatInterval, _stopped.Token)
                .ConfigureAwait(false);
        }
    }

    private async Task HeartbeatAsync()
    {
        // A store that has gone back in time may lack this node's row, although nobody has evicted it.
        long generation = table.Generation;
        if (generation != _generation)
        {
            _generation = generation;
            _isAdmitted = false;
            _observedSince = null;
        }
        ClusterView view = membership.View;
        // A member that leaves before it was admitted must not found a cluster on its way out.
        if (view.Self.IsLeaving && !_isAdmitted)
            return;
        if (view.IsMember != _wasMember)
        {
            _wasMember = view.IsMember;
            _observedSince = null;
        }
        var situation = new MemberSituation(NodeRecord.Of(view.Self), _isAdmitted)
        {
            Cluster = view.IsMember ? view.MemberAddresses : [],
            Removed = view.Removed,
            Listening = _listening,
            Observed = _observedSince is { } since ? Stopwatch.GetElapsedTime(since) : TimeSpan.Zero,
        };
        (MemberAction action, List<MemberRecord> rows) = await table
            .HeartbeatAsync(situation, membership.JoinProblem)
            .ConfigureAwait(false);
        if (table.Generation != generation && action == MemberAction.Stop)
            return;
        _observedSince ??= Stopwatch.GetTimestamp();
        _isAdmitted |= action is MemberAction.Found or MemberAction.Stay;
        if (action == MemberAction.Found)
            logger.FoundedCluster();
        if (action == MemberAction.Stop)
            Evicted();
        else if (view.IsMember)
            membership.JoinProblem = null;
        else if (!_joining.IsCompleted)
            return;
        else if (_isAdmitted)
            _joining = membership.StartClusterAsync(_stopped.Token);
        else
            await JoinAsync([.. rows.Where(row => row.IsAdmitted).Select(row => row.Node)]).ConfigureAwait(false);
    }

    private void Evicted()
    {
        if (membership.View.Self.IsLeaving || _cluster.IsTerminated)
            return;
        logger.Evicted();
        if (membership.View.IsMember)
            _cluster.Down(_cluster.SelfAddress);
        else
            _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    private async Task JoinAsync(NodeRecord[] members)
    {
        Address self = _cluster.SelfAddress;
        NodeRecord[] candidates =
        [
            .. members.Where(member => member.Address != $"{self}" && IsCompatible(Address.Parse(member.Address))),
        ];
        PortStatus[] ports = await Task.WhenAll(
                candidates.Select(member => PortProbe.ProbeAsync(Address.Parse(member.Address), ProbeTimeout))
            )
            .ConfigureAwait(false);
        _listening = [.. candidates.Where((_, index) => ports[index] == PortStatus.Open).Select(member => member.Id)];
        NodeRecord? peer = candidates
            .Where(member => _listening.Contains(member.Id))
            .MinBy(member => (_attempts.GetValueOrDefault(member.Id), member.Age));
        if (peer is not null)
        {
            _attempts[peer.Id] = _attempts.GetValueOrDefault(peer.Id) + 1;
            _joining = JoinAsync(peer);
            return;
        }
        NodeRecord nearest = (candidates.Length > 0 ? candidates : members).MinBy(member => member.Age)!;
        Report(
            candidates.Length > 0
                ? $"No member accepts connections, for example {nearest.Alias} at {nearest.Address}. "
                    + $"Check the firewall and the members' public addresses."
            : nearest.Address == $"{self}"
                ? $"The member {nearest.Alias} has this node's address, {self}. "
                    + $"Give each node an address that the others can reach."
            : $"The member {nearest.Alias} is at {nearest.Address}, and this node at {self}. "
                + $"All nodes need the same system name, and TLS on all or none."
        );

        bool IsCompatible(Address other) => other.Protocol == self.Protocol && other.System == self.System;
    }

    private async Task JoinAsync(NodeRecord peer)
    {
        try
        {
            TimeSpan timeout = AttemptTime * _attempts[peer.Id];
            await membership.JoinAsync(Address.Parse(peer.Address), timeout, _stopped.Token).ConfigureAwait(false);
        }
        catch (JoinFailedException failed)
        {
            Report($"Joining {peer.Alias} at {peer.Address} failed. {failed.Message}");
            // The peer may be waiting for this node's predecessor to be removed, or may have rejected its certificate.
            await Task.Delay(JoiningInterval * Math.Min(_attempts.GetValueOrDefault(peer.Id), 8), _stopped.Token)
                .ConfigureAwait(false);
        }
    }

    private void Report(string problem)
    {
        membership.JoinProblem = problem;
        if (_hasWarned || Stopwatch.GetElapsedTime(_startedAt) < WarnAfter)
            return;
        _hasWarned = true;
        logger.NotJoined(problem);
    }
}
