using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Json;

/// <summary>Creates <c>json.JSONDecodeError</c>, which gives the position of invalid JSON.</summary>
internal static class JsonError
{
    public static ClassObject Class { get; } = new("JSONDecodeError", "json.decoder", Classes.Of(ErrorKind.ValueError));

    /// <param name="meter">The meter to charge.</param>
    /// <param name="message">The problem.</param>
    /// <param name="text">The whole document.</param>
    /// <param name="offset">The position in UTF-16 code units.</param>
    /// <param name="beyond">The distance outside the document, for an error that the program constructs itself.</param>
    public static ProgramError At(Meter meter, string message, string text, int offset, long beyond = 0)
    {
        meter.Scan<char>(offset);
        long position = meter.CodePoints.IndexOf(text, offset) + beyond;
        int line = text.AsSpan(0, offset).Count('\n') + 1;
        int start = text.AsSpan(0, offset).LastIndexOf('\n');
        long column = position - (start < 0 ? -1 : meter.CodePoints.IndexOf(text, start));
        var error = new ExceptionObject(
            Class,
            meter.Interpolate($"{message}: line {line} column {column} (char {position})")
        );
        var attributes = new DictObject(meter);
        attributes.Set(meter, "msg", message);
        attributes.Set(meter, "doc", text);
        attributes.Set(meter, "pos", position);
        attributes.Set(meter, "lineno", line);
        attributes.Set(meter, "colno", column);
        error.Attributes = attributes;
        return new ProgramError(error);
    }
}
