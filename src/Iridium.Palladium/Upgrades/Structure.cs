using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Tracebacks;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>Compares and classifies values by their types and contents, without running user code.</summary>
internal sealed class Structure(ValueMachine machine, UpgradeLink link, UpgradeRunner runner) : ValueContents(machine)
{
    private static readonly HashSet<string> ImmutableModules =
    [
        "uuid",
        "fractions",
        "pathlib",
        "ipaddress",
        "typing",
        "_typing",
    ];

    private static readonly HashSet<string> ImmutableTypes =
    [
        "Decimal",
        "date",
        "datetime",
        "time",
        "timedelta",
        "timezone",
        "ZoneInfo",
        "Pattern",
        "Program",
        "ProgramFunction",
        "GenericAlias",
        "UnionType",
        "attrgetter",
        "itemgetter",
        "range",
        "object",
    ];

    /// <summary>Converts the program's memory limit into a limit on the pairs that a comparison holds.</summary>
    private const int BytesPerReference = 16;

    private readonly Dictionary<FunctionBody, bool> _assignsCaptures = [];

    public UpgradeRunner Runner => runner;

    public static bool IsEnumMember(HeapObject item) =>
        item is InstanceObject && item.Class.Attributes?.Contains("_member_map_") == true;

    public static bool IsOfAsyncio(HeapObject item) =>
        item is InstanceObject
        && Array.Exists(item.Class.Mro, type =>
            type.Module is "asyncio" or TasksModule.LoopModule
            || type.Module.StartsWith("_async", StringComparison.Ordinal)
            || type.Module.StartsWith("asyncio.", StringComparison.Ordinal)
        );

    /// <summary>
    /// Returns the name of an enum's member for a message. A program can make it as long as it likes.
    /// </summary>
    public static string NameOfMember(HeapObject member) =>
        $"{member.Class.Name}.{Excerpt.Of(ObjectRepair.GetAttribute(member, "_name_").String ?? "")}";

    /// <summary>Formats a key of a dict or set for a message.</summary>
    public static string DescribeKey(ValueMachine machine, Value key) =>
        key.Ref is InstanceObject member && IsEnumMember(member) ? NameOfMember(member) : ValuePreview.Of(machine, key);

    public static IEnumerable<(string Name, Value Value)> AttributesOf(HeapObject item) =>
        item is InstanceObject instance
            ? instance
                .ListAttributes()
                .Concat(
                    DictObject.NamedIn(instance.Attributes?.Attributes).Select(slot => (slot.Name[1..], slot.Value))
                )
            : DictObject.NamedIn(item.Attributes);

    /// <summary>Decides whether two values are structurally equal.</summary>
    /// <param name="left">A value of one heap.</param>
    /// <param name="right">A value of another heap.</param>
    /// <param name="decide">
    /// Decides for two objects without looking inside them, as for definitions, or returns null.
    /// </param>
    /// <param name="pairs">Receives the left counterpart of each right object that was compared.</param>
    public bool AreEqual(
        Value left,
        Value right,
        Func<HeapObject, HeapObject, bool?> decide,
        Dictionary<HeapObject, HeapObject>? pairs = null
    )
    {
        var seen = new HashSet<(HeapObject, HeapObject)>();
        var waiting = new Stack<(Value, Value)>([(left, right)]);
        while (waiting.TryPop(out (Value Left, Value Right) next))
        {
            runner.Charge(1 + (next.Left.String?.Length ?? (next.Left.Ref as BigIntegerObject)?.Size ?? 0) / 64);
            if (PlainData.AreSame(next.Left, next.Right))
                continue;
            if (next.Left.Ref is not HeapObject one || next.Right.Ref is not HeapObject other)
                return false;
            bool? decision = one is ModuleObject { Number: not ModuleObject.Dynamic } module
                ? module.Name == (other as ModuleObject)?.Name
                : decide(one, other);
            if (decision == false)
                return false;
            if (decision == true || !seen.Add((one, other)))
                continue;
            bool hasOnlyIdentity = one is NativeFunction or SingletonObject or ClassObject { IsBuiltIn: true };
            if (one.GetType() != other.GetType() || hasOnlyIdentity || CountOf(one) != CountOf(other))
                return false;
            (List<Value> first, List<Value> second) = (PartsOf(one), PartsOf(other));
            if (first.Count != second.Count)
                return false;
            // Heaps that share their parts differently, such as two cycles of different lengths, have far more pairs
            // than objects.
            if ((long)seen.Count + waiting.Count + first.Count > Machine.Meter.Limit / BytesPerReference)
                throw new MemoryLimitException();
            if (other.Mark != HeapObject.Shared)
                pairs?.TryAdd(other, one);
            for (int index = 0; index < first.Count; index++)
                waiting.Push((first[index], second[index]));
        }
        return true;
    }

