using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>A function of another program: to be called, or given to <c>send</c>.</summary>
internal sealed class ProgramFunction(string program, string name) : LibraryObject(Type), ICompound
{
    private string? _program = program;
    private string? _name = name;

    public static ClassObject Type { get; } =
        new("ProgramFunction", "iridium", Classes.Object, static () => new ProgramFunction("", ""));

    public static MemberTable Table { get; } = new() { { "__call__", "self, /, *arguments, **named", Call } };

    public string Program => _program!;

    public string Name => _name!;

    public override void VisitFields(IFieldVisitor fields)
    {
        fields.Visit(ref _program);
        fields.Visit(ref _name);
    }

    public void AddParts(Parts parts) => parts.Add("<function ").Add(Name).Add(" of program ").Add(Program).Add(">");

    private static Value Call(ref NativeCall call)
    {
        var function = call.Object<ProgramFunction>(0);
        return ProgramsModule.Ask(ref call, "call", function.Program, function.Name, new TupleObject(call[1], call[2]));
    }
}
