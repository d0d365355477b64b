using System.Collections.Immutable;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Code;

/// <summary>
/// Tree shaking: includes all of a program's own modules, but only the reachable definitions of library modules. This
/// keeps images small and startup fast.
/// </summary>
/// <param name="find">Looks up a module by name, and returns null if it has no source.</param>
internal sealed class ReachableCode(Func<string, SourceModule?> find)
{
    /// <summary>
    /// A program's modules that are imported at a greater depth wait, so that a chain of imports cannot exhaust the
    /// stack.
    /// </summary>
    private const int MaxDepth = 50;

    /// <summary>
    /// The function of <see cref="Imports.ImportModule"/> that exactly the programs which can load code have.
    /// </summary>
    private const string ImportFunction = "import_module";

    private static readonly HashSet<string> Loaders = ["compile", "exec", "eval", "__import__", "__builtins__"];

    private static readonly IReadOnlySet<string> Nothing = new HashSet<string>();

    private readonly Dictionary<SourceModule, Reached> _reached = [];
    private readonly Queue<SourceModule> _waiting = new();
    private int _depth;

    /// <summary>The library modules, by the names that user modules import them as.</summary>
    private readonly HashSet<(SourceModule Importer, string Name, SourceModule Imported)> _named = [];

    private sealed class Reached
    {
        public HashSet<string> Names { get; } = [];

        public HashSet<TopLevelStatement> Statements { get; } = [];

        public bool IsFullyReachable { get; set; }

        public bool HasUnnamedStatements { get; set; }
    }

    /// <summary>Includes a whole module and everything that it imports.</summary>
    public void AddAll(SourceModule module)
    {
        Reached reached = Of(module);
        if (reached.IsFullyReachable)
            return;
        reached.IsFullyReachable = true;
        if (_depth >= MaxDepth && !module.IsLibrary)
            _waiting.Enqueue(module);
        else
            FollowAll(module);
        while (_depth == 0 && _waiting.TryDequeue(out SourceModule? next))
            FollowAll(next);
    }

    private void FollowAll(SourceModule module)
    {
        _depth++;
        foreach (TopLevelStatement statement in module.Names.TopLevel)
            Follow(module, statement, _ => true);
        _depth--;
    }

    /// <summary>
    /// Includes the members used through re-exported library modules, as in <c>from common import *</c>, <c>from compat
    /// import json</c> and <c>common.json</c>.
    /// </summary>
    public void AddReexportedModules()
    {
        if (_named.Count == 0)
            return;
        var named = _named.ToLookup(one => one.Name);
        foreach (SourceModule user in _reached.Keys.Where(one => !one.IsLibrary).ToArray())
        {
            var imports = user.Names.FromImports.Where(one => one.Level > 0 || !LibrarySources.Has(one.Module));
            IEnumerable<string> importedNames = imports.SelectMany(import => import.Names, (_, part) => part.Name);
            foreach (string name in user.Names.Members.Union(importedNames))
                AddOf(name, members: null);
            if (!imports.Any(import => import.Names.IsEmpty))
                continue;
            foreach (string name in user.Names.Reads.Select(read => read.Name).Distinct())
                AddOf(name, user.Names.MembersOf(name));

            void AddOf(string name, IReadOnlySet<string>? members)
            {
                var passed = named[name].Where(one => one.Importer != user).Select(one => one.Imported);
                user.Errors.Source.Spend(named[name].Count() / 16);
                foreach (SourceModule found in passed.Distinct())
                    Add(user, found, members);
            }
        }
    }

    /// <summary>
    /// Adds the modules whose names are written out in calls such as <c>import_module</c>. Computed names are imported
    /// from the program's files at run time.
    /// </summary>
    public void AddImportsByCall()
    {
        var done = new HashSet<SourceModule>();
        while (_reached.Keys.Where(one => !one.IsLibrary && done.Add(one)).ToArray() is { Length: > 0 } users)
        {
            foreach (
                string name in users.SelectMany(user => user.Names.ImportedByCall).Where(name => find(name) is not null)
            )
            {
                foreach (SourceModule found in PackagesAround(name).Append(name).Select(find).OfType<SourceModule>())
                    AddAll(found);
            }
        }
    }

    /// <summary>Whether the included code can compile more code, or import a computed name.</summary>
    public bool CanLoadCode() =>
        _reached.Any(pair =>
            pair.Key.IsLibrary ? LibraryCanLoadCode(pair.Key, pair.Value) : CanLoadCode(pair.Key.Names)
        );

    /// <inheritdoc cref="CanLoadCode()"/>
    public static bool CanLoadCode(ProgramCode program) =>
        program.SlotOf(program.ModulesByName.GetValueOrDefault(Imports.ImportModule, -1), ImportFunction) >= 0;

