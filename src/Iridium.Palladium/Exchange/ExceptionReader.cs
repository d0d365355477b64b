using System.Collections.Frozen;
using System.Runtime.InteropServices;
using System.Text.Json;
using Iridium.Palladium.Code;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// Creates another program's exception in this one, from the output of <see cref="ExceptionWriter"/>. No code of the
/// program runs for it, so a constructor can have any parameters. The data is not trusted.
/// </summary>
/// <param name="values">The receiving program, which pays.</param>
/// <param name="findClass">Finds the classes of the objects in attributes, as for any result.</param>
/// <param name="origin">The name of the program that has raised the exception.</param>
internal sealed class ExceptionReader(ValueMachine values, Func<string, ClassObject?> findClass, string origin)
{
    /// <summary>Bounds the work of splitting and looking up a class name from untrusted data.</summary>
    private const int MaxNameLength = 1000;

    /// <summary>
    /// A small attribute can expand to the most that one conversion allows, and the host converts them without fuel. So
    /// these limit their number, the attempts that fail, and their total size as data and as JSON.
    /// </summary>
    private const int MaxAttributes = 100,
        MaxRejectedAttributes = 8,
        MaxAttributeBytes = 8 << 20;

    /// <summary>A group's members are in a tuple within a tuple.</summary>
    private const int MaxDepth = 2;

    private static readonly int PartCount = Enum.GetValues<ExceptionPart>().Length;

    private static readonly Lazy<FrozenDictionary<string, ClassObject>> NativeClasses = new(() =>
        StandardLibrary
            .Instance.Modules.Values.SelectMany(members => members.Values)
            .Select(member => member.Ref)
            .OfType<ClassObject>()
            .Concat(Classes.ByName.Values)
            .Where(IsException)
            .DistinctBy(ExceptionWriter.NameOf)
            .ToFrozenDictionary(ExceptionWriter.NameOf)
    );

    private readonly Dictionary<string, ClassObject?> _classes = [];
    private ExceptionObject[] _exceptions = [];

    private Meter Meter => values.Meter;

    private Heap Heap => values.Heap;

    /// <summary>Returns the public attributes of a serialized exception that have a JSON form.</summary>
    public static Dictionary<string, JsonElement> AttributesOf(byte[] bytes)
    {
        Dictionary<string, JsonElement> attributes = [];
        TupleObject? entry = TryConvert(() => EntriesOf(DataReader.ToHostValue(bytes))[0]);
        if (entry is null)
            return attributes;
        var writer = new ValueWriter(Naming.Default);
        long bytesLeft = MaxAttributeBytes;
        int rejected = 0;
        var candidates = MembersOf(entry, ExceptionPart.Details)
            .Concat(MembersOf(entry, ExceptionPart.Attributes))
            .Where(member => PublicForm.IsPublic(member.Name) && member.Value.Ref is BytesObject);
        foreach ((string name, Value written) in candidates.Take(MaxAttributes))
        {
            var data = (BytesObject)written.Ref!;
            JsonElement? json = TryConvert<JsonElement?>(() =>
                writer.Write<JsonElement>(DataReader.ToHostValue(data.Bytes.ToArray(), isPublic: true))
            );
            rejected += json is null ? 1 : 0;
            bytesLeft -= data.Count + (json is null ? 0 : JsonMarshal.GetRawUtf8Value(json.Value).Length);
            if (bytesLeft < 0 || rejected == MaxRejectedAttributes)
                break;
            if (json is not null)
                attributes[name] = json.Value;
        }
        return attributes;

        static T? TryConvert<T>(Func<T> convert)
        {
            try
            {
                return convert();
            }
            catch (Exception invalid) when (invalid is InvalidDataException or InvalidCastException)
            {
                return default;
            }
        }
    }

    /// <exception cref="InvalidDataException">The data is corrupt.</exception>
    public ExceptionObject Read(byte[] bytes)
    {
        TupleObject[] entries = EntriesOf(DataReader.ToValue(Heap, bytes));
        Meter.Take(ExceptionObject.Bytes * entries.Length);
        _exceptions = Array.ConvertAll(entries, entry => new ExceptionObject(NearestClassOf(entry)));
        foreach ((ExceptionObject exception, TupleObject entry) in _exceptions.Zip(entries))
            Fill(exception, entry);
        return _exceptions[0];
    }

    private static bool IsException(ClassObject type) => type.IsSubclassOf(Classes.Of(ErrorKind.BaseException));

    private static bool IsOfLibrary(string module) => module == "builtins" || LibrarySources.Has(module.Split('.')[0]);

    private static InvalidDataException Corrupt() => new("The exception of another program is corrupt.");

    private static TupleObject[] EntriesOf(Value data)
    {
        if (data.Ref is not TupleObject { Count: > 0 } all)
            throw Corrupt();
        return Array.ConvertAll(all.Items.ToArray(), item =>
            item.Ref is TupleObject entry && entry.Count >= PartCount ? entry : throw Corrupt()
        );
    }

    private static Value[] ItemsOf(TupleObject entry, ExceptionPart part) =>
        entry[(int)part].Ref is TupleObject items ? items.Items.ToArray() : [];

    private static IEnumerable<(string Name, Value Value)> MembersOf(TupleObject entry, ExceptionPart part) =>
        from pair in ItemsOf(entry, part).Chunk(2)
        where pair is [{ String: not ['<', ..] and not null }, _]
        select (pair[0].String!, pair[1]);

