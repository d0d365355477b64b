using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>Creates <c>json.JSONDecodeError</c>, which gives the position of invalid JSON.</summary>
internal static class JsonError
{
    public static ClassObject Class { get; } = new("JSONDecodeError", "json.decoder", Classes.Of(ErrorKind.ValueError));

    /// <param name="text">The whole document.</param>
    /// <param name="offset">The position in UTF-16 code units.</param>
    /// <param name="beyond">The distance outside the document, for an error that the program constructs itself.</param>
    public static ProgramError At(Heap heap, string message, string text, int offset, long beyond = 0)
    {
        heap.Meter.Scan<char>(offset);
        long position = heap.CodePoints.IndexOf(text, offset) + beyond;
        int line = text.AsSpan(0, offset).Count('\n') + 1;
        int start = text.AsSpan(0, offset).LastIndexOf('\n');
        long column = position - (start < 0 ? -1 : heap.CodePoints.IndexOf(text, start));
        var error = new ExceptionObject(
            Class,
            heap.Meter.Interpolate($"{message}: line {line} column {column} (char {position})")
        );
        var attributes = new DictObject(heap);
        attributes.Set(heap, "msg", message);
        attributes.Set(heap, "doc", text);
        attributes.Set(heap, "pos", position);
        attributes.Set(heap, "lineno", line);
        attributes.Set(heap, "colno", column);
        error.Attributes = attributes;
        return new ProgramError(error);
    }
}
