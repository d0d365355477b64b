using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Iridium.Vm.Values;

/// <summary>
/// Counts what one program uses: memory as it is taken, in sizes of our own arithmetic so that a limit is met at the same
/// instruction everywhere, and work that takes longer than an instruction. Whatever grows or loops gets it handed.
/// </summary>
public sealed class Meter
{
    private readonly long _limit;
    private int _identities;
    private Dictionary<HeapObject, int>? _shared;

    internal Meter(long limitBytes, int seed)
    {
        _limit = limitBytes;
        Seed = seed;
    }

    /// <summary>For data that belongs to no program, such as constants while an image is made.</summary>
    public static Meter Unlimited() => new(long.MaxValue, 0);

    /// <summary>Of the hashes of texts: each program has its own, or strangers could send it keys that collide.</summary>
    public int Seed { get; internal set; }

    /// <summary>
    /// Tuples, frozensets and ranges hash as in release 1.0. Its programs have stored such hashes, in their dicts and variables.
    /// </summary>
    internal bool HasOldHashes { get; init; }

    /// <summary>Lengths and indexes of texts, as Python counts them.</summary>
    public CodePoints CodePoints => field ??= new();

    /// <summary>Bytes taken since the living objects were last counted, and those.</summary>
    public long Used { get; private set; }

    internal long Limit => _limit;

    /// <summary>How many shapes the classes of the program remember. Nothing that is paid depends on it.</summary>
    internal int SharedShapes { get; set; }

    private long _before;

    /// <summary>An instruction begins that may take memory.</summary>
    internal void BeginInstruction() => _before = Used;

    /// <summary>Fuel for work that was done and is not yet paid.</summary>
    internal long Debt;

    /// <summary>Counts the living objects; the machine sets it. What natives hold at the moment is not among them.</summary>
    internal Func<long>? Recount { get; set; }

    /// <summary>
    /// Takes memory for small things, before they are made. If there is too little the program ends at this instruction;
    /// it cannot catch that.
    /// </summary>
    public void Take(long bytes)
    {
        Used += bytes;
        if (Used > _limit) Settle();
    }

    /// <summary>Takes memory for an integer as long as this one. A short one goes with the object that holds it.</summary>
    internal void TakeDigitsOf(System.Numerics.BigInteger number) => Take(number.GetBitLength() / 512 * 64);

    /// <summary>Counts what the host has made between two instructions. If it is too much, the next that takes memory finds out.</summary>
    internal void Receive(long bytes) => Used = Math.Min(_limit, Used + bytes);

    /// <summary>Whether so much can be taken without counting the living objects.</summary>
    internal bool HasRoom(long bytes) => Used + bytes <= _limit;

    /// <summary>
    /// Asks for memory in bulk, before anything is allocated. False: far too much, and nothing was taken; raise a
    /// MemoryError, which the program may catch.
    /// </summary>
    public bool TryTake(long bytes)
    {
        if (bytes < 0 || bytes > _limit) return false;
        if (Used + bytes > _limit)
        {
            CountAgain();
            if (Used + bytes > _limit) return false;
        }
        Used += bytes;
        return true;
    }

    /// <summary>Pays fuel for a loop in native code; 1 is about the cost of an instruction. Ask before the work.</summary>
    /// <exception cref="WorkLimitException">One instruction wants more than <see cref="MaxWork"/>.</exception>
    public void Work(long units)
    {
        Debt += units;
        if (Debt > MaxWork) throw new WorkLimitException();
    }

    /// <summary>As <see cref="Work"/>, in whole blocks: for a few items, what the call costs anyway is enough.</summary>
    internal void WorkInBulk(long units) => Work(units / 64 * 64);

    /// <summary>
    /// What one instruction may cost, about a second: meanwhile the machine hears of nothing, neither of the end of its fuel nor
    /// of a timeout of its host. <c>a == b</c> or <c>min(range(10 ** 15))</c> could go on for ever.
    /// </summary>
    public const long MaxWork = 50_000_000;

    /// <summary>How deep native code is within itself. No host survives the end of the native stack.</summary>
    internal int Nesting { get; private set; }

    /// <summary>Of structures within one another that native code follows; beyond it is a RecursionError.</summary>
    internal const int MaxNesting = 500;

