using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Iridium.Vm.Image;

namespace Iridium.Runtime.Execution;

/// <summary>
/// Identifies each host call by the input that has caused it, and by its position after that input. Idempotency keys
/// come from these identifiers.
/// </summary>
/// <remarks>
/// <para>
/// Counting all host calls would not do. If the store goes back in time, the count does too, and a payment provider
/// would drop a new charge as the duplicate of a lost one. A new call or line has a sender and a number that no other
/// has had, so it leads to new keys. A timer or a queued call that has survived leads to the same keys again.
/// </para>
/// <para>
/// No input may become the current cause twice with the same salt, because its keys would repeat. Every change happens
/// at a point that a replay reproduces.
/// </para>
/// </remarks>
/// <param name="name">
/// The program's name. Unlike its secret, it stays the same if the store loses the program, and a timer that has
/// survived creates it again.
/// </param>
/// <param name="secret">Makes the causes that arise within the program differ from those of all other programs.</param>
internal sealed class Causation(string name, ReadOnlyMemory<byte> secret, CauseState? restored)
{
    // A call's sender and a timer's number are never one of these, so the causes of different kinds of input differ.
    private const long LoopTimer = 0;
    private const long Line = -1;

    /// <summary>Empty until the first input.</summary>
    private Guid _current = FromBytes(restored?.Current);
    private long _hostCallsBefore = restored?.HostCallsBefore ?? 0;
    private readonly long _salt = restored?.Salt ?? 0;
    private long _latestDeadline = restored?.LatestDeadline ?? 0;

    /// <inheritdoc cref="CauseState.Kept"/>
    private List<KeptKey>? _kept = restored is { Kept.Count: > 0 } ? [.. restored.Kept] : null;

    /// <summary>The cause of the latest call or line that came from outside. Random numbers depend on it.</summary>
    public Guid Input { get; private set; } = FromBytes(restored?.Input);

    /// <summary>Whether any call has inherited keys for its requests.</summary>
    public bool HasKept => _kept is { Count: > 0 };

    /// <summary>
    /// Returns the cause of what a call does: the one that it carries, or else its sender and number.
    /// </summary>
    public static Guid Of(Call call) => call.Cause.IsEmpty ? Pack(call.Sender, call.Number) : FromBytes(call.Cause);

    /// <returns><see cref="Guid.Empty"/> unless there are 16 bytes.</returns>
    public static Guid FromBytes(ByteString? bytes) => bytes is { Length: 16 } ? new Guid(bytes.Span) : Guid.Empty;

    public static ByteString ToBytes(Guid cause) =>
        cause == Guid.Empty ? ByteString.Empty : cause.ToByteArray().ToByteString();

    /// <summary>
    /// Returns the idempotency key of a host call. It includes the arguments, because a timer that fires again may find
    /// a state that other calls have changed.
    /// </summary>
    /// <param name="hostCall">A result of <see cref="OfNextHostCall"/>.</param>
    /// <param name="request">The checksum of the function's name and arguments.</param>
    public static Guid KeyOf(Guid hostCall, uint request, KeptKey? kept) =>
        kept is { Key.IsEmpty: false } ? FromBytes(kept.Key) : Hash("key"u8, hostCall, request, 0);

    /// <summary>Returns the cause that a call to another program carries.</summary>
    public static Guid ForCallee(Guid hostCall, KeptKey? kept) =>
        kept is { Key.IsEmpty: false } ? FromBytes(kept.Key) : hostCall;

    /// <summary>
    /// Returns the cause of a call that is made anew. With the old one, its steps could not be told from those of the
    /// earlier attempt in the callee's history.
    /// </summary>
    public static Guid OfRepetition(Guid hostCall, long message) => Hash("anew"u8, hostCall, message, 0);

