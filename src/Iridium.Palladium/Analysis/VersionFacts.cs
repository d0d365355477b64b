using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Iridium.Palladium.Code;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Isa;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Analysis;

/// <summary>How a version's code uses a module variable.</summary>
[Flags]
internal enum SlotUse
{
    None = 0,

    /// <summary>Top-level code binds it, in any way.</summary>
    Bound = 1,

    /// <summary>A <c>def</c> or <c>class</c> statement binds it.</summary>
    Defined = 2,
    Imported = 4,

    /// <summary>A function assigns or deletes it.</summary>
    Rebound = 8,
    Final = 16,

    /// <summary>Code other than a migration mentions it.</summary>
    Used = 32,

    /// <summary>A function assigns its items or calls a method that changes a collection.</summary>
    Mutated = 64,

    /// <summary>Top-level code reads it, or imports it into another module.</summary>
    PassedOn = 128,

    /// <summary><c>setting()</c> gives it its value.</summary>
    Setting = 256,

    /// <summary>Top-level code reads a setting, or another such variable, on its way to binding it.</summary>
    FromSetting = 512,
}

/// <summary>
/// What an image's code says about its variables and migrations, without running it. It is immutable and cached.
/// </summary>
internal sealed class VersionFacts
{
    private static readonly ConditionalWeakTable<ProgramCode, VersionFacts> Known = [];

    private static readonly ConditionalWeakTable<ProgramCode, int[]> MigrationSlots = [];

    private static readonly HashSet<string> Mutators =
    [
        "append",
        "extend",
        "insert",
        "add",
        "update",
        "setdefault",
        "pop",
        "popitem",
        "remove",
        "discard",
        "clear",
    ];

    private readonly ProgramCode _program;
    private readonly SlotUse[] _uses;
    private readonly Dictionary<int, (string Module, string? Name)> _imports = [];
    private readonly Dictionary<(int Module, string Function), List<int>> _assignedBy = [];
    private readonly List<int> _bindingOrder = [];
    private readonly List<(int Module, string Name)> _migrations = [];
    private readonly HashSet<int> _read = [];
    private readonly ModuleNames?[] _sources;

    private VersionFacts(ProgramCode program)
    {
        _program = program;
        _uses = new SlotUse[program.Globals.Length];
        _sources = Array.ConvertAll(program.Modules, module =>
            module is { IsLibrary: false, Source: not null } ? new ModuleNames(module) : null
        );
        for (int module = 0; module < program.Own.Modules; module++)
            ReadModule(module);
        foreach (FunctionBody function in program.Functions)
            if ((function.Code.Kind & FunctionKind.Module) == 0)
                ReadFunction(function);
    }

    /// <summary>The slots that top-level code binds, in the order in which it first does.</summary>
    public IReadOnlyList<int> BindingOrder => _bindingOrder;

    /// <summary>
    /// The migrations in source order. Those of an imported module come before those of its importer.
    /// </summary>
    public IReadOnlyList<(int Module, string Name)> Migrations => _migrations;

    public bool HasSettings { get; private set; }

    /// <summary>The attribute names that some function of the program assigns.</summary>
    public HashSet<string> AssignedAttributes { get; } = [];

    /// <summary>Where the program's functions set timers, by the function that each timer calls.</summary>
    public ILookup<string, TimerSite> TimerSites => field ??= TimerSite.FindAll(_program).ToLookup(site => site.Target);

    public static VersionFacts Of(ProgramCode program) =>
        Known.GetValue(program.Base, static program => new VersionFacts(program));

    /// <summary>
    /// Whether a slot holds a migration. Every call asks, so a program that does not mention the decorator is not
    /// analyzed.
    /// </summary>
    public static bool IsMigration(ProgramCode program, int slot) =>
        slot >= 0
        && MigrationSlots
            .GetValue(program, static program =>
                program.Constants.Any(constant => constant.String == "migration")
                    ? [.. Of(program).Migrations.Select(one => program.SlotOf(one.Module, one.Name))]
                    : []
            )
            .Contains(slot);

    /// <summary>Whether a slot has any of the given uses. A slot that the image lacks has none.</summary>
    public bool Has(int slot, SlotUse uses) => (uint)slot < (uint)_uses.Length && (_uses[slot] & uses) != 0;

    /// <summary>Whether the version has the variable. One that only migrations mention is theirs alone.</summary>
    public bool Binds(int slot) =>
        slot < _program.Own.Globals
        && (Has(slot, SlotUse.Bound) || Has(slot, SlotUse.Rebound) && Has(slot, SlotUse.Used));

    /// <summary>Returns the variable that <c>from module import name</c> copies into a slot, or -1.</summary>
    public int SourceOfImport(int slot) =>
        _imports.GetValueOrDefault(slot) is ({ } module, { } name) ? SlotOf(module, name) : -1;