    /// <summary>Counts levels of native code until the result is disposed.</summary>
    /// <exception cref="ProgramError">They are too many.</exception>
    internal NestingScope Nest(int levels)
    {
        if (Nesting + levels > MaxNesting)
            throw new ProgramError(ErrorKind.RecursionError, "maximum recursion depth exceeded");
        if (Nesting > 0) RuntimeHelpers.EnsureSufficientExecutionStack();
        Nesting += levels;
        return new NestingScope(this, levels);
    }

    internal readonly ref struct NestingScope(Meter meter, int levels)
    {
        public void Dispose() => meter.Nesting -= levels;
    }

    /// <summary>Arrays that lists have outgrown, by the logarithm of their length. Using them again saves the GC most of its work.</summary>
    private Value[]?[]? _outgrown;

    /// <remarks>What is paid does not depend on what is here: a restored machine has nothing, and must go on alike.</remarks>
    internal Value[] RentArray(int length)
    {
        int place = System.Numerics.BitOperations.Log2((uint)length);
        if (_outgrown?[place] is not { } array || array.Length != length) return new Value[length];
        _outgrown[place] = null;
        return array;
    }

    /// <param name="array">Nobody uses it any more.</param>
    /// <param name="used">How many of its items may be something else than unbound.</param>
    internal void ReturnArray(Value[] array, int used)
    {
        if (array.Length == 0) return;
        array.AsSpan(0, used).Clear();
        (_outgrown ??= new Value[]?[32])[System.Numerics.BitOperations.Log2((uint)array.Length)] = array;
    }

    internal void Visit(IFieldVisitor fields)
    {
        (int seed, long used) = (Seed, Used);
        fields.Visit(ref seed);
        fields.Visit(ref used);
        fields.Visit(ref _identities);
        (Seed, Used) = (seed, used);
        int count = _shared?.Count ?? 0;
        fields.Visit(ref count);
        KeyValuePair<HeapObject, int>[] known = _shared is null ? [] : [.. _shared];
        for (int index = 0; index < count; index++)
        {
            (Value item, int identity) = fields.IsReading ? (default, 0) : ((Value)known[index].Key, known[index].Value);
            fields.Visit(ref item);
            fields.Visit(ref identity);
            if (fields.IsReading && item.Ref is HeapObject shared) (_shared ??= new Dictionary<HeapObject, int>(ReferenceEqualityComparer.Instance))[shared] = identity;
        }
    }

    /// <summary>
    /// What results of the library's arithmetic depend on, such as the number of digits; null if it was never asked for. It is here
    /// since comparisons need it, and know no machine.
    /// </summary>
    internal HeapObject? ArithmeticContext;

    internal int NewIdentity() => ++_identities;

    /// <summary>Types and functions of the library belong to all programs, but each program counts those that it asks about itself.</summary>
    internal int IdentityOfShared(HeapObject item)
    {
        _shared ??= new Dictionary<HeapObject, int>(ReferenceEqualityComparer.Instance);
        if (!_shared.TryGetValue(item, out int identity)) _shared[item] = identity = NewIdentity();
        return identity;
    }

    private void Settle()
    {
        CountAgain();
        if (Used <= _limit) return;
        // What was too much is never made, and a snapshot of the program that ends here can be restored.
        Used = _limit;
        ThrowLimit();
    }

    /// <summary>
    /// The living objects, and what the instruction that runs has taken: native code may hold it where nobody sees it.
    /// </summary>
    private void CountAgain()
    {
        _outgrown = null;
        if (Recount is null) return;
        long held = Used - _before;
        _before = Recount();
        Used = _before + held;
        // Who lives just below the limit is counted again and again: that is work too, an object of 64 bytes an instruction.
        Debt += _before / 64;
    }

    [DoesNotReturn]
    private static void ThrowLimit() => throw new MemoryLimitException();
}

/// <summary>One instruction of the program would take too long. It ends; no handler of it runs.</summary>
internal sealed class WorkLimitException : Exception;

/// <summary>The program prints more than it may. It ends; no handler of it runs.</summary>
internal sealed class OutputLimitException : Exception;

/// <summary>The program needs more memory than it may have. It ends; no handler of it runs.</summary>
internal sealed class MemoryLimitException : Exception;
