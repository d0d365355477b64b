using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Iridium.Vm.Execution;

namespace Iridium.Vm.Values;

/// <summary>
/// Tracks one program's memory, and the fuel for work that takes longer than an instruction. Sizes come from fixed
/// formulas, not from the runtime, so a limit is reached at the same instruction on every machine. Code that allocates
/// or loops takes a meter.
/// </summary>
internal sealed class Meter
{
    /// <summary>Allocating this many bytes costs one unit of fuel, and so does each allocation.</summary>
    private const int BytesPerFuel = 128;

    /// <summary>
    /// What an instruction may allocate for its own price. It exceeds all that a fast path allocates, so engines agree.
    /// </summary>
    private const int FreeBytes = 640;

    /// <summary>
    /// From this size on, memory comes fresh from the system or is promoted by the collector, and costs twice as much.
    /// </summary>
    private const int LargeBytes = 8192;

    /// <summary>The most that <see cref="TakeResult"/> charges: the size of the largest float as an integer.</summary>
    private const int MaxResultBytes = 200;

    /// <summary>Fuel between two consultations of the backstop within one instruction.</summary>
    private const int CheckInterval = 1 << 16;

    private const long UnlimitedBytes = long.MaxValue / 4;

    /// <summary>
    /// A recount takes time in proportion to what is live. So a program whose live bytes hardly grow may make this many
    /// times as much garbage before the next one, up to <see cref="MaxOvershoot"/>.
    /// </summary>
    private const int GarbagePerLiveByte = 8;

    /// <summary>
    /// How many times its limit a program can keep before a recount notices. See docs/project/metering.md.
    /// </summary>
    internal const int MaxOvershoot = 2;

    private readonly long _limit;

    /// <summary>The value of <see cref="Used"/> above which the live objects are recounted.</summary>
    private long _threshold;

    /// <summary>
    /// The latest count within the limit, in KiB, and whether it found little more than the one before.
    /// </summary>
    private (long Kibibytes, bool IsSteady) _counted;
    private long _nextCheck;
    private long _unpaidBytes;
    private long _scratchBytes;
    private long _before;

    /// <summary>Fuel charged by native code and not yet deducted from the slice.</summary>
    internal long Debt;

    internal Meter(long limitBytes, long maxWork = Isa.Limits.DefaultInstructionFuel)
    {
        _limit = limitBytes;
        _threshold = limitBytes;
        MaxWork = maxWork;
        TakeDebt();
    }

    /// <summary>
    /// For data that belongs to no program, such as constants. Memory is unlimited; work is limited as for one
    /// instruction.
    /// </summary>
    public static Meter Unlimited() => new(UnlimitedBytes);

    /// <summary>The bytes that were live at the last recount, plus the bytes charged since then.</summary>
    public long Used { get; private set; }

    internal long Limit => _limit;

    /// <summary>Whether the count is one that this meter's limit allows. A restored one may not be.</summary>
    internal bool IsWithinLimit => Used <= _threshold;

    /// <summary>The fuel that one instruction may cost.</summary>
    internal long MaxWork { get; set; }

    /// <summary>Marks the start of an instruction that can allocate.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void BeginInstruction()
    {
        _before = Used;
        BeginStep();
    }

    /// <summary>An instruction begins, or the next step of a native function that works in steps.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void BeginStep()
    {
        _unpaidBytes = 0;
        _scratchBytes = 0;
    }

    /// <summary>Charges for a .NET exception, which takes as long as hundreds of instructions.</summary>
    internal void ChargeThrow() => Work(300);

    /// <summary>
    /// Charges for the frames that an exception unwinds at <see cref="MaxNesting"/>. Without it, the sweep timed a
    /// comparison of two deep lists at four times its price.
    /// </summary>
    internal void ChargeDeepThrow() => Work(3 * MaxNesting);

    /// <summary>All bytes charged so far, including garbage. It is not part of the program's state.</summary>
    internal long TotalBytes { get; private set; }

