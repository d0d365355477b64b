using Iridium.Actors;

namespace Iridium.Palladium.Code;

/// <summary>Which instance runs a handler, and when. The names are stored.</summary>
internal enum HandlerKind
{
    /// <summary>Each event gets an instance of its own.</summary>
    Own,

    /// <summary>The events of a subject share an instance, and start in order.</summary>
    Subject,

    /// <summary>Like <see cref="Subject"/>, and each starts when the previous one has succeeded.</summary>
    Serial,
}

/// <summary>One <c>@on</c> of a function.</summary>
internal sealed record Handler(string Pattern, string Function, HandlerKind Kind)
{
    /// <summary>The most that a version can have. The node compares each of them with each event.</summary>
    public const int Max = 100;

    /// <summary>Returns the stored form of a version's handlers: a line for each.</summary>
    public static string Format(IEnumerable<Handler> handlers) =>
        string.Join('\n', handlers.Select(one => $"{one.Pattern} {one.Function} {one.Kind}"));

    /// <summary>Reads the stored form. It comes from a worker or an archive, so invalid lines are left out.</summary>
    public static IEnumerable<Handler> Parse(string text)
    {
        foreach (string line in text.Split('\n', Max + 1).Take(Max))
        {
            if (
                line.Split(' ', 4) is [var pattern, var function, var name]
                && EventNames.IsPattern(pattern)
                && IsFunction(function)
                && Enum.TryParse(name, out HandlerKind kind)
            )
                yield return new Handler(pattern, function, kind);
        }
    }

    /// <summary>Returns whether a function of this name can be called from outside its program.</summary>
    public static bool IsFunction(string name) =>
        name is [not '_', ..]
        && System.Text.Encoding.UTF8.GetByteCount(name) <= Actors.Names.MaxBytes
        && !name.Any(char.IsControl);
}
