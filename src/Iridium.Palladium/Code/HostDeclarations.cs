using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>Reads the types of a host's events and results from its stubs.</summary>
/// <param name="findImported">Returns a module that the program imports.</param>
/// <param name="findHost">Returns the stub that has the events, which a program need not import.</param>
internal sealed partial class HostDeclarations(Func<string, SourceModule?> findImported, Func<PythonModule?> findHost)
{
    private readonly Dictionary<string, Stub> _stubs = [];

    private Stub OfEvents => field ??= new Stub(findHost() is { IsStub: true } host ? host.Text : "", isOfEvents: true);

    /// <summary>Returns the current names of the fields that have a former name, which still works.</summary>
    public IEnumerable<string> RenamedFrom(string name) =>
        _stubs.Values.Append(OfEvents).SelectMany(stub => stub.Renamed[name]);

    /// <param name="origin">A qualified name, such as <c>crm.find</c>.</param>
    public (Statement.Function Function, DeclaredType? Result)? FindFunction(string? origin) =>
        origin?.LastIndexOf('.') is > 0 and var dot
        && StubOf(origin[..dot]) is { } stub
        && stub.Functions.TryGetValue(origin[(dot + 1)..], out var found)
            ? found
            : null;

    /// <param name="origin">A qualified name, such as <c>host.Refusal</c>.</param>
    public DeclaredType? FindClass(string? origin) =>
        origin?.LastIndexOf('.') is > 0 and var dot ? StubOf(origin[..dot])?.Find(origin[(dot + 1)..]) : null;

    /// <summary>Returns the type of the argument that a subscription gives to its handler.</summary>
    public DeclaredType? EventOf(string pattern, SourceText source)
    {
        var events = OfEvents.Events.FindAll(one => EventNames.Matches(pattern, one.Type));
        DeclaredType? data = DeclaredType.Union(events.Select(one => one.Data), source);
        // A prefix also matches what programs and webhooks publish, which nobody has declared.
        bool isPrefix = pattern.EndsWith('*');
        var type = new DeclaredType("str")
        {
            Choices = isPrefix ? [.. events.Select(one => one.Type)] : [pattern],
            IsOpen = isPrefix,
        };
        if (data is { Fields: { } fields })
            data = new($"the data of '{pattern}'")
            {
                Fields = fields,
                IsOpen = isPrefix || data.IsOpen,
                IsOfEvent = true,
            };
        else if (isPrefix)
            data = null;
        if (EventNames.IsAsk(pattern))
            return data;
        return new DeclaredType("an event")
        {
            IsOfEvent = true,
            Fields = new()
            {
                ["data"] = data,
                ["subject"] = null,
                ["type"] = type,
                ["time"] = null,
                ["id"] = null,
                ["source"] = null,
            },
        };
    }

    private Stub? StubOf(string module) =>
        findImported(module) is { IsHostProvided: true } stub
            ? _stubs.GetOrAdd(module, _ => new Stub(stub.Errors.Source.Text, isOfEvents: false))
            : null;

    /// <summary>Finds a renamed member in the JSON of a contract.</summary>
    [GeneratedRegex(
        """
            "(\w+)":\{[^{}]*"formerNames":\[(?:"([^"]*)",?)*
            """
    )]
    private static partial Regex FormerNames();

    private sealed class Stub
    {
        private readonly Dictionary<string, DeclaredType> _types = new()
        {
            ["Decimal"] = DeclaredType.Decimal,
            ["float"] = DeclaredType.Float,
            ["int"] = DeclaredType.Integer,
        };

        public Stub(string text, bool isOfEvents)
        {
            Renamed = FormerNames()
                .Matches(text)
                .SelectMany(member => member.Groups[2].Captures, (member, former) => (member, former))
                .ToLookup(one => one.former.Value, one => one.member.Groups[1].Value);
            Statement[] body = Parse(text);
            Statement.Class[] classes = [.. body.OfType<Statement.Class>()];
            foreach (Statement.Class type in classes)
            {
                bool isOpen =
                    type.Body.Any(member => member is Statement.Function { Name: "__getattr__" })
                    || type.Arguments.Any(parent => parent.Value is Expression.Name);
                _types[type.Name] = new DeclaredType(type.Name)
                {
                    Fields = [],
                    IsOpen = isOpen,
                    IsOfEvent = isOfEvents,
                };
            }
            foreach (Statement.Class type in classes)
            foreach (Statement member in type.Body)
            {
                if (member is Statement.Annotation { Target: Expression.Name name } annotation)
                    _types[type.Name].Fields![name.Id] = TypeOf(annotation.Type);
                else if (member is Statement.Function method)
                    _types[type.Name].Fields![method.Name] = null;
            }
            foreach (Statement.Function function in body.OfType<Statement.Function>())
                Functions[function.Name] = (function, TypeOf(function.Signature.Returns));
            foreach (string line in HostModule.CommentsOf(text, HandlerReader.Declaration))
            {
                if (line.Split(" has the data ", 2) is [var type, var data])
                    Events.Add((type, Parse(data) is [Statement.Evaluation hint] ? TypeOf(hint.Value) : null));
            }
        }

        public Dictionary<string, (Statement.Function, DeclaredType?)> Functions { get; } = [];

        public ILookup<string, string> Renamed { get; }

        public List<(string Type, DeclaredType? Data)> Events { get; } = [];

        public DeclaredType? Find(string name) => _types.GetValueOrDefault(name);

        /// <summary>A text with errors declares nothing, because a class in it may have lost a field.</summary>
        private static Statement[] Parse(string text)
        {
            var errors = new ErrorList(new SourceText(text, "<stub>"));
            Module tree = Parser.Parse(errors);
            return errors.Count == 0 ? [.. tree.Body] : [];
        }

        private DeclaredType? TypeOf(Expression? hint, int depth = 0) =>
            hint switch
            {
                _ when depth > ModuleIndex.MaxDepth => null,
                Expression.Name name => _types.GetValueOrDefault(name.Id),
                Expression.Binary(var type, "|", Expression.Constant { Value: null }, _) => TypeOf(type, depth + 1),
                Expression.Subscript({ LastName: "list" or "set" }, var item, _) => new("list")
                {
                    Item = TypeOf(item, depth + 1),
                },
                Expression.Subscript({ LastName: "dict" }, Expression.Tuple([_, var item], _), _) => new("dict")
                {
                    Item = TypeOf(item, depth + 1),
                    IsDict = true,
                },
                Expression.Subscript({ LastName: "Literal" }, Expression.Tuple(var items, _), _)
                    when items.All(item => item is Expression.Constant { Value: string }) => new("str")
                {
                    Choices = [.. items.Select(item => (string)((Expression.Constant)item).Value!)],
                },
                _ => null,
            };
    }
}
