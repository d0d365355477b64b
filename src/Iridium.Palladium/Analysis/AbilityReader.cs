using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Linkage;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Analysis;

internal enum AbilityKind
{
    HostFunction,
    Host,
    Secret,

    /// <summary>A type of events that it publishes.</summary>
    Event,

    /// <summary>Another deployment that it calls.</summary>
    Program,
    Start,
    End,
}

/// <param name="Name">Null for any that is granted, because only a run would show which.</param>
internal sealed record Ability(AbilityKind Kind, string? Name);

/// <summary>Finds what a version can do outside itself, for the person who approves it.</summary>
/// <remarks>
/// The checks of a deploy warn only without doubt. Here a doubt counts against the source, because a stranger may have
/// steered its author: each use of an import that reaches outside is either a call that is spelled out, or means "any".
/// </remarks>
/// <param name="shared">The names that the program's modules may read or set in each other.</param>
internal sealed class AbilityReader(ModuleIndex index, HashSet<string> shared, HashSet<Ability> found)
{
    /// <summary>Bounds the names of a kind, and the pieces of a text, which each <c>b = a + a</c> doubles.</summary>
    private const int MaxCount = 100;

    private const int MaxNameLength = 300;

    /// <summary>These reach a module or a variable without its name, or let an object replace a text.</summary>
    private static readonly HashSet<string> Reflective =
    [
        .. "getattr setattr globals locals vars modules builtins __main__ importlib pkgutil inspect gc pickle".Split(),
        .. "unittest pytest attrgetter methodcaller Formatter update_wrapper f_globals f_locals __radd__".Split(),
        // These evaluate a type hint, which can be a computed text.
        .. "get_type_hints _evaluate singledispatch singledispatchmethod".Split(),
    ];

    /// <summary>Any other parameter, such as <c>auth</c>, can be a function that changes the request.</summary>
    private static readonly string[] PlainParameters =
    [
        .. "method url params data json content headers secret timeout retries idempotent".Split(),
        .. "allow_redirects follow_redirects".Split(),
    ];

    private static readonly Ability[] Anything =
    [
        .. Enum.GetValues<AbilityKind>().Select(kind => new Ability(kind, null)),
    ];

    private static readonly Ability[] AnyRequest = [new(AbilityKind.Host, null), new(AbilityKind.Secret, null)];

    private NameTable Names => index.Module.Names;

    public static IEnumerable<Ability> Read(VerifiedImage image)
    {
        if (image.Values is not { } program)
            return Anything;
        HashSet<Ability> found = [.. HostImports.Of(image).Select(name => new Ability(AbilityKind.HostFunction, name))];
        if (ReachableCode.CanLoadCode(program))
            found.UnionWith(Anything);
        SourceModule[] modules = [.. SourceModule.ReadAll(program)];
        HashSet<string> own = [.. modules.Select(module => module.Name)];
        HashSet<string> shared =
        [
            .. from module in modules
            let imports = module
                .Names.Imports.Select(import => import.Statement)
                .Where(import => module.ModulesImportedBy(import).Any(own.Contains))
            where imports.Any()
            from name in imports
                .OfType<Statement.ImportFrom>()
                .SelectMany(one => one.Names, (_, part) => part.Name)
                .Concat(module.Names.Members)
            select name,
        ];
        foreach (SourceModule module in modules)
            new AbilityReader(new ModuleIndex(module, new Findings(module, true), _ => null), shared, found).Read();
        // A changed class or module of the library can send any request elsewhere, and any object may be one of those.
        bool setsAttributes = modules.Any(module => module.Names.Bindings.Exists(one => one.Name is ['.', ..]));
        if (setsAttributes && found.Any(one => one.Kind == AbilityKind.Host))
            found.UnionWith(AnyRequest);
        return found
            .GroupBy(ability => ability.Kind)
            .SelectMany(kind => kind.Take(MaxCount).Concat(kind.Count() > MaxCount ? [new(kind.Key, null)] : []))
            .Distinct();
    }

    private static bool IsDunder(string name) =>
        name is ['_', '_', .., '_', '_'] and not ("__init__" or "__name__" or "__future__");

    private static IEnumerable<string> AttributesOf(Pattern pattern) =>
        pattern
            .Parts()
            .SelectMany(AttributesOf)
            .Concat((pattern as Pattern.Class)?.Keywords.Select(one => one.Name) ?? []);

    private void Read()
    {
        foreach (ConnectionUse use in new ConnectionReader(index).Read())
            Add(use.IsSecret ? AbilityKind.Secret : AbilityKind.Host, use.IsSecret ? use.Name : HostOf(use.Name, true));
        FoundBinding[] imports = [.. Names.Bindings.Where(binding => binding.Source is string)];
        string[] used =
        [
            .. Names.Members,
            .. Names.Reads.Select(read => read.Name),
            .. imports.SelectMany(import => ((string)import.Source!).Split('.')),
            .. index
                .All<Statement.Match>()
                .SelectMany(match => match.Cases)
                .SelectMany(one => AttributesOf(one.Pattern)),
        ];
        if (
            Names.HasStarImport
            || used.Any(IsDunder)
            || Reflective.Overlaps([.. used, .. Names.Bindings.Select(one => one.Name)])
        )
            found.UnionWith(Anything);

        // The table of names also has the type hints, which the index lacks, and which can be evaluated.
        var attributes = Names.Attributes.ToLookup(one => one.Attribute.Value.Span, one => one.Attribute);
        var places = index.Places.Where(place => place.Syntax is Expression).ToLookup(place => place.Span);
        ILookup<string, Span> reads = Names.Reads.ToLookup(read => read.Name, read => read.Span);
        foreach (FoundBinding import in imports.DistinctBy(one => (one.Name, one.Source, one.Scope.Kind)))
        {
            if (import.Scope.Kind == ScopeKind.Class || shared.Contains(import.Name))
                Judge((string)import.Source!, arguments: null);
            foreach (Span read in reads[import.Name])
            {
                (string path, Span span) = ((string)import.Source!, read);
                while (path.Length < MaxNameLength && attributes[span].FirstOrDefault() is { } member)
                    (path, span) = ($"{path}.{member.Id}", member.Span);
                Judge(path, places[span].FirstOrDefault() is { } place ? index.ArgumentsFor(place) : null);
            }
        }
    }

