using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>An item of <c>timers()</c>: a timer, and a description of it at that moment.</summary>
internal sealed class PendingTimer(TimerObject? timer, DictObject? description) : LibraryObject(Type), ICompound
{
    private TimerObject? _timer = timer;
    private DictObject? _fields = description;

    public static ClassObject Type { get; } =
        new("PendingTimer", "iridium", Classes.Object, static () => new PendingTimer(null, null));

    public static MemberTable Table { get; } =
        new()
        {
            { "cancel", "self, /", (ref call) => call.Object<PendingTimer>(0)._timer!.Cancel(ref call) },
            {
                "__getattr__",
                "self, name, /",
                (ref call) =>
                    call.Object<PendingTimer>(0).Fields.Get(call.Name(1)) is { IsBound: true } item
                        ? item
                        : call.Raise(
                            ErrorKind.AttributeError,
                            $"a timer has no '{call.Name(1)}'; it has program, function, due, name, cron and every"
                        )
            },
        };

    public DictObject Fields => _fields!;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _timer);
        fields.Visit(ref _fields);
    }

    public void AddParts(Parts parts) => parts.Add("<timer for ").Add(Fields.Get("function").String ?? "").Add("()>");
}
