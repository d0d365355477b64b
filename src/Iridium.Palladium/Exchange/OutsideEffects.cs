using System.Globalization;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Exchange;

/// <summary>
/// What the running call or step has done outside its program, which no undo can take back. Output does not count.
/// </summary>
internal sealed class OutsideEffects
{
    /// <summary>Keeps the list short, because each effect searches it. Further ones are only counted.</summary>
    private const int MaxListed = 10;

    /// <summary>The name under which the effects beyond <see cref="MaxListed"/> are counted.</summary>
    private const string Others = "";

    private readonly List<(string Function, string Program, long Count)> _effects = [];

    /// <summary>Whether an undo would make the program forget one of the effects.</summary>
    public bool WouldBeForgotten { get; set; }

    public IReadOnlyList<(string Function, string Program, long Count)> All => _effects;

    /// <param name="function">A host function, a function of <c>iridium</c>, or one of another program.</param>
    /// <param name="program">That other program, or an empty string.</param>
    /// <param name="count">How often it was called.</param>
    public void Add(string function, string program = "", long count = 1)
    {
        WouldBeForgotten = true;
        int index = 0;
        while (index < _effects.Count && (_effects[index].Function != function || _effects[index].Program != program))
            index++;
        if (index < _effects.Count)
            _effects[index] = (function, program, _effects[index].Count + count);
        else if (index < MaxListed || (function, program) == (Others, ""))
            _effects.Add((function, program, count));
        else
            Add(Others, "", count);
    }

    public void Clear()
    {
        _effects.Clear();
        WouldBeForgotten = false;
    }

    /// <summary>Returns a sentence after a space, or an empty string if there are no effects.</summary>
    public string ToText() =>
        _effects.Count == 0 ? "" : $" These effects remain: {string.Join(", ", _effects.Select(Describe))}.";

    private static string Describe((string Function, string Program, long Count) effect)
    {
        string count = effect.Count.ToString("N0", CultureInfo.InvariantCulture);
        if (effect.Function == Others)
            return $"and {count} more";
        string owner = effect.Program.Length == 0 ? "" : $" of '{Excerpt.Of(effect.Program)}'";
        return $"{Excerpt.Of(effect.Function)}(){owner}{(effect.Count == 1 ? "" : $" {count} times")}";
    }
}