    /// <summary>Returns the qualified name of the module or variable that a slot imports, or null.</summary>
    public string? PathOfImport(int slot) =>
        _imports.GetValueOrDefault(slot) is ({ } module, var name) ? $"{module}.{name}".TrimEnd('.') : null;

    public IReadOnlyList<int> AssignedBy(int module, string migration) =>
        _assignedBy.GetValueOrDefault((module, migration)) ?? [];

    /// <summary>Returns the statement that defines a function, if the source is available.</summary>
    /// <remarks>The accessors of a property share a name, and are told apart by their parameters.</remarks>
    public Statement.Function? FindDefinition(FunctionCode code)
    {
        if (code.Retained is not null || code.Module >= _program.Own.Modules)
            return null;
        ImmutableArray<Statement> body = BodyOf(code.Module);
        Statement? found = null;
        foreach (string name in code.QualifiedName.Split('.').Where(part => part != "<locals>"))
        {
            Statement[] named = [.. Statement.AllIn(body).Where(statement => NameOf(statement) == name)];
            found = named.LastOrDefault(statement =>
                (statement as Statement.Function)?.Signature.Parameters.Length == code.Parameters.Length
            ) ?? named.LastOrDefault();
            body = found switch
            {
                Statement.Class type => type.Body,
                Statement.Function function => function.Body,
                _ => [],
            };
        }
        return found as Statement.Function;
    }

    /// <summary>
    /// Returns the lines of the top-level assignment at a line, or of the <c>if</c> statement whose condition is there.
    /// For anything else, none.
    /// </summary>
    public (int First, int Last) LinesGovernedBy(int module, int line)
    {
        if (_sources.ElementAtOrDefault(module) is not { } source)
            return (0, -1);
        Statement? found = Statement
            .AllIn(source.Body)
            .LastOrDefault(statement => LinesOf(statement) is var (first, last) && first <= line && line <= last);
        return found is Statement.Assignment or Statement.Annotation or Statement.Augmentation or Statement.If
            ? LinesOf(found)
            : (0, -1);

        (int, int) LinesOf(Statement statement) =>
            (
                source.Source.LineOf(statement.Span.Start),
                source.Source.LineOf(
                    Math.Max(statement.Span.Start, Statement.AllIn([statement]).Max(inner => inner.Span.End) - 1)
                )
            );
    }

    /// <summary>Recognizes <c>@migration</c> and <c>@iridium.migration</c>, under any name.</summary>
    public static bool IsMigration(ModuleNames module, Statement.Function function) =>
        function.Decorators.Any(decorator =>
            decorator switch
            {
                Expression.Name name => module.Symbols.GetValueOrDefault(name.Id)
                    is Symbol.Imported { Path: "iridium.migration" }
                    || name.Id == "migration" && module.Symbols.GetValueOrDefault(name.Id) is not Symbol.Defined,
                Expression.Attribute { Value: Expression.Name owner, Id: "migration" } =>
                    module.Symbols.GetValueOrDefault(owner.Id) is not Symbol.Defined,
                _ => false,
            }
        );

    private static string? NameOf(Statement statement) =>
        (statement as Statement.Function)?.Name ?? (statement as Statement.Class)?.Name;

    private static bool IsFinal(Expression hint) =>
        hint switch
        {
            { LastName: "Final" } => true,
            Expression.Subscript subscript => IsFinal(subscript.Value),
            Expression.Constant { Value: string text } => text.Split('[')[0].Split('.')[^1] == "Final",
            _ => false,
        };

    private int SlotOf(string module, string name) =>
        _program.SlotOf(_program.ModulesByName.GetValueOrDefault(module, -1), name);

    private string TextOf(EncodedInstruction instruction) => _program.Constants[instruction.D].String ?? "";

    private ImmutableArray<Statement> BodyOf(int module) =>
        _sources[module]?.Body ?? LibrarySources.Find(_program.Modules[module].Name)?.Tree.Body ?? [];

    private void Note(int slot, SlotUse use)
    {
        if (slot < 0)
            return;
        if ((use & SlotUse.Bound) != 0 && !Has(slot, SlotUse.Bound))
            _bindingOrder.Add(slot);
        _uses[slot] |= use;
    }

