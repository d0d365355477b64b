using Iridium.Runtime.Protocol;

namespace Iridium.Runtime.Execution;

/// <summary>
/// A call carries the chain of programs that are blocked on it when it is made. A task can be awaited after it has made
/// a call. The callee is then told the new chain in a message, and tells its own callees in turn.
/// </summary>
internal sealed class CallChains(ProgramContext context, Journal log, Inbox inbox, ProgramSnapshot snapshot)
{
    /// <summary>
    /// They are kept apart from their calls, because a call may be part of a record that is not serialized yet. A
    /// replay would then see the extension too early.
    /// </summary>
    private Dictionary<CallKey, ChainExtension>? _extensions =
        snapshot.ChainExtensions.Count == 0
            ? null
            : snapshot.ChainExtensions.ToDictionary(extension => CallKey.Parse(extension.Key));

    public bool HasExtensions => _extensions is not null;

    /// <summary>Returns the message of the error for a cycle that begins at its blocked program.</summary>
    public static string Describe(string[] cycle) =>
        $"deadlock: {cycle[0]} waits for itself: {string.Join(" > ", cycle)} > {cycle[0]}";

    /// <summary>The programs that cannot continue before a blocking call returns.</summary>
    public string[] OfBlockingCall(RuntimeMachine machine) =>
        context.IsService
            ? [.. BlockedCallers(machine, inbox.RunningCall(machine)).Except([context.Id.Name]), context.Id.Name]
            : [];

    /// <summary>
    /// The same for an awaited call, which blocks this program only if <c>asyncio.run</c> waits for it. A task that
    /// nothing waits for blocks nobody.
    /// </summary>
    public string[] OfAwaitedCall(RuntimeMachine machine, (long Call, bool IsMain) waiter) =>
        waiter.IsMain ? OfBlockingCall(machine) : BlockedCallers(machine, inbox.FindTask(waiter.Call));

    public void Extend(ChainExtension extension)
    {
        DropCompleted();
        _extensions ??= [];
        _extensions[CallKey.Parse(extension.Key)] = extension;
    }

    public void Save(ProgramSnapshot saved)
    {
        DropCompleted();
        if (_extensions is not null)
            saved.ChainExtensions.AddRange(_extensions.Values.OrderBy(one => one.Key, StringComparer.Ordinal));
    }

    public bool IsSuspect(Call call) =>
        call.Chain.Contains(context.Id.Name) || ExtensionOf(call)?.Chain.Contains(context.Id.Name) == true;

    public ChainExtension? ExtensionOf(Call call) => _extensions?.GetValueOrDefault(call.Key);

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

    public void DropCompleted()
    {
        if (_extensions is null)
            return;
        foreach (CallKey key in _extensions.Keys.Where(key => inbox.FindPending(key) is null).ToArray())
            _extensions.Remove(key);
        if (_extensions.Count == 0)
            _extensions = null;
    }
}