    /// <summary>Returns what a request of a running call inherits. Each key is handed out once.</summary>
    /// <remarks>
    /// Positions would not do: a fix can move a request, and a sleep or a retry of this program changes its cause.
    /// </remarks>
    public KeptKey? TakeKept(Call? running, OutsideRequest? request)
    {
        if (running is null || request is null || _kept is null)
            return null;
        ulong hash = request.Hash;
        foreach (KeptKey left in _kept.Where(one => FromBytes(one.Key) == Of(running)))
        {
            if (left.Steps.FirstOrDefault(step => step.Request == hash) is not { } kept)
                continue;
            left.Steps.Remove(kept);
            return kept;
        }
        return null;
    }

    public void EndCall(Call call) => _kept?.RemoveAll(one => FromBytes(one.Key) == Of(call));

    /// <summary>Identifies the host call that a machine makes next, or is blocked on.</summary>
    public Guid OfNextHostCall(RuntimeMachine machine) =>
        Hash(
            Encoding.UTF8.GetBytes(name),
            _current == Guid.Empty ? Hash(secret.Span, Guid.Empty, 0, 0) : _current,
            machine.HostCalls + 1 - _hostCallsBefore,
            _salt
        );

    /// <summary>Identifies one occurrence of one of the program's timers.</summary>
    public Guid OfTimer(ScheduledCall timer) => Hash(secret.Span, Pack(timer.Number, timer.Due), 0, _salt);

    public void BeginCall(RuntimeMachine machine, Call call)
    {
        Begin(machine, Of(call));
        if (call.Sender != 0)
            Input = _current;
        if (call.Kept is { } kept)
            (_kept ??= []).Add(new KeptKey(kept) { Key = ToBytes(Of(call)) });
    }

    /// <param name="id">A hash of the line's sender and number.</param>
    public void BeginLine(RuntimeMachine machine, long id)
    {
        Begin(machine, Pack(Line, id));
        Input = _current;
    }

    /// <summary>
    /// Begins the timers of the event loop. One whose deadline is not new continues the current cause.
    /// </summary>
    public void BeginLoopTimer(RuntimeMachine machine, long deadline)
    {
        if (deadline <= _latestDeadline)
            return;
        _latestDeadline = deadline;
        Begin(machine, Hash(secret.Span, Pack(LoopTimer, deadline), 0, 0));
    }

    /// <summary>Continues from the host call whose result a task takes.</summary>
    public void BeginResult(RuntimeMachine machine, HostResult result)
    {
        // The identifier itself is the cause for the callee, which can be this program.
        if (!result.Cause.IsEmpty)
            Begin(machine, Hash("result"u8, FromBytes(result.Cause), 0, 0));
    }

    /// <summary>
    /// Returns a result that an undone step has taken, with a cause that is new. Nothing else changes, because an undo
    /// that the store loses must not affect the keys of timers that survive.
    /// </summary>
    public static HostResult OfferAgain(HostResult taken) =>
        taken.Cause.IsEmpty
            ? taken
            : new HostResult(taken) { Cause = ToBytes(Hash("again"u8, FromBytes(taken.Cause), 0, 0)) };

    public void Save(ProgramSnapshot snapshot) =>
        snapshot.Causation = new CauseState
        {
            Current = ToBytes(_current),
            Input = ToBytes(Input),
            HostCallsBefore = _hostCallsBefore,
            Salt = _salt,
            LatestDeadline = _latestDeadline,
            Kept = { _kept ?? [] },
        };

    private static Guid Pack(long first, long second)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, first);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], second);
        return new Guid(bytes);
    }

    private static Guid Hash(ReadOnlySpan<byte> key, Guid cause, long position, long salt)
    {
        Span<byte> input = stackalloc byte[32];
        cause.TryWriteBytes(input);
        Pack(position, salt).TryWriteBytes(input[16..]);
        return new Guid(Hashes.Instance.HmacSha256(key, input).AsSpan(0, 16));
    }

    private void Begin(RuntimeMachine machine, Guid cause)
    {
        _current = cause;
        _hostCallsBefore = machine.HostCalls;
    }
}
