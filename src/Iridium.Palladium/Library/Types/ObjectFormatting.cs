using Iridium.Palladium.Library.Formatting;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Library;

/// <summary>The default formatting of objects.</summary>
internal static class ObjectFormatting
{
    public static MemberTable Table { get; } =
        new()
        {
            { "__repr__", "self, /", Representation },
            { "__str__", "self, /", Text },
            { "__format__", "self, format_spec, /", Format },
        };

    public static Value Representation(ref NativeCall call)
    {
        var buffer = new TextBuffer(call.Heap);
        if (Formatting.Representation.TryAppend(ref buffer, call.Machine, call[0], isOwn: true))
            return buffer.Finish();
        buffer.Release();
        return call.Machine.Outcome == NativeOutcome.Nothing
            ? OutputFunctions.DeferOwnRepr(ref call, call[0])
            : default;
    }

    public static Value Text(ref NativeCall call) => OutputFunctions.Text(ref call, call[0], isOwn: true);

    public static Value Format(ref NativeCall call) =>
        OutputFunctions.Format(ref call, call[0], call.String(1), isOwn: true);
}