    /// <summary>Consults the host's <see cref="IBackstop"/>, if there is one.</summary>
    internal Action? CheckBackstop { get; set; }

    /// <summary>Clears <see cref="Debt"/>, and returns what it was.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal long TakeDebt()
    {
        long debt = Debt;
        Debt = 0;
        _nextCheck = Math.Min(MaxWork, CheckInterval);
        return debt;
    }

    /// <summary>The limit that an exception from a meter stands for, or null for any other exception.</summary>
    internal static Fault? FaultOf(Exception exception) =>
        exception switch
        {
            MemoryLimitException or ProgramError { Raised.IsMemoryLimit: true } => Fault.HeapLimit,
            WorkLimitException => Fault.WorkLimit,
            _ => null,
        };

    /// <summary>Measures the live objects, excluding those that only native code holds. Set by the machine.</summary>
    internal Func<long>? Recount { get; set; }

    /// <summary>
    /// Charges for a small allocation before it is made. Exceeding the limit aborts the program at this instruction,
    /// and the program cannot catch that.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Take(long bytes)
    {
        Used += bytes;
        if (Used > _threshold)
            Settle();
        ChargeAllocation(bytes);
    }

    /// <summary>Charges for a small object that has just been made, without the objects that it refers to.</summary>
    internal T TakeObject<T>(T item)
        where T : HeapObject
    {
        Take(item.Size);
        return item;
    }

    /// <summary>Charges for an integer, unless it fits in a <see cref="Value"/>.</summary>
    internal void TakeInteger(System.Numerics.BigInteger number)
    {
        if (number.GetBitLength() is >= 64 and var bits)
            Take(BigIntegerObject.BytesFor(bits));
    }

    /// <summary>
    /// Charges for a native function's result as a new object, so that no function can forget to. A function that makes
    /// a larger object than <see cref="MaxResultBytes"/>, or several, charges for them itself. Overcharging is
    /// harmless, because live objects are recounted before a program is aborted.
    /// </summary>
    /// <param name="usedBefore">
    /// The value of <see cref="Used"/> before the call. What the function has charged is not charged twice.
    /// </param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Value TakeResult(Value result, long usedBefore)
    {
        if (result.Ref is string text)
        {
            if (!CodePoints.IsShared(text))
                TakeWithoutFuel(Unpaid(ValueMachine.StringBytes(text.Length), usedBefore));
        }
        else if (result.Object is { } item and not ListObject)
        {
            Take(
                item is BigIntegerObject ? Unpaid(item.Size, usedBefore)
                : item is LibraryObject ? Math.Max(ValueMachine.IteratorBytes, Unpaid(item.Size, usedBefore))
                : ValueMachine.IteratorBytes
            );
        }
        return result;
    }

    private long Unpaid(long size, long usedBefore) =>
        Math.Max(0, Math.Min(size, MaxResultBytes) - Math.Max(0, Used - usedBefore));

    /// <summary>
    /// Like <see cref="Take"/>, for a small allocation whose time the price of the instruction covers.
    /// </summary>
    internal void TakeWithoutFuel(long bytes)
    {
        Used += bytes;
        if (Used > _threshold)
            Settle();
    }

    /// <summary>
    /// Charges where a recount is not possible: between instructions, and while frames are unwound. If the bytes exceed
    /// the limit, the next allocation detects it.
    /// </summary>
    internal void Receive(long bytes) => Used = Math.Min(_threshold, Used + bytes);

    /// <summary>Whether the bytes can be charged without a recount.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool HasRoom(long bytes) => Used + bytes <= _threshold;

    /// <summary>
    /// Charges memory for a fast path, which must cost no more fuel than its instruction. Check <see cref="HasRoom"/>
    /// first.
    /// </summary>
    internal void TakeFromRoom(long bytes) => Used += bytes;

    /// <summary>
    /// Does both <see cref="HasRoom"/> and <see cref="TakeFromRoom"/>, if the allocation is small enough to cost no
    /// fuel.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool TryTakeFreely(long bytes)
    {
        if (bytes >= FreeBytes - BytesPerFuel || !HasRoom(bytes))
            return false;
        TakeFromRoom(bytes);
        return true;
    }

