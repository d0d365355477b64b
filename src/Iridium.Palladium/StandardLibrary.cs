using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library;
using Iridium.Palladium.Library.Modules;
using Iridium.Palladium.Library.Modules.Collections;
using Iridium.Palladium.Library.Modules.Iterators;
using Iridium.Palladium.Library.Modules.Regex;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium;

/// <summary>Palladium's built-in functions, types and native modules. Built once and shared by all programs.</summary>
/// <remarks>
/// It joins the library to the compiler, which programs call through <c>compile</c> and <c>import</c>.
/// </remarks>
internal sealed class StandardLibrary : ILibrary
{
    /// <summary>Lookups in the unsupported API table are not metered, so longer names are skipped.</summary>
    private const int MaxNameLength = 100;

    /// <summary>Types that values have but that no built-in name refers to.</summary>
    private static readonly ClassObject[] Unnamed = [Classes.Iterator, Classes.Cell];

    /// <summary>Mutable types. Programs recognize them by a <c>__hash__</c> of None.</summary>
    private static readonly ClassObject[] Unhashable =
    [
        Classes.List,
        Classes.Dict,
        Classes.Set,
        Classes.ByteArray,
        DictViewObject.Keys,
        DictViewObject.Pairs,
    ];

    [Bounded("It builds a static table.")]
    private StandardLibrary()
    {
        var members = new Dictionary<ClassObject, Dictionary<string, Value>>();
        foreach ((ClassObject type, MemberTable table) in Tables())
            Add(members, type, table);
        foreach (NativeModule module in NativeModule.All)
        foreach ((ClassObject type, MemberTable table) in module.Types)
            Add(members, type, table);
        Members = members.ToDictionary(type => type.Key, type => (IReadOnlyDictionary<string, Value>)type.Value);
        foreach (NativeModule module in NativeModule.All.Where(module => module.Price > 0))
        {
            foreach (MemberTable table in module.Types.Values.Append(module.Members))
            {
                foreach ((_, Value member) in table)
                    if (
                        (member.Ref is MethodWrapper wrapper ? wrapper.Function : member).Ref is NativeFunction function
                    )
                        function.Price = module.Price;
            }
        }
        BuiltIns = MakeBuiltIns();
        Modules = NativeModule
            .All.Append(new NativeModule("_sys", SysMembers.Table))
            .ToDictionary(module => module.Name, module => Own(module.Name, module.Members));
    }

    /// <summary>The shared library. Pass it to the verifier to load a Python image.</summary>
    public static StandardLibrary Instance { get; } = new();

    public IReadOnlyDictionary<string, Value> BuiltIns { get; }

    public IReadOnlyDictionary<ClassObject, IReadOnlyDictionary<string, Value>> Members { get; }

    public IReadOnlyDictionary<string, IReadOnlyDictionary<string, Value>> Modules { get; }

    ModuleKind ILibrary.FindSource(ProgramFiles files, string name) => ModuleFiles.KindOf(files, name);

    byte[] ILibrary.CompileModule(ValueMachine machine, string name) => RuntimeCompiler.CompileModule(machine, name);

    /// <inheritdoc cref="ILibrary.IsInternalModule"/>
    public bool IsInternalModule(string name) =>
        name
            is ['_', not '_', ..]
                and not ("_ast" or "_collections" or "_heapq" or "_operator" or "_string" or "_thread");

    /// <remarks>
    /// Of a program's time zone, only a part of bounded size is copied; see <see cref="ZoneData"/>.
    /// </remarks>
    bool ILibrary.IsData(ClassObject type) =>
        DataTypes.NameOf(type) is not null && type != Library.Modules.Dates.ProgramZone.Type;

    string? ILibrary.NoteOnAttribute(Value target, string name) =>
        name.Length < MaxNameLength && UnsupportedApis.HasAttribute(target, name) ? UnsupportedApis.Note : null;

    string? ILibrary.FindRenamedField(ValueMachine machine, DictObject record, string name) =>
        name.Length < MaxNameLength ? HostRenames.Of(machine.Program).FindField(machine.Meter, record, name) : null;

    string? ILibrary.NoteOnModule(ProgramFiles files, string name) =>
        name.Length < MaxNameLength && NativeFiles.HasExtension(files, name) ? NativeFiles.Note : null;

    string? ILibrary.NoteOnKeyword(string qualifiedName, string keyword) =>
        qualifiedName.Length + keyword.Length < MaxNameLength && UnsupportedApis.HasKeyword(qualifiedName, keyword)
            ? UnsupportedApis.Note
            : null;

