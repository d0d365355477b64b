using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Text;

/// <summary><c>_html</c>: the names of characters, for the module <c>html</c>, which is written in Python.</summary>
internal static class HtmlModule
{
    private static readonly Lazy<Dictionary<string, string>> Entities = new(ReadEntities);

    public static NativeModule Module { get; } = new("_html", new MemberTable { { "entity", "name, /", Entity } });

    /// <summary>The character of a name such as <c>euro;</c>, or None. Only the oldest names do without the semicolon.</summary>
    private static Value Entity(ref NativeCall call) =>
        Entities.Value.TryGetValue(call.Name(0), out string? text) ? text : Value.None;

    /// <summary>The names of the HTML standard. A word of the file is code points, then their names.</summary>
    private static Dictionary<string, string> ReadEntities()
    {
        using var file = new StreamReader(typeof(HtmlModule).Assembly.GetManifestResourceStream("Entities.txt")!);
        var entities = new Dictionary<string, string>();
        foreach (string word in file.ReadToEnd().Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = word.Split(',');
            string text = string.Concat(parts[0].Split('+').Select(code => char.ConvertFromUtf32(Convert.ToInt32(code, 16))));
            foreach (string name in parts[1..]) entities[name] = text;
        }
        return entities;
    }
}
