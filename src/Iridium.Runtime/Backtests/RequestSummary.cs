using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;
using Iridium.Palladium.Debugging;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Library.Modules.Programs;
using Iridium.Palladium.Linkage;
using Iridium.Runtime.Execution;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Backtests;

/// <summary>What a request asks for, however the script has written it.</summary>
internal sealed class RequestSummary
{
    private const int MaxListed = 20;

    private readonly OutsideRequest _request;
    private readonly ServedFunction? _served;

    /// <summary>The arguments of a host function by their names or positions; null for any other request.</summary>
    private readonly OrderedDictionary<string, Value>? _arguments;

    public RequestSummary(OutsideRequest request, ImmutableArray<ServedFunction> functions)
    {
        _request = request;
        if (request.HostFunction is { Target: null })
            _served = functions.FirstOrDefault(one => one.Names.Contains(request.Function));
        if (request.HostFunction is { } function && CallPreview.Read(function.Arguments) is { IsBound: true } given)
            _arguments = ByName(function, CallPreview.ItemsOf(given));
        var hash = new XxHash128();
        hash.Append(Encoding.UTF8.GetBytes($"{_served?.Names[0] ?? request.Name}\n"));
        hash.Append(request.Target.Span);
        if (_arguments is null)
            hash.Append(request.Arguments.Span);
        foreach ((string name, Value value) in (_arguments ?? []).OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            hash.Append(Encoding.UTF8.GetBytes($"\n{name}="));
            hash.Append(DataWriter.TryToBytes(value) ?? request.Arguments.ToByteArray());
        }
        Key = new Guid(hash.GetCurrentHash());
    }

    /// <summary>Equal for equal requests, such as <c>charge(5)</c> and <c>await call(charge, cents=5)</c>.</summary>
    public Guid Key { get; }

    /// <summary>Differs between versions that were compiled against different forms of its host function.</summary>
    public long SignatureHash => (long)Call.HashOf(_request.HostFunction?.Signature ?? "", []);

    /// <summary>The name under which it is counted. The instances of another deployment share one.</summary>
    public string Function =>
        Excerpt.Of(
            _request switch
            {
                { Program: [_, ..] program } => $"{program.Split('/')[0]}.{_request.Function}",
                { HostFunction: null } => _request.Function[ProgramsModule.Prefix.Length..],
                { Function: HttpLibrary.SendFunction } => $"http.{ArgumentAt(0).String?.ToLowerInvariant()}",
                _ => _served?.Names[0] ?? _request.Function,
            }
        );

    /// <summary>The headers of an HTTP request can have a key, so only its URL and its body are shown.</summary>
    private IEnumerable<(string Name, Value Value)> Shown =>
        _request.Function == HttpLibrary.SendFunction
            ? [("url", ArgumentAt(1)), ("body", ArgumentAt(3))]
            : _arguments?.Select(one => (one.Key, one.Value)) ?? [];

    /// <summary>Formats it as a call. The program must still be making it.</summary>
    public string ToText(RuntimeMachine program) =>
        _arguments is null
            ? _request.ToText(program)
            : $"{Function}({program.Preview.Arguments(Shown.Select(one => one.Value).Where(value => value.IsBound))})";

    /// <summary>Returns a hash and a preview of the first arguments. The fields of a record count singly.</summary>
    public Dictionary<string, (ulong Hash, string Text)> ListArguments(RuntimeMachine program, HostCallRequest? request)
    {
        IEnumerable<(string Name, Value Value)> given = request is HostCallRequest.Publish publish
            ? [("type", publish.Type), ("subject", publish.Subject ?? ""), ("data", CallPreview.Read(publish.Data))]
            : Shown;
        Dictionary<string, (ulong, string)> listed = [];
        foreach (
            (string name, Value value) in given.SelectMany(FieldsOf).Where(one => one.Value.IsBound).Take(MaxListed)
        )
            listed[name] = (XxHash3.HashToUInt64(DataWriter.TryToBytes(value)), program.Preview.Arguments([value]));
        return listed;
    }

    private static IEnumerable<(string Name, Value Value)> FieldsOf((string Name, Value Value) argument) =>
        argument.Value.Ref is DictObject dict
            ? dict.Indexes.Select(at => (Excerpt.Of($"{argument.Name}.{dict.KeyAt(at).String}"), dict.ItemAt(at)))
            : [(Excerpt.Of(argument.Name), argument.Value)];

    private Value ArgumentAt(int index) => _arguments?.Values.ElementAtOrDefault(index) ?? default;

    private string CurrentNameOf(string parameter) => _served?.CurrentNameOf(parameter) ?? parameter;

    private OrderedDictionary<string, Value> ByName(HostCallRequest.HostFunction function, Value[] given)
    {
        DeclaredParameter[] declared =
        [
            .. DeclaredParameter.Parse(function.Signature ?? "").TakeWhile(one => !one.IsRest),
        ];
        Value[] positional = function.IsArranged ? given : CallPreview.ItemsOf(given.FirstOrDefault());
        OrderedDictionary<string, Value> arguments = [];
        foreach ((int index, Value value) in positional.Index().Where(one => one.Item.IsBound))
            arguments[index < declared.Length ? CurrentNameOf(declared[index].Name) : $"{index}"] = value;
        if (!function.IsArranged && given is [_, { Ref: DictObject named }])
        {
            foreach (int index in named.Indexes)
                arguments[CurrentNameOf(named.KeyAt(index).String ?? "")] = named.ItemAt(index);
        }
        // A stub passes its literal defaults, and call() bypasses the stub.
        // The host adds those of parameters that are newer than the version.
        IEnumerable<DeclaredParameter> today =
            from one in _served?.Parameters ?? []
            select new DeclaredParameter(one.Names[0], IsRest: false, Default: one.Default);
        foreach (DeclaredParameter parameter in declared.Concat(today).Where(one => one.Literal.IsBound))
            arguments.TryAdd(CurrentNameOf(parameter.Name), parameter.Literal);
        return arguments;
    }
}