    /// <param name="arguments">Null if the object is not called here, and so can be called with anything.</param>
    private void Judge(string path, Argument[]? arguments)
    {
        string[] parts = path.Split('.');
        bool reachesOutside =
            parts is ["iridium" or "requests" or "httpx" or "urllib" or "urllib3", ..] and not ["urllib", "parse", ..];
        // The library's private functions, such as those of iridium.http, can call any host function.
        bool isPrivate = LibrarySources.Has(parts[0]) && parts.Skip(1).Any(part => part.StartsWith('_'));
        if (!reachesOutside && !isPrivate)
            return;
        arguments = arguments?.Any(argument => argument.IsUnpacked) == true ? null : arguments;
        if (isPrivate || LibrarySources.Has(path) || parts.Contains("testing"))
            found.UnionWith(Anything);
        else if (parts is not ["iridium", not "http" and var member, ..])
            JudgeRequest(path, arguments);
        else if (member == "publish")
            Add(AbilityKind.Event, WholeTextOf(ModuleIndex.ArgumentOf(arguments ?? [], 0, "type")));
        else if (member is "instance" or "find")
            Add(
                AbilityKind.Program,
                WholeTextOf(ModuleIndex.ArgumentOf(arguments ?? [], 0, "deployment"))?.Split('/')[0]
            );
        else if (member is "start" or "end")
            Add(member == "start" ? AbilityKind.Start : AbilityKind.End, null);
    }

    private void JudgeRequest(string path, Argument[]? arguments)
    {
        if (
            ((string[])["Error", "Exception", "Timeout", "Response"]).Any(end =>
                path.EndsWith(end, StringComparison.Ordinal)
            )
        )
            return;
        if (
            ConnectionReader.UrlPositionOf(path) is not (>= 0 and int position)
            || arguments?.All(argument => argument.Name is null || PlainParameters.Contains(argument.Name)) != true
        )
        {
            found.UnionWith(AnyRequest);
            return;
        }
        Expression? url = ModuleIndex.ArgumentOf(arguments, position, "url");
        string? host = HostOf(StartOf(url, out bool isWhole), isWhole);
        Add(AbilityKind.Host, host);
        // In place of a text, urlopen() takes an object, which can get any secret.
        if (host is null && path.StartsWith("urllib", StringComparison.Ordinal))
            Add(AbilityKind.Secret, null);
        if (ModuleIndex.ArgumentOf(arguments, -1, "secret") is not { } secrets)
            return;
        foreach (Expression secret in (secrets as Expression.Sequence)?.Items ?? [secrets])
            Add(AbilityKind.Secret, WholeTextOf(secret));
    }

    private void Add(AbilityKind kind, string? name) =>
        found.Add(new(kind, name?.Length > MaxNameLength ? null : name));

    /// <remarks>After <c>"https://api.example.com"</c>, a computed end can be <c>".attacker.net"</c>.</remarks>
    private static string? HostOf(string start, bool isWhole) =>
        start.Split("://", 2) is ["http" or "https", var rest]
        && rest.Split('/', '?', '#') is [[_, ..] host, .. var more]
        && (isWhole || more.Length > 0)
        && host.All(one => char.IsAsciiLetterOrDigit(one) || one is '.' or '-' or ':')
            ? host
            : null;

    private string? WholeTextOf(Expression? value) =>
        StartOf(value, out bool isWhole) is var text && isWhole ? text : null;

    /// <summary>Returns what a text certainly begins with.</summary>
    private string StartOf(Expression? value, out bool isWhole)
    {
        string?[] pieces = [.. PiecesOf(value, 0).Take(MaxCount)];
        isWhole = pieces.Length < MaxCount && !pieces.Contains(null);
        return string.Concat(pieces.TakeWhile(piece => piece is not null));
    }

    private static string?[] PiecesOf(string literal) =>
        literal.Length > MaxNameLength ? [literal[..MaxNameLength], null] : [literal];

    /// <remarks>A parameter is computed, even if this module passes only literals: others can pass more.</remarks>
    private IEnumerable<string?> PiecesOf(Expression? value, int depth) =>
        value switch
        {
            _ when depth > ModuleIndex.MaxDepth => [null],
            Expression.Constant { Value: string literal } => PiecesOf(literal),
            Expression.Name name
                when !shared.Contains(name.Id)
                    && index.VariableOf(name) is { IsTraced: true, Sources: [(Flow.Assigned, var only)] } => PiecesOf(
                only,
                depth + 1
            ),
            Expression.Binary(var left, "+", var right, _) => new[] { left, right }.SelectMany(one =>
                PiecesOf(one, depth + 1)
            ),
            Expression.Format { Parts.IsEmpty: false } format => format.Parts.SelectMany(part =>
                part switch
                {
                    FormatPart.Text text => PiecesOf(text.Value),
                    FormatPart.Field { Conversion: '\0', Specification: null } field => PiecesOf(
                        field.Value,
                        depth + 1
                    ),
                    _ => [null],
                }
            ),
            _ => [null],
        };
}
