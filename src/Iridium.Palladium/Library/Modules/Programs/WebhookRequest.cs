using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>The data of a webhook's event. It is plain data, and <c>_webhooks.py</c> parses it on demand.</summary>
/// <param name="request">Has <c>method</c>, <c>headers</c>, <c>body</c>, and <c>query</c> as it is in the URL.</param>
internal sealed class WebhookRequest(DictObject? request) : LibraryObject(Type), ICompound
{
    public const string PythonModule = "_webhooks";

    private DictObject? _fields = request;

    public static ClassObject Type { get; } =
        new(nameof(WebhookRequest), "iridium", Classes.Object, static () => new WebhookRequest(null));

    public static MemberTable Table { get; } =
        new()
        {
            { "method", (ref call) => call.Object<WebhookRequest>(0).Fields.Get("method") },
            { "body", (ref call) => call.Object<WebhookRequest>(0).Fields.Get("body") },
            { "headers", (ref call) => Parse(ref call, "headers") },
            { "query", (ref call) => Parse(ref call, "query") },
            { "json", "self, /, **options", (ref call) => Parse(ref call, "json", call[1]) },
            { "form", "self, /", (ref call) => Parse(ref call, "form") },
        };

    public DictObject Fields => _fields!;

    public override void VisitFields(IFieldVisitor fields) => fields.Visit(ref _fields);

    public void AddParts(Parts parts) => parts.Add("<WebhookRequest ").Add(Fields.Get("method")).Add(">");

    private static Value Parse(ref NativeCall call, string part, Value options = default) =>
        call.Defer("in_webhooks", "parse", call.Object<WebhookRequest>(0).Fields, part, options);
}
