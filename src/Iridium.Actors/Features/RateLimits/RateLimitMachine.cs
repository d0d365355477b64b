namespace Iridium.Actors.Features.RateLimits;

/// <summary>What a <see cref="RateLimitMachine"/> reads, and the effects that it asks for.</summary>
internal interface IRateLimitHost
{
    /// <summary>The programs' clock, by which rates are measured. It never goes back.</summary>
    TimeSpan Now { get; }

    /// <summary>The node's clock, which moves even if the programs' stands still.</summary>
    long Milliseconds { get; }

    bool IsClockStill { get; }

    RateLimitRules Rules { get; }

    void Respond(object asker, IResponse response);

    /// <summary>Leads to <see cref="RateLimitMachine.OnListed"/>.</summary>
    void ListPermits(long node);

    /// <summary>Leads to <see cref="RateLimitMachine.OnWoken"/>.</summary>
    void WakeCalls(string limit, string tenant, int count);
}

/// <summary>
/// Keeps the cluster's rate limits for one term. It has no I/O, clock or threads: its methods are its inputs, and its
/// <see cref="IRateLimitHost"/> performs its effects. Call <see cref="Continue"/> after each input.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>
/// <b>Two issuers never both grant.</b> A term opens only when every node has listed its permits. A node does that only
/// for the one issuer that it knows, and from then on accepts no permit of another term.
/// </item>
/// <item>
/// <b>A permit cannot leak.</b> Its return can be lost, and a late copy of a request can get one that nobody uses. So
/// the issuer keeps asking for the lists, and ends what they lack. A node's permits also end with its lease.
/// </item>
/// </list>
/// </remarks>
internal sealed class RateLimitMachine(long term, IRateLimitHost host)
{
    /// <summary>Trades how long a leaked permit stays taken against messages to every node.</summary>
    private const int ListMilliseconds = 1000;

    private readonly Dictionary<string, RateLimitQueue> _queues = [];
    private readonly Dictionary<(long Node, long Ticket), RateLimitQueue.Call> _calls = [];
    private readonly Dictionary<long, Member> _members = [];
    private readonly List<(long Node, HeldPermit Permit)> _inherited = [];

    public long Term => term;

    /// <summary>Whether it knows the permits of its predecessors, and so can grant more.</summary>
    public bool IsOpen { get; private set; }

    /// <inheritdoc cref="RateLimitQueue.ContinueAt"/>
    public TimeSpan? ContinueAt => _queues.Values.Min(queue => queue.ContinueAt);

    public LimitStates States => new([.. _queues.Values.Select(queue => queue.State)]);

    /// <param name="nodes">The nodes that can hold permits.</param>
    public void OnMembers(IReadOnlyCollection<long> nodes)
    {
        foreach (long lost in _members.Keys.Except(nodes).ToArray())
        {
            _members.Remove(lost);
            Array.ForEach(CallsOf(lost), End);
        }
        foreach (long node in nodes)
        {
            if (!_members.TryGetValue(node, out Member? member))
                _members.Add(node, member = new Member());
            bool isDue = !member.HasListed || host.Milliseconds >= member.ListedAt + ListMilliseconds;
            if (member.InQuestion is not null || !isDue)
                continue;
            member.ListedAt = host.Milliseconds;
            RateLimitQueue.Call[] known = CallsOf(node);
            if (member.HasListed && known.Length == 0 && !member.HasOtherTerm)
                continue;
            member.HasOtherTerm = false;
            member.InQuestion = known;
            host.ListPermits(node);
        }
    }

    /// <param name="list">Null if the node has not replied, or knows another issuer.</param>
    public void OnListed(long node, PermitList? list)
    {
        if (_members.GetValueOrDefault(node) is not { InQuestion: { } known } member)
            return;
        member.InQuestion = null;
        if (list is null)
            return;
        // The list says nothing about a call that has asked since it was requested.
        HashSet<long> tickets = [.. list.Asked, .. list.Held.Select(permit => permit.Ticket)];
        foreach (RateLimitQueue.Call leaked in known.Where(call => !tickets.Contains(call.Id.Ticket)))
            OnReturn(node, leaked.Id.Ticket);
        if (!member.HasListed)
            _inherited.AddRange(list.Held.Select(permit => (node, permit)));
        member.HasListed = true;
    }

