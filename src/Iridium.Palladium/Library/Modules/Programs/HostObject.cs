using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Execution;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>
/// A host object: a read-only copy of its fields, and methods that are host calls. A program cannot create one.
/// </summary>
/// <param name="kind">The name under which the host registered the class.</param>
/// <param name="methods">The method names, each between spaces.</param>
internal sealed class HostObject(string kind, string methods, DictObject? members) : LibraryObject(Type), ICompound
{
    private string? _kind = kind;
    private string? _methods = methods;
    private DictObject? _fields = members;

    public static ClassObject Type { get; } =
        new("HostObject", "iridium", Classes.Object, static () => new HostObject("", "", null));

    public static MemberTable Table { get; } =
        new()
        {
            { "__getattr__", "self, name, /", Attribute },
            {
                "__getitem__",
                "self, name, /",
                (ref call) =>
                    call.Object<HostObject>(0).Fields.Get(call.Name(1)) is { IsBound: true } item
                        ? item
                        : call.Raise(ErrorKind.KeyError, call.String(1))
            },
        };

    public string Kind => _kind!;

    public DictObject Fields => _fields!;

    public HostObject With(DictObject fields) => new(Kind, _methods!, fields);

    /// <summary>
    /// The .NET object that was copied; null after a snapshot is restored or the object is sent in a call.
    /// </summary>
    public object? Original { get; init; }

    /// <summary>
    /// Splits a method's reply into its result, which is returned, and the object's new fields, which are stored.
    /// </summary>
    public static HostReply Settle(HostRequest request, HostReply reply)
    {
        if (
            HostMethod.TargetOf(request) is not { } target
            || reply is not FunctionReply.Result { Value.Ref: TupleObject both }
        )
            return reply;
        target._fields = ((HostObject)both[1].Ref!).Fields;
        return new FunctionReply.Result(both[0]);
    }

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _kind);
        fields.Visit(ref _methods);
        fields.Visit(ref _fields);
    }

    public void AddParts(Parts parts) => parts.Add("<").Add(Kind).Add(" of the host>");

    private static Value Attribute(ref NativeCall call)
    {
        HostObject self = call.Object<HostObject>(0);
        string name = call.Name(1);
        if (self.Fields.Get(name) is { IsBound: true } field)
            return field;
        if (!self.HasMethod(name))
            return call.Raise(ErrorKind.AttributeError, $"'{self.Kind}' object has no attribute '{name}'");
        var method = new HostMethod(self, name);
        call.Meter.Take(method.Bytes);
        return method;
    }

    [Bounded("The host decides the methods, and a longer name is not copied.")]
    private bool HasMethod(string name) =>
        name.Length < _methods!.Length && _methods.Contains($" {name} ", StringComparison.Ordinal);
}

/// <summary>A method of a <see cref="HostObject"/>.</summary>
internal sealed class HostMethod(HostObject? target, string name) : LibraryObject(Type)
{
    private HostObject? _target = target;
    private string? _name = name;

    public static ClassObject Type { get; } =
        new("HostMethod", "iridium", Classes.Object, static () => new HostMethod(null, ""));

    public static MemberTable Table { get; } = new() { { "__call__", "self, /, *arguments, **named", Call } };

    /// <summary>Returns the object whose method a request calls; null for a host function.</summary>
    public static HostObject? TargetOf(HostRequest request) =>
        request.Call is { Count: 3 } call ? call[2].Ref as HostObject : null;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _target);
        fields.Visit(ref _name);
    }

    private static Value Call(ref NativeCall call)
    {
        var method = call.Object<HostMethod>(0);
        return call.RequestFromHost(
            new TupleObject([method._name!, new TupleObject(call[1], call[2]), method._target!])
        );
    }
}
