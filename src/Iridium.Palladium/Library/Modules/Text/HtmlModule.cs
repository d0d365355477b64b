using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Text;

/// <summary><c>_html</c>: character entity names for the Python module <c>html</c>.</summary>
internal static class HtmlModule
{
    private static readonly Lazy<Dictionary<string, string>> Entities = new(ReadEntities);
    private static readonly Lazy<string> Names = new(() =>
        string.Join(' ', Entities.Value.Keys.Order(StringComparer.Ordinal))
    );

    public static NativeModule Module { get; } =
        new(
            "_html",
            new MemberTable
            {
                { "entity", "name, /", Entity },
                { "names", "", (ref call) => call.Meter.CopyString(Names.Value) },
            }
        );

    /// <summary>
    /// Returns the character for a name such as <c>euro;</c>, or None. Only legacy names can omit the semicolon.
    /// </summary>
    private static Value Entity(ref NativeCall call) =>
        Entities.Value.TryGetValue(call.Name(0), out string? text) ? text : Value.None;

    /// <summary>
    /// Reads the entity names of the HTML standard. Each word in the file has code points followed by their names.
    /// </summary>
    [Bounded("It builds a static table.")]
    private static Dictionary<string, string> ReadEntities()
    {
        using var file = new StreamReader(typeof(HtmlModule).Assembly.GetManifestResourceStream("Entities.txt")!);
        var entities = new Dictionary<string, string>();
        foreach (string word in file.ReadToEnd().Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = word.Split(',');
            string text = string.Concat(
                parts[0].Split('+').Select(code => char.ConvertFromUtf32(Convert.ToInt32(code, 16)))
            );
            foreach (string name in parts[1..])
                entities[name] = text;
        }
        return entities;
    }
}