    /// <summary>The member tables of built-in types. A type can have several.</summary>
    [Bounded("It builds a static table.")]
    private static IEnumerable<(ClassObject Type, MemberTable Table)> Tables() =>
        [
            .. CoreMembers.Tables.Select(table => (table.Key, table.Value)),
            (Classes.Object, OutputFunctions.ObjectMembers),
            (Classes.Of(ErrorKind.BaseException), OutputFunctions.ObjectMembers),
            (Classes.Type, Library.TypeMembers.Table),
            (MappingProxy.Type, MappingProxy.Table),
            (UnionType.Type, UnionType.Table),
            (Classes.Str, StringMembers.Table),
            (Classes.Int, IntegerMembers.Table),
            (Classes.Bool, BooleanMembers.Table),
            (Classes.Float, FloatMembers.Table),
            (Classes.Complex, ComplexMembers.Table),
            (Classes.List, ListMembers.Table),
            (Classes.Tuple, TupleMembers.Table),
            (Classes.Bytes, BytesMembers.Table),
            (Classes.ByteArray, BytesMembers.ArrayTable),
            (Classes.Dict, DictMembers.Table),
            (Classes.Record, []),
            (Classes.Set, SetMembers.Table),
            (Classes.FrozenSet, SetMembers.FrozenTable),
            (Classes.Range, RangeMembers.Table),
            (LongRange.Type, LongRange.Table),
            (Classes.Slice, RangeMembers.SliceTable),
            (DictViewObject.Keys, DictViewMembers.Sets),
            (DictViewObject.Pairs, DictViewMembers.Sets),
            (DictViewObject.Values, DictViewMembers.Values),
            (EnumerateIterator.Type, EnumerateIterator.Table),
            (ZipIterator.Type, ZipIterator.Table),
            (MapIterator.Type, MapIterator.Table),
            (FilterIterator.Type, FilterIterator.Table),
            (LazyTypes.Reversed, LazyTypes.ReversedTable),
            (GenericAlias.Type, GenericAlias.Table),
            (GenericAlias.Starred, []),
            (Classes.None, new() { { "__bool__", "self, /", static (ref call) => false } }),
            (MemoryView.Type, MemoryView.Table),
            (RunningTotal.Type, RunningTotal.Members),
            (FirstItemsIterator.Type, []),
            .. IteratorObject.Types.Select(type => (type, new MemberTable())),
            .. Iterators().Select(type => (type, GeneratorMembers.NativeIteratorTable)),
            .. Generic().Select(type => (type, GenericAlias.Subscriptable)),
            .. new[] { Classes.Int, Classes.Float, Classes.Str, Classes.Bytes }.Select(type => (type, Payloads.Table)),
            .. Unhashable.Select(type => (type, new MemberTable { { "__hash__", Value.None } })),
        ];

    private static ClassObject[] Generic() =>
        [
            Classes.Type,
            EnumerateIterator.Type,
            MappingProxy.Type,
            PatternObject.Type,
            MatchObject.Type,
            Classes.Generator,
            Classes.Coroutine,
            Classes.AsyncGenerator,
        ];

    private static ClassObject[] Iterators() =>
        [
            EnumerateIterator.Type,
            ZipIterator.Type,
            MapIterator.Type,
            FilterIterator.Type,
            LazyTypes.Reversed,
            DequeIterator.Type,
            RegexTask.Type,
            ChainIterator.Type,
            FlatteningIterator.Type,
            SliceIterator.Type,
            PairwiseIterator.Type,
            CountIterator.Type,
            RepeatIterator.Type,
            .. ChoiceIterator.Types,
        ];

    [Bounded("It builds a static table.")]
    private static void Add(
        Dictionary<ClassObject, Dictionary<string, Value>> members,
        ClassObject type,
        MemberTable table
    )
    {
        Dictionary<string, Value> own = members.GetOrAdd(type, _ => []);
        own.EnsureCapacity(own.Count + table.Members.Count);
        foreach ((string name, Value member) in Own(type.Name, table))
            own[name] = member;
    }

    /// <summary>Sets the owner of each function, for messages and snapshots.</summary>
    [Bounded("It builds a static table.")]
    private static IReadOnlyDictionary<string, Value> Own(string owner, MemberTable table)
    {
        foreach ((_, Value member) in table)
        {
            Value function = member.Ref is MethodWrapper wrapper ? wrapper.Function : member;
            if (function.Ref is NativeFunction { Owner.Length: 0 } native)
                native.Owner = owner;
        }
        return table.Members;
    }

    [Bounded("It builds a static table.")]
    private static Dictionary<string, Value> MakeBuiltIns()
    {
        var names = new Dictionary<string, Value>
        {
            ["None"] = Value.None,
            ["True"] = true,
            ["False"] = false,
            ["Ellipsis"] = SingletonObject.Ellipsis,
            ["NotImplemented"] = SingletonObject.NotImplemented,
            ["__debug__"] = true,
            ["EnvironmentError"] = Classes.Of(ErrorKind.OSError),
            ["IOError"] = Classes.Of(ErrorKind.OSError),
            ["enumerate"] = EnumerateIterator.Type,
            ["filter"] = FilterIterator.Type,
            ["reversed"] = LazyTypes.Reversed,
            ["map"] = MapIterator.Type,
            ["memoryview"] = MemoryView.Type,
            ["zip"] = ZipIterator.Type,
        };
        foreach ((string name, ClassObject type) in Classes.ByName)
            if (type.Module == "builtins" && !Unnamed.Contains(type))
                names[name] = type;
        MemberTable[] tables =
        [
            CoreFunctions.Table,
            Intrinsics.Functions,
            OutputFunctions.Table,
            IterationFunctions.Table,
            NumberFunctions.Table,
            Library.Modules.Files.FilesModule.BuiltIns,
            ForbiddenFunctions.Table,
            PatternFunctions.Table,
            ImportMembers.Functions,
            CodeFunctions.Table,
            Namespaces.Functions,
        ];
        foreach (MemberTable table in tables)
        foreach ((string name, Value function) in table)
            names[name] = function;
        return names;
    }
}