    /// <summary>
    /// Charges for memory that is dropped before the current step ends. A step may use as much of it as the limit, in
    /// all.
    /// </summary>
    /// <exception cref="ProgramError">There is not enough: a MemoryError.</exception>
    internal void TakeScratch(long bytes)
    {
        // Small temporaries die young, however many there are.
        if (bytes is < 0 or >= LargeBytes)
        {
            if (bytes < 0 || bytes > _limit - _scratchBytes)
                throw ProgramErrors.Memory();
            _scratchBytes += bytes;
        }
        ChargeAllocation(bytes);
    }

    /// <summary>Allocation is work too. Charging it here means that no native function can forget to.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void ChargeAllocation(long bytes)
    {
        TotalBytes += bytes;
        _unpaidBytes += (bytes < LargeBytes ? bytes : 2 * bytes) + BytesPerFuel;
        if (_unpaidBytes >= FreeBytes)
            PayForAllocation();
    }

    private void PayForAllocation()
    {
        long units = _unpaidBytes / BytesPerFuel;
        _unpaidBytes = 0;
        Work(units);
    }

    /// <summary>Reserves memory for a large allocation before it is made.</summary>
    /// <returns>
    /// False if the memory is not available. Nothing is charged, and the caller should raise a catchable MemoryError.
    /// </returns>
    internal bool TryTake(long bytes)
    {
        if (bytes < 0 || bytes > _limit)
            return false;
        // A program can catch the error only while it is within its limit, so a large block never overshoots.
        if (Used + bytes > (bytes > _limit / 16 ? _limit : _threshold))
        {
            RecountLive();
            if (Used + bytes > _limit)
            {
                Used = Math.Min(Used, _threshold);
                return false;
            }
        }
        Used += bytes;
        ChargeAllocation(bytes);
        return true;
    }

    /// <summary>Charges fuel for native code; 1 is about the cost of an instruction. Charge before the work.</summary>
    /// <param name="units">
    /// A negative amount is taken for a computation that overflowed, and exceeds every limit.
    /// </param>
    /// <exception cref="WorkLimitException">
    /// One instruction wants more than <see cref="Isa.Limits.InstructionFuel"/>.
    /// </exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Work(long units)
    {
        Debt += units;
        if (Debt > _nextCheck || (ulong)units > int.MaxValue)
            CheckWork(units);
    }

    private void CheckWork(long units)
    {
        if (Debt > MaxWork || (ulong)units > (ulong)MaxWork)
        {
            Debt = MaxWork;
            throw new WorkLimitException();
        }
        _nextCheck = Math.Min(MaxWork, Debt + CheckInterval);
        CheckBackstop?.Invoke();
    }

    /// <summary>
    /// Like <see cref="Work"/>, but rounded down to whole blocks, because the base cost of a call covers a few items.
    /// </summary>
    internal void WorkInBulk(long units) => Work(units / 8 * 8);

    /// <summary>
    /// The recursion depth of native code. It is limited because a native stack overflow terminates the host process.
    /// </summary>
    internal int Nesting { get; private set; }

    /// <summary>
    /// The maximum depth of nested structures that native code traverses before it raises a RecursionError.
    /// </summary>
    internal const int MaxNesting = 500;

    /// <summary>Adds levels to the native recursion depth until the result is disposed.</summary>
    /// <exception cref="ProgramError">The maximum depth is exceeded.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal NestingScope Nest(int levels)
    {
        if (Nesting + levels > SafeNesting)
            CheckNesting(levels);
        Nesting += levels;
        return new NestingScope(this, levels);
    }

    /// <summary>So few levels fit in the stack that any native function can count on.</summary>
    private const int SafeNesting = 8;