    /// <summary>Whether neither a value nor anything in it can be changed.</summary>
    public bool IsImmutable(Value value)
    {
        var seen = new HashSet<HeapObject>();
        for (var waiting = new Stack<Value>([value]); waiting.TryPop(out Value next); )
        {
            runner.Charge(1 + (next.Object?.Class.Mro.Length ?? 0) / 4);
            if (next.Ref is not HeapObject { Mark: not HeapObject.Shared } item || !seen.Add(item) || IsAtomic(item))
                continue;
            IEnumerable<Value>? parts = item switch
            {
                TupleObject
                or SetObject { IsFrozen: true }
                or BoundMethod
                or InstanceObject { Payload.IsBound: true } => PartsOf(item),
                InstanceObject
                    when item.Class.FindUserMember("__dataclass_params__").Ref is InstanceObject options
                        && options.GetAttribute("frozen") is { IsBoolean: true, Bits: 1 } => PartsOf(item),
                InstanceObject { Class: { Module: "functools", Name: "partial" } } partial =>
                [
                    partial.GetAttribute("func"),
                    partial.GetAttribute("args"),
                    .. DictObject
                        .NamedIn(partial.GetAttribute("keywords").Ref as DictObject)
                        .Select(entry => entry.Value),
                ],
                FunctionObject function when !AssignsCaptures(function.Body) => function.Cells.Select(cell =>
                    cell.Content
                ),
                _ => null,
            };
            if (parts is null)
                return false;
            foreach (Value part in parts)
                waiting.Push(part);
        }
        return true;
    }

    protected override void Charge(long work) => runner.Charge(work);

    protected override long FingerprintOf(FunctionBody function) => (long)link.FingerprintOf(function);

    protected override string? StandInFor(HeapObject item) =>
        item switch
        {
            ClassObject type => type.QualifiedName,
            FunctionObject function => function.QualifiedName,
            ModuleObject module => module.Name,
            InstanceObject member when IsEnumMember(member) => member.GetAttribute("_name_").String ?? "",
            _ => null,
        };

    protected override IEnumerable<(string Name, Value Value)> AttributesThatCount(HeapObject item) =>
        AttributesOf(item).Where(attribute => attribute.Name is not ("__firstlineno__" or "__module__"));

    private static int CountOf(HeapObject item) =>
        (item as ListObject)?.Count ?? (item as HashTable)?.Count ?? (item as BytesObject)?.Bytes.Length ?? 0;

    private static bool IsAtomic(HeapObject item) =>
        item
            is ClassObject
                or ModuleObject
                or BigIntegerObject
                or BytesObject
                or ComplexObject
                or FunctionObject { Cells.Length: 0 }
                or FunctionObject { Attributes.Count: > 0 }
        || IsEnumMember(item)
        || (
            item.Class.IsBuiltIn
                ? ImmutableTypes.Contains(item.Class.Name)
                : ImmutableModules.Contains(item.Class.Module)
        );

    private bool AssignsCaptures(FunctionBody body) =>
        _assignsCaptures.GetOrAdd(body, _ =>
            Array.Exists(EncodedInstruction.AllOf(body), instruction =>
                instruction.Opcode == Vm.Isa.Opcode.Setcell
                && (uint)(instruction.A - body.FirstCell) < (uint)body.Code.Captures.Length
            )
        );
}
