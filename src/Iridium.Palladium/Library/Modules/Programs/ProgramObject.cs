using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>
/// The address of a program that was started, wherever it runs: <c>counter.add(5)</c> calls its function.
/// </summary>
internal sealed class ProgramObject(string name) : LibraryObject(Type), ICompound
{
    private string? _name = name;

    public static ClassObject Type { get; } =
        new("Program", "iridium", Classes.Object, static () => new ProgramObject(""));

    public static MemberTable Table { get; } =
        new()
        {
            {
                "__getattr__",
                "self, name, /",
                (ref call) =>
                    call.String(1).StartsWith('_')
                        ? call.Raise(ErrorKind.AttributeError, $"a program's own '{call.String(1)}' cannot be called")
                        : new ProgramFunction(call.Object<ProgramObject>(0).Name, call.String(1))
            },
        };

    public string Name => _name!;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _name);

    public void AddParts(Parts parts) => parts.Add("<program ").Add(Name).Add(">");

    public override long? Hash(Heap heap, int seed) => PlainData.TryHash(heap, Name, seed, out long hash) ? hash : null;

    public override bool? IsEqual(Heap heap, Value other)
    {
        heap.Meter.Scan<char>(Name.Length);
        return other.Ref is ProgramObject program && program.Name == Name;
    }
}