    /// <summary>Includes all of each module, because code that arrives later can use any part of it.</summary>
    /// <param name="modules">The modules of the image. The list grows as their imports are followed.</param>
    public void Complete(IReadOnlyList<SourceModule> modules)
    {
        for (int index = 0; index < modules.Count; index++)
            AddAll(modules[index]);
    }

    private static bool CanLoadCode(NameTable names) =>
        names.Reads.Exists(read => IsLoader(read, names))
        || names.WholeNames.Contains("builtins")
        || names.FromImports.Any(from => from.Module == "builtins" && from.Names.Any(one => Loaders.Contains(one.Name)))
        || names.MembersOf("builtins")!.Overlaps(Loaders);

    private static bool LibraryCanLoadCode(SourceModule module, Reached reached)
    {
        IEnumerable<TopLevelStatement> included = reached.IsFullyReachable ? module.Names.TopLevel : reached.Statements;
        return module.Name == Imports.ImportModule
            ? included.Any(statement => statement.Binds.Contains(ImportFunction))
            : included.Any(statement =>
                Loaders.Any(name => statement.Reads.Contains(name) && !module.Names.Binding.Contains(name))
            );
    }

    private static bool IsLoader(NameRead read, NameTable names) =>
        Loaders.Contains(read.Name)
        && read.Scope.Find(read.Name) is null
        && (read.Name != "compile" || !names.Binding.Contains(read.Name));

    /// <summary>Whether any part of a library module is included.</summary>
    public bool Has(string module) => _reached.Keys.Any(one => one.IsLibrary && one.Name == module);

    /// <summary>Includes a definition that the host calls directly, if the program imports the module.</summary>
    public void AddIfUsed(string module, string name)
    {
        if (_reached.Keys.FirstOrDefault(one => one.IsLibrary && one.Name == module) is { } found)
            Add(found, name);
    }

    /// <summary>
    /// Aliases such as <c>typing.Mapping</c> cost nothing as hints. The classes behind them are included only if the
    /// program uses one as a class or inspects it.
    /// </summary>
    public void AddClassesOfHints()
    {
        if (_reached.Keys.FirstOrDefault(one => one is { IsLibrary: true, Name: "typing" }) is not { } typing)
            return;
        IEnumerable<NameTable> own = _reached.Keys.Where(one => !one.IsLibrary).Select(one => one.Names);
        if (own.Any(names => names.Members.Contains("__origin__") || names.UsedAsClasses.Any(IsHint)))
            Add(typing, "_class_of");

        bool IsHint(string name) =>
            _reached[typing].Names.Contains(name)
            && typing.Names.Binding[name].Any(statement => statement.Reads.Contains("_Abstract"));
    }

    /// <summary>Returns the statements of a module that must be compiled.</summary>
    public ImmutableArray<Statement> StatementsOf(SourceModule module)
    {
        if (!_reached.TryGetValue(module, out Reached? reached))
            return [];
        if (reached.IsFullyReachable)
            return module.Tree.Body;
        return
        [
            .. from statement in module.Names.TopLevel
            where reached.Statements.Contains(statement)
            select statement.Statement is Statement.ImportFrom import
                ? import with
                {
                    Names = [.. import.Names.Where(IsNeeded)],
                }
                : statement.Statement,
        ];

        bool IsNeeded(ImportedName name) => reached.Names.Contains(name.BoundName);
    }

    private Reached Of(SourceModule module) => _reached.GetOrAdd(module, _ => new Reached());

    /// <param name="module">The module that defines the members.</param>
    /// <param name="members">The members to include, or null for all.</param>
    private void Add(SourceModule module, IReadOnlySet<string>? members)
    {
        if (members is null || !module.IsLibrary)
            AddAll(module);
        else
        {
            // Always include statements that change nothing named, such as printing a message.
            Reached reached = Of(module);
            foreach (TopLevelStatement statement in reached.HasUnnamedStatements ? [] : module.Names.TopLevel)
            {
                if (statement is { Binds.Count: 0, Changes.Count: 0 })
                    Include(module, reached, statement);
            }
            reached.HasUnnamedStatements = true;
            foreach (string member in members)
                Add(module, member);
        }
    }

