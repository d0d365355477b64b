using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Records;

/// <summary>
/// The shortcut of a dataclass's <c>__init__</c>, for a class whose parameters are exactly its stored fields.
/// </summary>
internal sealed class RecordInitializer() : CallShortcut(Type)
{
    private TupleObject? _names;
    private DictObject? _fields;
    private int _positional;
    private bool _isFrozen;

    // For each field; unbound if it has none.
    private Value[]? _defaults = [];
    private Value[]? _factories = [];

    /// <summary>The function that calls <c>__post_init__</c>, or None.</summary>
    private Value _finish;

    public static ClassObject Type { get; } =
        new("initializer", "_records", Classes.Object, static () => new RecordInitializer());

    public static MemberTable Table { get; } =
        new() { { "__new__", "cls, names, positional, defaults, factories, frozen, finish, fields, /", New } };

    public override long Bytes => 160 + 32L * _defaults!.Length;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _names);
        fields.Visit(ref _fields);
        fields.Visit(ref _positional);
        fields.Visit(ref _isFrozen);
        fields.Visit(ref _defaults);
        fields.Visit(ref _factories);
        fields.Visit(ref _finish);
    }

    public override Value TryCall(ValueMachine machine, ReadOnlySpan<Value> arguments, ReadOnlySpan<Value> keywords)
    {
        if (arguments.Length <= keywords.Length || arguments[0].Ref is not InstanceObject instance)
            return default;
        if (FieldSlots.Of(machine.Meter, instance, _names!) is not { } slots || !slots.CanSet(_isFrozen))
            return default;
        FieldValues buffer = default;
        Span<Value> values = buffer[.._names!.Count];
        if (
            new ParameterList(_names.Items, _positional).Bind(machine.Heap, arguments[1..], keywords, values)
            != ParameterList.Fits
        )
            return default;
        for (int index = 0; index < values.Length; index++)
        {
            if (!values[index].IsBound)
                values[index] = _defaults![index];
            if (_factories![index].IsBound && values[index].Ref == _defaults![index].Ref)
                values[index] = EmptyValues.Create(machine.Heap, _factories[index]);
            if (!values[index].IsBound)
                return default;
        }
        slots.Set(machine, instance, values);
        return _finish.IsNone ? Value.None : machine.Call(_finish, instance);
    }

    /// <summary>
    /// <c>replace_fields(instance, changes)</c>: <c>dataclasses.replace</c> for a class whose constructor is the
    /// generated one.
    /// </summary>
    /// <returns>The new instance, or None if the class or the changes need the general path.</returns>
    public static Value Replace(ref NativeCall call)
    {
        var changes = call.Object<DictObject>(1);
        if (
            call[0].Ref is not InstanceObject instance
            || Of(call.Machine, instance.Class) is not { _names: { } names } initializer
        )
            return Value.None;
        bool fitsFields = initializer._positional >= names.Count && changes.End <= names.Count;
        if (!fitsFields || FieldSlots.Of(call.Meter, instance, names) is not { } slots)
            return Value.None;
        FieldValues buffer = default;
        Span<Value> values = buffer[..names.Count];
        if (!RecordsModule.TryChange(names.Items, changes, values))
            return Value.None;
        for (int index = 0; index < values.Length; index++)
        {
            if (!values[index].IsBound)
                values[index] = slots.Get(instance, index);
            if (!values[index].IsBound)
                return Value.None;
        }
        return call.Call(instance.Class, values);
    }

    /// <summary>
    /// Returns the initializer of a class if nothing else sees the constructor's arguments; otherwise null.
    /// </summary>
    private static RecordInitializer? Of(ValueMachine machine, ClassObject type) =>
        type.Class.IsBuiltIn
        && machine.Members.FindMember(type, "__init__").Ref is FunctionObject function
        && CallShortcuts.ShortcutOf(machine, function) is RecordInitializer initializer
        && !machine.Members.FindOverride(type, "__new__").IsBound
        && machine.Members.FindMember(type, "__dataclass_fields__").Ref == initializer._fields
            ? initializer
            : null;

    private static Value New(ref NativeCall call)
    {
        var names = call.Object<TupleObject>(1);
        if (names.Count > FieldSlots.MaxFields)
            return Value.None;
        var initializer = new RecordInitializer
        {
            _names = names,
            _positional = (int)Math.Clamp(call.Integer(2), 0, names.Count),
            _defaults = call.Meter.NewArray<Value>(names.Count),
            _factories = call.Meter.NewArray<Value>(names.Count),
            _isFrozen = call[5].Bits != 0,
            _finish = call[6],
            _fields = call.Object<DictObject>(7),
        };
        for (int index = 0; index < names.Count; index++)
        {
            if (names[index].String is not { } name)
                return Value.None;
            call.Work(1 + name.Length / 16);
            initializer._defaults[index] = call.Object<DictObject>(3).Get(name);
            initializer._factories[index] = call.Object<DictObject>(4).Get(name);
        }
        return initializer;
    }
}