    private void ReadModule(int module)
    {
        FunctionBody main = _program.Functions[_program.Modules[module].Main];
        if (main.Code.Module != module || !_read.Add(module))
            return;
        RuntimeHelpers.EnsureSufficientExecutionStack();
        string imported = "";
        bool isInSetting = false;
        bool hasReadSetting = false;
        EncodedInstruction previous = default;
        foreach (EncodedInstruction instruction in EncodedInstruction.AllOf(main))
        {
            if (instruction.KindOfD == OperandKind.Global)
                Note(
                    instruction.D,
                    instruction.Opcode == Opcode.Setglobal
                        ? SlotUse.Bound | SlotUse.Used
                        : SlotUse.Used | SlotUse.PassedOn
                );
            if (instruction.Opcode == Opcode.Setglobal)
            {
                Note(instruction.D, hasReadSetting ? SlotUse.FromSetting : SlotUse.None);
                hasReadSetting = false;
            }
            else if (instruction.KindOfD == OperandKind.Global)
                hasReadSetting |= Has(instruction.D, SlotUse.Setting | SlotUse.FromSetting);
            if (instruction.Opcode == Opcode.Import)
                imported = TextOf(instruction);
            if (instruction.Opcode == Opcode.Import && _program.ModulesByName.TryGetValue(imported, out int other))
                ReadModule(other);
            else if (instruction.Opcode == Opcode.Prelude && TextOf(instruction) == "import_all")
                ReadStarImport(module, imported);
            else if (instruction.Opcode == Opcode.Prelude && TextOf(instruction) == SettingReader.PreludeFunction)
                HasSettings = isInSetting = true;
            else if (instruction.Opcode == Opcode.Setglobal && isInSetting)
            {
                Note(instruction.D, SlotUse.Setting);
                isInSetting = false;
            }
            else if (instruction.Opcode == Opcode.Setglobal && previous.Opcode is Opcode.Import or Opcode.Importfrom)
                NoteImport(instruction.D, imported, previous.Opcode == Opcode.Importfrom ? TextOf(previous) : null);
            previous = instruction;
        }
        foreach (Statement statement in Statement.AllIn(BodyOf(module)))
        {
            if (NameOf(statement) is { } name)
                Note(_program.SlotOf(module, name), SlotUse.Defined);
            if (statement is Statement.Function function && _sources[module] is { } source)
            {
                if (IsMigration(source, function))
                    _migrations.Add((module, function.Name));
            }
            if (
                statement is Statement.Annotation { Target: Expression.Name target } annotation
                && IsFinal(annotation.Type)
            )
                Note(_program.SlotOf(module, target.Id), SlotUse.Final);
        }
    }

    private void NoteImport(int slot, string module, string? name)
    {
        Note(slot, SlotUse.Bound | SlotUse.Imported);
        _imports[slot] = (module, name);
        Note(SourceOfImport(slot), SlotUse.PassedOn);
    }

    private void ReadStarImport(int module, string imported)
    {
        foreach ((string name, int slot) in _program.Modules[module].Globals)
        {
            // The module's own assignment to such a name makes it a variable.
            bool isExported = !name.StartsWith('_') && Has(SlotOf(imported, name), SlotUse.Bound);
            if (isExported && _sources[module]?.Symbols.ContainsKey(name) != true)
                NoteImport(slot, imported, name);
        }
    }

    private void ReadFunction(FunctionBody function)
    {
        (int Module, string) owner = (function.Code.Module, function.Code.QualifiedName.Split('.')[0]);
        bool isMigration = _migrations.Contains(owner);
        // The global that each register was last loaded from. Branches are ignored, because an operand directly
        // precedes its use.
        int[] loaded = [.. Enumerable.Repeat(-1, 256)];
        foreach (EncodedInstruction instruction in EncodedInstruction.AllOf(function))
        {
            if (instruction.KindOfD == OperandKind.Global && !isMigration)
                Note(instruction.D, SlotUse.Used);
            switch (instruction.Opcode)
            {
                case Opcode.Setglobal or Opcode.Delglobal:
                    Note(instruction.D, SlotUse.Rebound);
                    if (isMigration)
                        _assignedBy.GetOrAdd(owner, _ => []).Add(instruction.D);
                    break;
                case Opcode.Setattr when !_program.Modules[owner.Module].IsLibrary:
                    AssignedAttributes.Add(TextOf(instruction));
                    if (_imports.GetValueOrDefault(loaded[instruction.A]) is ({ } module, var part))
                        Note(
                            SlotOf(part is null ? module : $"{module}.{part}", TextOf(instruction)),
                            SlotUse.Rebound | SlotUse.Used
                        );
                    else
                        Note(loaded[instruction.A], SlotUse.Mutated);
                    break;
                case Opcode.Setitem or Opcode.Delitem:
                    NoteMutation(loaded[instruction.A]);
                    break;
                case Opcode.Method when Mutators.Contains(TextOf(instruction)):
                    NoteMutation(loaded[instruction.B]);
                    break;
            }
            loaded[instruction.A] = instruction.Opcode switch
            {
                Opcode.Getglobal => instruction.D,
                Opcode.Getitem => loaded[instruction.B],
                _ => -1,
            };
        }
    }

    private void NoteMutation(int slot)
    {
        Note(slot, SlotUse.Mutated);
        Note(SourceOfImport(slot), SlotUse.Mutated);
    }
}