    private void Fill(ExceptionObject exception, TupleObject entry)
    {
        exception.Arguments = new TupleObject(Array.ConvertAll(ItemsOf(entry, ExceptionPart.Arguments), Read));
        exception.Cause = ExceptionAt(entry[(int)ExceptionPart.Cause]);
        exception.Context = ExceptionAt(entry[(int)ExceptionPart.Context]);
        exception.SuppressContext = entry[(int)ExceptionPart.SuppressesContext].Bits != 0;
        foreach ((string name, Value value) in MembersOf(entry, ExceptionPart.Attributes))
            (exception.Attributes ??= new DictObject(Heap)).Set(Heap, name, Read(value));
        DictObject details = exception.Details = new DictObject(Heap);
        foreach ((string name, Value value) in MembersOf(entry, ExceptionPart.Details))
            details.Set(Heap, name, Read(value));

        Value[] classes = ItemsOf(entry, ExceptionPart.Classes);
        bool isSameClass =
            classes is [{ String: { } first }, ..] && _classes.GetValueOrDefault(first) == exception.Class;
        // The next caller in the chain may have the class that this one lacks.
        if (!isSameClass && Array.TrueForAll(classes, name => name.String is not null))
            details.Set(Heap, ExceptionWriter.RemoteClasses, new TupleObject(classes));
        bool computesText = isSameClass && entry[(int)ExceptionPart.HasOwnArguments].Bits != 0;
        if (!computesText && entry[(int)ExceptionPart.Text].String is { } text)
            details.Set(Heap, TasksModule.RemoteText, text);
        if (entry[(int)ExceptionPart.Traceback].String is { Length: > 0 } frames)
        {
            string traceback = $"raised in the program '{origin}':\n{frames}";
            Meter.Take(2L * traceback.Length);
            details.Set(Heap, TasksModule.RemoteTraceback, traceback);
        }
    }

    private ExceptionObject? ExceptionAt(Value index) =>
        index.IsInteger && (ulong)index.Bits < (ulong)_exceptions.Length ? _exceptions[index.Bits] : null;

    private Value Read(Value written) => Read(written, MaxDepth);

    private Value Read(Value written, int depth)
    {
        switch (written.Ref)
        {
            case BytesObject data:
                Value value = DataReader.ToValue(Heap, data.Bytes.ToArray(), findClass, values.Program);
                return value.IsBound ? value : Value.None;
            case TupleObject tuple when depth > 0:
                return new TupleObject(Array.ConvertAll(tuple.Items.ToArray(), item => Read(item, depth - 1)));
            case ListObject list when depth > 0:
                var copy = new ListObject(Meter, list.Count);
                foreach (Value item in list.Items)
                    copy.Add(Heap, Read(item, depth - 1));
                return copy;
            default:
                return ExceptionAt(written) ?? throw Corrupt();
        }
    }

    /// <summary>A request to exit concerns only the program that has made it, so it arrives as a HostError.</summary>
    private ClassObject NearestClassOf(TupleObject entry)
    {
        string[] names = [.. ItemsOf(entry, ExceptionPart.Classes).Select(name => name.String).OfType<string>()];
        bool endsProgram = Array.Exists(names, name =>
            name is "builtins:SystemExit" or "builtins:KeyboardInterrupt" or "builtins:GeneratorExit"
        );
        if (endsProgram)
            return ProgramsModule.HostError;
        foreach (string name in names)
        {
            if (_classes.GetOrAdd(name, Find) is { } type && IsCompatible(type, names))
                return type;
        }
        return ProgramsModule.HostError;
    }

    /// <summary>A class of the same name with other built-in bases is another class.</summary>
    private bool IsCompatible(ClassObject type, string[] names)
    {
        Meter.Work(type.Mro.Length + names.Length);
        return Array.TrueForAll(type.Mro, one =>
            !one.IsBuiltIn || one == Classes.Object || names.Contains(ExceptionWriter.NameOf(one))
        );
    }

    /// <summary>
    /// Prefers the class of the same module. Two deployments have different main modules, so any class of the program's
    /// own code that has the name is the next choice.
    /// </summary>
    private ClassObject? Find(string fullName)
    {
        if (NativeClasses.Value.TryGetValue(fullName, out ClassObject? native))
            return native;
        if (fullName.Length > MaxNameLength || fullName.Split(':') is not [var module, var name])
            return null;
        ClassObject[] namesakes =
        [
            .. values
                .Modules.All.Prepend(values.Modules.Main)
                .OfType<ModuleObject>()
                .Select(owner => FindIn(owner, name))
                .OfType<ClassObject>()
                .Where(type => type.QualifiedName == name && IsException(type)),
        ];
        return Array.Find(namesakes, type => type.Module == module)
            ?? (IsOfLibrary(module) ? null : Array.Find(namesakes, type => !IsOfLibrary(type.Module)));
    }

    private ClassObject? FindIn(ModuleObject module, string qualifiedName)
    {
        Meter.Work(4 + qualifiedName.Length / 16);
        string[] path = qualifiedName.Split('.');
        int slot = values.Program.SlotOf(module.Number, path[0]);
        var type = slot < 0 ? null : values.Globals[slot].Ref as ClassObject;
        foreach (string part in path.AsSpan(1))
            type = type?.Attributes?.Get(part).Ref as ClassObject;
        return type;
    }
}