    private void Add(SourceModule module, string name)
    {
        Reached reached = Of(module);
        // A program can ask for any number of names that the module does not have, so they are not recorded.
        if (!module.Names.Affecting.Contains(name))
            name = "__getattr__";
        if (reached.IsFullyReachable || !reached.Names.Add(name))
            return;
        // The module might create the name on first access.
        if (!module.Names.Binding.Contains(name))
            Add(module, "__getattr__");
        foreach (TopLevelStatement statement in module.Names.Affecting[name])
        {
            if (statement.Statement is Statement.Import or Statement.ImportFrom)
            {
                reached.Statements.Add(statement);
                Follow(module, statement, bound => bound == name);
            }
            else
                Include(module, reached, statement);
        }
    }

    private void Include(SourceModule module, Reached reached, TopLevelStatement statement)
    {
        if (!reached.Statements.Add(statement))
            return;
        foreach (string name in statement.Reads)
            Add(module, name);
        foreach (string name in statement.Binds)
            Add(module, name);
        Follow(module, statement, _ => true);
    }

    /// <summary>Follows the imports in a statement.</summary>
    /// <param name="module">The importing module.</param>
    /// <param name="isWanted">Whether a name that it binds is needed.</param>
    private void Follow(SourceModule module, TopLevelStatement statement, Func<string, bool> isWanted)
    {
        foreach (Statement import in statement.Imports)
        {
            if (import is Statement.Import modules)
            {
                foreach (ImportedModule imported in modules.Modules)
                    Follow(module, imported, isWanted);
            }
            else if (import is Statement.ImportFrom from && module.Resolve(from) is { } name)
                Follow(module, name, from, isWanted);
        }
    }

    private void Follow(SourceModule module, ImportedModule imported, Func<string, bool> isWanted)
    {
        string first = imported.Module.Split('.')[0];
        bool isPath = imported.Alias is null && first != imported.Module;
        string bound = imported.Alias ?? first;
        if (!isWanted(bound))
            return;
        foreach (string package in PackagesAround(imported.Module))
        {
            if (find(package) is not { } around)
                continue;
            if (package == first && isPath)
                AddUsed(module, first, around);
            else
                Add(around, Nothing);
        }
        foreach (string part in module.PartsUsedOf(imported))
        {
            if (find($"{imported.Module}.{part}") is { } within)
                AddAll(within);
        }
        // A submodule that a package exposes, such as os.path, is used from outside the package.
        bool isOffered = module.IsLibrary && imported.Module.StartsWith($"{module.Name}.", StringComparison.Ordinal);
        if (find(imported.Module) is not { } found)
            return;
        if (isPath || isOffered)
            AddAll(found);
        else
            AddUsed(module, bound, found);
    }

    private void Follow(SourceModule module, string name, Statement.ImportFrom from, Func<string, bool> isWanted)
    {
        foreach (string package in PackagesAround(name))
        {
            if (find(package) is { } around)
                Add(around, Nothing);
        }
        SourceModule? found = find(name);
        if (found is not null && from.Names.IsEmpty)
            Add(module, found, found.IsHostProvided ? NamesReadBy(module) : null);
        foreach (ImportedName part in from.Names)
        {
            string bound = part.BoundName;
            if (!isWanted(bound))
                continue;
            if (found is not null)
                Add(found, new HashSet<string> { part.Name });
            if (find($"{name}.{part.Name}") is { } within)
                AddUsed(module, bound, within);
        }
    }

    /// <summary>
    /// A change of any host function in an image can stall its programs, so a star import takes only those in use.
    /// </summary>
    /// <returns>Null if other modules or computed names can read the module's variables.</returns>
    private static HashSet<string>? NamesReadBy(SourceModule module) =>
        module is { Name: ProgramCompiler.MainModule, IsLibrary: false }
        && !module.Names.WholeNames.Overlaps(["globals", "vars", "locals", "dir"])
            ? [.. module.Names.Reads.Select(read => read.Name)]
            : null;

    private void AddUsed(SourceModule importer, string name, SourceModule imported)
    {
        bool mayReexport =
            importer is { IsLibrary: false, Name: not ProgramCompiler.MainModule } or { Name: ShapedModule.Prelude };
        if (imported.IsLibrary && mayReexport)
            _named.Add((importer, name, imported));
        Add(importer, imported, importer.Names.MembersOf(name));
    }

    /// <summary>
    /// Includes the members that a module uses through one import. It can repeat that import any number of times.
    /// </summary>
    private void Add(SourceModule user, SourceModule module, IReadOnlySet<string>? members)
    {
        if (module.IsLibrary && members is not null)
            user.Errors.Source.Spend(members.Sum(member => 32L + member.Length) / 512);
        Add(module, members);
    }

    public static IEnumerable<string> PackagesAround(string module)
    {
        for (int dot = module.IndexOf('.'); dot >= 0; dot = module.IndexOf('.', dot + 1))
            yield return module[..dot];
    }
}
