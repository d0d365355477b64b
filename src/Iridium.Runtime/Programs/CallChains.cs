using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Programs;

/// <summary>
/// Knows which programs are blocked on each of a program's calls. A call that returns to one of them is a deadlock.
/// </summary>
/// <remarks>
/// A call carries the chain that waits for it when it is made. A task can be awaited after it has made a call. The
/// callee is then told the new chain in a message, and tells its own callees in turn. If the message reaches a program
/// of the chain, the call that is queued there fails.
/// </remarks>
internal sealed class CallChains(ProgramContext context, EventLog log, Inbox inbox, ProgramSnapshot snapshot)
{
    /// <summary>
    /// The futures and callbacks that one search for late waits may visit. It costs no fuel, because no replay repeats
    /// it. A deadlock that it misses ends by a timeout.
    /// </summary>
    private const int MaxVisits = 2000;

    /// <summary>
    /// They are kept apart from their calls, because a call may be part of an event that is not serialized yet. A
    /// replay would then see the extension too early.
    /// </summary>
    private Dictionary<CallKey, ChainExtension>? _extensions =
        snapshot.ChainExtensions.Count == 0
            ? null
            : snapshot.ChainExtensions.ToDictionary(extension => CallKey.Parse(extension.Key));

    private bool IsService => context.Template.ProgramKind == ProgramKind.Service;

    /// <returns>The message of the error; null if the program is not part of the chain.</returns>
    public static string? FindDeadlock(string[] chain, string program) =>
        chain.Contains(program)
            ? $"deadlock: {program} waits for itself: {string.Join(" > ", chain)} > {program}"
            : null;

    /// <summary>The programs that cannot continue before a blocking call returns.</summary>
    public string[] OfBlockingCall(RuntimeMachine machine) =>
        IsService ? [.. BlockedCallers(machine, inbox.RunningCall(machine)), context.Id.Name] : [];

    /// <summary>
    /// The same for an awaited call, which blocks this program only if <c>asyncio.run</c> waits for it. A task that
    /// nothing waits for blocks nobody.
    /// </summary>
    public string[] OfAwaitedCall(RuntimeMachine machine, (long Call, bool IsMain) waiter) =>
        waiter.IsMain ? OfBlockingCall(machine) : BlockedCallers(machine, inbox.FindTask(waiter.Call));

    /// <summary>Returns the event for a caller's message that more programs wait for one of its calls.</summary>
    /// <param name="isBlockedOut">Whether the call cannot start before the running code has finished.</param>
    public ProgramEvent EventFor(Call call, string[] chain, bool isBlockedOut)
    {
        string key = call.Key.ToString();
        long now = log.Clock.Now.ToUnixTimeMilliseconds();
        if (isBlockedOut && FindDeadlock(chain, context.Id.Name) is { } deadlock)
        {
            var withdrawal = new Withdrawal
            {
                Key = key,
                At = now,
                Deadlock = deadlock,
            };
            return new ProgramEvent { CallWithdrawn = withdrawal };
        }
        var extension = new ChainExtension
        {
            Key = key,
            Chain = { chain },
            At = now,
        };
        return new ProgramEvent { ChainExtended = extension };
    }

    public void Extend(ChainExtension extension)
    {
        DropCompleted();
        _extensions ??= [];
        _extensions[CallKey.Parse(extension.Key)] = extension;
    }

    /// <summary>
    /// Returns the calls in flight whose callees do not know all the programs that are blocked on them. It reads the
    /// heap at a point that no replay reproduces, so its results take effect as events.
    /// </summary>
    /// <param name="pending">The request that the program is blocked on, if any.</param>
    /// <param name="isCall">Whether that is a call to another program.</param>
    public IReadOnlyList<LateWait> FindLateWaits(
        RuntimeMachine machine,
        PendingHostCall? pending,
        bool isCall,
        IReadOnlyCollection<Operation> awaited
    )
    {
        DropCompleted();
        bool hasExtensions = _extensions is not null;
        bool hasBlockedWaiters = hasExtensions || inbox.HasTasksWithChain || pending is { AwaitsOperation: true };
        if (!IsService || !hasBlockedWaiters)
            return [];
        List<LateWait> found = [];
        if (isCall && inbox.RunningCall(machine) is { } running && ExtensionOf(running) is not null)
            Compare(pending!.Message, pending.Chain, OfBlockingCall(machine));
        int visits = MaxVisits;
        foreach (Operation call in awaited.Where(call => hasExtensions || call.Chain.Count == 0))
        {
            (long Call, bool IsMain) waiter = machine.Calls!.Loop.FindWaiterOf(call.Number, ref visits);
            Compare(call.Message, call.Chain, OfAwaitedCall(machine, waiter));
            if (visits <= 0)
                break;
        }
        found.Sort((first, second) => first.Message.CompareTo(second.Message));
        return found;

        void Compare(long message, IList<string> known, string[] chain)
        {
            if (!chain.All(known.Contains))
                found.Add(new LateWait { Message = message, Chain = { chain.Union(known) } });
        }
    }

    public void Save(ProgramSnapshot saved)
    {
        DropCompleted();
        if (_extensions is not null)
            saved.ChainExtensions.AddRange(_extensions.Values.OrderBy(one => one.Key, StringComparer.Ordinal));
    }

    private ChainExtension? ExtensionOf(Call call) => _extensions?.GetValueOrDefault(call.Key);

    /// <remarks>A task can outlive the timeout of its caller, who then no longer waits for it.</remarks>
    private string[] BlockedCallers(RuntimeMachine machine, Call? call)
    {
        if (call is null)
            return [];
        bool isPlainCall = machine.IsInPlainCall && ReferenceEquals(inbox.First, call);
        string[] original = call.Chain.Count > 0 && (isPlainCall || IsRecent(call.At)) ? [.. call.Chain] : [];
        return ExtensionOf(call) is { } extension && IsRecent(extension.At)
            ? [.. extension.Chain.Union(original)]
            : original;

        bool IsRecent(long at) => log.Clock.Now.ToUnixTimeMilliseconds() - at < machine.CallTimeout;
    }

    private void DropCompleted()
    {
        if (_extensions is null)
            return;
        foreach (CallKey key in _extensions.Keys.Where(key => inbox.FindPending(key) is null).ToArray())
            _extensions.Remove(key);
        if (_extensions.Count == 0)
            _extensions = null;
    }
}