    public void OnAsk(AskPermit ask, string tenant, object asker)
    {
        if (!IsOpen || _members.GetValueOrDefault(ask.Node) is not { HasListed: true })
        {
            host.Respond(asker, new Busy("the rate limits are being taken over"));
        }
        else if (!_calls.TryGetValue((ask.Node, ask.Ticket), out RateLimitQueue.Call? call))
        {
            RateLimitQueue queue = QueueOf(ask.Limit);
            queue.Declared = ask.Declared ?? queue.Declared;
            call = new RateLimitQueue.Call(ask.Node, ask.Ticket, tenant, queue, asker);
            _calls.Add(call.Id, call);
            queue.Ask(call, ask);
        }
        else if (call.IsRunning)
        {
            host.Respond(asker, new PermitDecided(IsGranted: true, term));
        }
    }

    public void OnReturn(long node, long ticket, bool isOfOtherTerm = false)
    {
        _members.GetValueOrDefault(node)?.HasOtherTerm |= isOfOtherTerm;
        if (_calls.TryGetValue((node, ticket), out RateLimitQueue.Call? call))
            End(call);
    }

    public void OnWaiting(string limit, string tenant) => QueueOf(limit).NoteWaiting(tenant);

    public void OnPause(string limit, TimeSpan duration, string? tenant = null) =>
        QueueOf(limit).Pause(duration, tenant);

    public void OnResume(string limit, string? tenant) => _queues.GetValueOrDefault(limit)?.Resume(tenant);

    public void OnWoken(string limit, string tenant, WokenCalls woken) => _queues[limit].OnWoken(tenant, woken);

    /// <summary>Does everything that can be done now. It is harmless to call it at any time.</summary>
    public void Continue()
    {
        if (!IsOpen && _members.Count > 0 && _members.Values.All(member => member.HasListed))
        {
            IsOpen = true;
            // A predecessor may have granted a call a moment ago. A limit that is defined later has had no calls.
            foreach (string name in host.Rules.Names)
                _queues.Add(name, new RateLimitQueue(name, host.IsClockStill ? null : host.Now, host, Decide));
        }
        if (!IsOpen)
            return;
        foreach ((long node, HeldPermit permit) in _inherited.Where(one => _members.ContainsKey(one.Node)))
        {
            var call = new RateLimitQueue.Call(node, permit.Ticket, permit.Tenant, QueueOf(permit.Limit), asker: null);
            if (_calls.TryAdd(call.Id, call))
                call.Queue.Adopt(call);
        }
        _inherited.Clear();
        foreach (RateLimitQueue queue in _queues.Values)
            queue.Continue();
    }

    private RateLimitQueue.Call[] CallsOf(long node) => [.. _calls.Values.Where(call => call.Id.Node == node)];

    private void End(RateLimitQueue.Call call)
    {
        _calls.Remove(call.Id);
        call.Queue.End(call);
    }

    private void Decide(RateLimitQueue.Call call, bool isGranted)
    {
        if (!isGranted)
            _calls.Remove(call.Id);
        host.Respond(call.Asker!, new PermitDecided(isGranted, term));
    }

    private RateLimitQueue QueueOf(string name)
    {
        Invariant.Require(IsOpen, "A limit has no queue before the term has opened.");
        if (!_queues.TryGetValue(name, out RateLimitQueue? queue))
            _queues.Add(name, queue = new RateLimitQueue(name, spentAt: null, host, Decide));
        return queue;
    }

    private sealed class Member
    {
        public bool HasListed { get; set; }

        /// <summary>
        /// Whether a late request of an earlier term has reached it. It returns every permit until it is asked again.
        /// </summary>
        public bool HasOtherTerm { get; set; }

        public long ListedAt { get; set; }

        /// <summary>Its calls when the list that is in flight was requested; null if none is in flight.</summary>
        public RateLimitQueue.Call[]? InQuestion { get; set; }
    }
}
