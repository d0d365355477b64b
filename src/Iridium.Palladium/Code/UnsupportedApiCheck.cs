using Iridium.Palladium.Errors;
using Iridium.Palladium.Library;
using Iridium.Palladium.Names;
using Iridium.Palladium.Syntax;

namespace Iridium.Palladium.Code;

/// <summary>
/// Rejects a module that uses an attribute, keyword or encoding listed in <see cref="UnsupportedApis"/>. Types are
/// unknown at compile time, so only unambiguous uses are reported. The rest fail at run time.
/// </summary>
/// <param name="isCalled">Whether a scope's code can run.</param>
internal sealed class UnsupportedApiCheck(
    SourceModule module,
    Findings findings,
    UserDefinedNames own,
    Origins origins,
    Func<Scope, bool> isCalled
)
{
    private bool? _usesExternalObjects;

    private HashSet<string> Imported =>
        field ??= [
            .. module
                .Names.Bindings.Select(binding => binding.Source)
                .OfType<string>()
                .Select(name => name.Split('.')[0]),
        ];

    private HashSet<string?> Bases =>
        field ??= [.. module.Names.Scopes.Select(scope => origins.OfClass(scope)?.TrimEnd(Origins.Derived))];

    /// <param name="reported">The end positions of the module members that were already reported.</param>
    public void Run(IReadOnlySet<int> reported)
    {
        var called = new HashSet<object>(ReferenceEqualityComparer.Instance);
        foreach ((Expression.Call call, Scope scope) in module.Names.Calls)
        {
            if (!isCalled(scope))
                continue;
            called.Add(call.Function);
            CheckKeywords(call, scope);
            CheckEncoding(call);
        }
        foreach ((Expression.Attribute attribute, Scope scope) in module.Names.Attributes)
        {
            bool mayBeUnsupported = UnsupportedApis.OwnersOf(attribute.Id).Count > 0;
            if (mayBeUnsupported && isCalled(scope) && !reported.Contains(attribute.Span.End))
                Check(attribute, scope, called.Contains(attribute));
            else if (attribute.Id == "__doc__" && isCalled(scope))
                CheckDocstring(attribute, scope);
        }
        foreach (FoundBinding binding in module.Names.Bindings)
        {
            if (binding is { Source: Statement.Function method, Scope.Kind: ScopeKind.Class })
                CheckOverride(method, binding.Scope);
        }
    }

    private void Check(Expression.Attribute attribute, Scope scope, bool isCall)
    {
        string name = attribute.Id;
        string? owner = origins.Of(attribute.Value, scope)?.TrimEnd('(', ')');
        if (owner is not null && UnsupportedApis.Has(owner, name))
        {
            bool isOfBase =
                attribute.Value is Expression.Call { Function: Expression.Name { Id: "super" } }
                && origins.OfClass(scope.Parent) == owner + Origins.Derived;
            bool mayBeMade = own.HasDynamicAttributes && Bases.Contains(owner);
            bool mayBeReplaced =
                owner is "sys.stdin" or "sys.stdout" or "sys.stderr"
                && (own.Uses("StringIO") || own.HasDynamicAttributes);
            bool mayExist = own.HasAttribute(name) || mayBeMade || mayBeReplaced;
            if (isOfBase || !mayExist)
                Reject(SourceErrorKind.AttributeError, attribute.Span, owner, name);
        }
        else if (isCall && ImportedRowOf(name) is { } row && !MayBeDefinedElsewhere(name))
        {
            owner = UnsupportedApis
                .OwnersOf(name)
                .Last(type => type != row && type.StartsWith(row[..^1], StringComparison.Ordinal));
            Reject(SourceErrorKind.AttributeError, attribute.Span, owner, name);
        }
    }

    /// <summary>Returns the row that stands for all types of an imported module, if a member has one.</summary>
    private string? ImportedRowOf(string name) =>
        UnsupportedApis.OwnersOf(name).FirstOrDefault(row => row[^1] == '*' && Imported.Contains(row[..^2]));

    private bool MayBeDefinedElsewhere(string name) => own.Has(name) || own.HasDynamicAttributes || UsesExternalObjects;

    /// <summary>The library has no docstrings. Code that only copies them between functions is unaffected.</summary>
    private void CheckDocstring(Expression.Attribute attribute, Scope scope)
    {
        if (origins.Of(attribute.Value, scope) is not { } owner || owner.AsSpan().ContainsAny('(', Origins.Derived))
            return;
        bool isOfLibrary =
            owner.Split('.') is not ["builtins", var name, ..] || StandardLibrary.Instance.BuiltIns.ContainsKey(name);
        if (isOfLibrary && !own.HasAttribute(attribute.Id))
            Reject(SourceErrorKind.AttributeError, attribute.Span, owner, attribute.Id, ErrorMessages.NoDocstrings);
    }

    /// <summary>Other programs and optional packages can have methods with any name.</summary>
    private bool UsesExternalObjects =>
        _usesExternalObjects ??= Imported.Contains("iridium") || module.Names.Imports.Exists(module.Names.IsOptional);

    /// <summary>CPython's base class would call this override, but ours would silently ignore it.</summary>
    private void CheckOverride(Statement.Function method, Scope body)
    {
        if (
            UnsupportedApis.OwnersOf(method.Name).Count == 0
            || origins.OfClass(body)?.TrimEnd(Origins.Derived) is not { } owner
        )
            return;
        bool isIgnored = UnsupportedApis.Has(owner, method.Name) && !Origins.IsAbstract(owner);
        if (isIgnored && !own.Uses(method.Name) && isCalled(body))
            Reject(SourceErrorKind.AttributeError, method.Header, owner, method.Name, ErrorMessages.NoOverride);
    }

    private void CheckKeywords(Expression.Call call, Scope scope)
    {
        if (
            call.Arguments.All(argument => argument.Name is null)
            || origins.Of(call.Function, scope) is not { } function
        )
            return;
        int dot = function.LastIndexOf('.');
        string owner = function[..Math.Max(dot, 0)].TrimEnd('(', ')');
        string name = function[(dot + 1)..];
        foreach (Argument argument in call.Arguments)
        {
            string member = $"{name}({argument.Name}=)";
            if ((UnsupportedApis.Has(owner, member) || IsMissingValue(function, argument)) && !own.HasAttribute(name))
                Reject(SourceErrorKind.TypeError, argument.Span, owner, member);
            else if (ModuleFiles.IsReplaced(function) && name != "update" && ConfiguresConnection(argument))
                Reject(SourceErrorKind.TypeError, argument.Span, owner, member);
        }
    }

    /// <summary>Detects what only the node decides about an HTTP request. A variable can hold the default.</summary>
    private static bool ConfiguresConnection(Argument argument) =>
        argument.Name is "verify" or "cert" or "proxy" or "proxies" or "ca_certs" or "cert_file"
            && argument.Value
                is Expression.Constant { Value: false or string }
                    or Expression.Tuple
                    or Expression.Dict { Items.Length: > 0 }
        || argument is { Name: "cert_reqs", Value: Expression.Constant { Value: "CERT_NONE" or "NONE" } };

    /// <summary>Detects keywords that are accepted only with a value that has no effect.</summary>
    private static bool IsMissingValue(string function, Argument argument) =>
        (function, argument.Name, argument.Value)
            is
                ("random.seed" or "random.Random().seed", "version", Expression.Constant { Value: 1L })
                or
                ("decimal.Context" or "decimal.localcontext", "capitals", Expression.Constant { Value: 0L })
                or
                ("decimal.Context" or "decimal.localcontext", "clamp", Expression.Constant { Value: 1L });

    private void CheckEncoding(Expression.Call call)
    {
        string function = call.Function.LastName!;
        int place = function switch
        {
            "encode"
            or "decode" when call.Function is Expression.Attribute { Value: Expression.Name { Id: "codecs" } } => 1,
            "encode" or "decode" when call.Function is Expression.Attribute => 0,
            "str" or "bytes" or "bytearray" or "TextIOWrapper" or "quote" or "unquote" or "urlencode" => 1,
            _ => -1,
        };
        for (int index = 0; place >= 0 && index < call.Arguments.Length; index++)
        {
            Argument argument = call.Arguments[index];
            bool isEncoding = argument.Name is null ? index == place : argument.Name == "encoding";
            if (!isEncoding || origins.StringOf(argument.Value) is not { } name)
                continue;
            bool isUnusable = Codecs.IsMissing(name) || place > 0 && IsBinaryCodec(name);
            bool callsLibrary = place > 0 || !own.Has(function);
            if (isUnusable && callsLibrary && !own.Uses(nameof(SourceErrorKind.LookupError)))
                findings.Add(
                    SourceErrorKind.LookupError,
                    argument.Span,
                    ErrorMessages.NoEncoding(name),
                    ErrorMessages.Encodings
                );
        }
    }

    /// <summary>Whether this is one of the bytes-to-bytes codecs in CPython's <c>codecs</c> module.</summary>
    private static bool IsBinaryCodec(string name) =>
        name
            is "zlib"
                or "zlib_codec"
                or "zip"
                or "bz2"
                or "bz2_codec"
                or "uu"
                or "uu_codec"
                or "quopri"
                or "quopri_codec";

    private void Reject(SourceErrorKind kind, Span span, string owner, string member, string? hint = null) =>
        findings.Add(
            kind,
            span,
            ErrorMessages.UnsupportedApi(owner, member),
            hint ?? MissingModules.HintForUnsupportedApi(owner, member)
        );
}
