using System.Collections.Concurrent;
using System.Globalization;

namespace Iridium.Vm.Values;

/// <summary>The signature of a native function, parsed once from its parameter string.</summary>
[Bounded("The library's source declares every signature.")]
internal sealed record NativeParameters(
    string[] Names,
    Value[] Defaults,
    bool[] Required,
    int PositionalOnly,
    int Positional,
    bool TakesRest,
    bool TakesKeywords
)
{
    /// <summary>Most functions have the signature of another, such as <c>self, /</c>.</summary>
    private static readonly ConcurrentDictionary<string, NativeParameters> Known = new(1, capacity: 512);

    /// <summary>
    /// The number of registers that a call needs: the named parameters, plus <c>*rest</c> and <c>**rest</c>.
    /// </summary>
    public int Count => Names.Length;

    private readonly Value[] _names = Array.ConvertAll(Names, name => (Value)name);

    public ParameterList List => new(_names, Positional, PositionalOnly, TakesRest, TakesKeywords);

    /// <summary>The minimum number of positional arguments for which binding only has to append defaults.</summary>
    public int MinArguments { get; } =
        TakesRest || TakesKeywords ? int.MaxValue : Array.LastIndexOf(Required, true) + 1;

    /// <summary>Appends defaults to arguments that were all passed by position.</summary>
    /// <returns>False if the call needs full binding.</returns>
    public bool TryComplete(Span<Value> arguments, ref int count)
    {
        if (count < MinArguments || count > Positional)
            return false;
        Value[] defaults = Defaults;
        for (; count < defaults.Length; count++)
            FastPaths.Copy(ref arguments[count], ref defaults[count]);
        return true;
    }

    /// <summary>Whether the function has a <c>*rest</c> or <c>**rest</c> parameter.</summary>
    public bool Collects => TakesRest || TakesKeywords;

    public bool IsCollector(int place) => TakesRest && place == Positional || TakesKeywords && place == Count - 1;

    /// <remarks>Arguments are in declaration order, including the position of <c>*rest</c>.</remarks>
    public static NativeParameters Of(string text) => Known.GetOrAdd(text, Parse);

    private static NativeParameters Parse(string text)
    {
        var names = new List<string>();
        var defaults = new List<Value>();
        var required = new List<bool>();
        int positionalOnly = 0;
        int positional = -1;
        bool takesRest = false;
        bool takesKeywords = false;
        foreach (string part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            switch (part)
            {
                case "/":
                    positionalOnly = names.Count;
                    continue;
                case "*":
                    positional = names.Count;
                    continue;
            }
            int equals = part.IndexOf('=');
            if (part.StartsWith("**", StringComparison.Ordinal))
                takesKeywords = true;
            else if (part[0] == '*')
            {
                takesRest = true;
                positional = names.Count;
            }
            names.Add(LibraryStrings.Share((equals < 0 ? part : part[..equals]).TrimStart('*')));
            required.Add(equals < 0 && part[0] != '*');
            defaults.Add(equals < 0 ? default : ParseDefault(part[(equals + 1)..]));
        }
        if (names is ["self" or "cls", ..])
            positionalOnly = Math.Max(1, positionalOnly);
        if (positional < 0)
            positional = names.Count - (takesKeywords ? 1 : 0);
        return new NativeParameters(
            [.. names],
            [.. defaults],
            [.. required],
            positionalOnly,
            positional,
            takesRest,
            takesKeywords
        );
    }

    private static Value ParseDefault(string text) =>
        text switch
        {
            "" => default,
            "None" => Value.None,
            "True" => true,
            "False" => false,
            _ when text[0] is '\'' or '"' => LibraryStrings.Share(text[1..^1]),
            _ => long.Parse(text, CultureInfo.InvariantCulture),
        };
}