    private void CheckNesting(int levels)
    {
        if (Nesting + levels > MaxNesting)
        {
            ChargeDeepThrow();
            throw new ProgramError(ErrorKind.RecursionError, "maximum recursion depth exceeded");
        }
        RuntimeHelpers.EnsureSufficientExecutionStack();
    }

    internal readonly ref struct NestingScope(Meter meter, int levels)
    {
        public void Dispose() => meter.Nesting -= levels;
    }

    /// <summary>Visits <see cref="Used"/>, and what decides the time of the next recount.</summary>
    internal void VisitUsed(IFieldVisitor fields)
    {
        // One number, whose upper bits are 0 in a snapshot from a build that always recounted at the limit.
        long packed = Used | _counted.Kibibytes << 36 | (_counted.IsSteady ? 1L << 60 : 0);
        fields.Visit(ref packed);
        if (!fields.IsReading)
            return;
        Used = packed & (1L << 36) - 1;
        NoteCount((packed >> 36 & (1 << 24) - 1, packed >> 60 != 0));
    }

    /// <summary>Visits what an incomplete instruction has charged, which the next recount must add.</summary>
    internal void VisitHeld(IFieldVisitor fields, bool isInInstruction)
    {
        long held = isInInstruction ? Used - _before : 0;
        if (isInInstruction && fields.IsSnapshot)
            fields.Visit(ref held);
        if (fields.IsReading)
            _before = Used - Math.Clamp(held, 0, Math.Max(0, Used));
    }

    /// <summary>Takes another meter's memory count, because its objects move to this meter's program.</summary>
    internal void TakeCountFrom(Meter other)
    {
        SetUsed(other.Used);
        NoteCount(other._counted);
    }

    /// <summary>Sets <see cref="Used"/> to a measured size.</summary>
    internal void SetUsed(long bytes)
    {
        Used = bytes;
        _before = bytes;
    }

    /// <summary>
    /// Ends any overshoot. If a call could leave more than the limit behind, a later one would be aborted in its place,
    /// and undoing that one would free nothing.
    /// </summary>
    internal void EnforceLimit()
    {
        if (Used <= _limit)
            return;
        _before = Used;
        Settle();
    }

    private void NoteCount((long Kibibytes, bool IsSteady) counted)
    {
        _counted = counted;
        long allowed = counted.IsSteady ? (1 + GarbagePerLiveByte) * (counted.Kibibytes << 10) : 0;
        _threshold = Math.Clamp(allowed, _limit, MaxOvershoot * _limit);
    }

    private void Settle()
    {
        RecountLive();
        if (Used <= _limit)
            return;
        // The allocation never happens, and a snapshot of the aborted program must be restorable.
        Used = Math.Min(Used, _threshold);
        ThrowLimit();
    }

    /// <summary>
    /// Recounts the live objects and adds the current instruction's charges, because native code can hold objects that
    /// the recount cannot reach.
    /// </summary>
    private void RecountLive()
    {
        if (Recount is null)
            return;
        long held = Used - _before;
        long earlier = _counted.Kibibytes << 10;
        long charged = Used - earlier;
        // The recount can exceed the work limit, and a snapshot of the aborted program must be restorable.
        Used = Math.Min(Used, _threshold);
        _before = Recount();
        Used = _before + held;
        // A program that is filling its memory gets no allowance, and so is stopped at its limit.
        if (Used <= _limit)
            NoteCount((_before >> 10, (_before - earlier) * GarbagePerLiveByte <= charged));
        // A large block that does not fit causes a recount each time, so charge one unit of fuel per 64 bytes counted.
        Debt += _before / 64;
    }

    [DoesNotReturn]
    private static void ThrowLimit() => throw new MemoryLimitException();
}

/// <summary>A single instruction would take too long. The program is aborted without running its handlers.</summary>
internal sealed class WorkLimitException : Exception;

/// <summary>The program exceeded its output limit. It is aborted without running its handlers.</summary>
internal sealed class OutputLimitException : Exception;

/// <summary>The program exceeded its memory limit. It is aborted without running its handlers.</summary>
internal sealed class MemoryLimitException : Exception;
