using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Programs;

/// <summary>The labels of a program, which its host indexes.</summary>
/// <remarks>
/// They are one string in the program's own memory, with a line <c>key=value</c> for each, in the order of the keys. So
/// they are replayed, undone, restored and upgraded with its variables, and a host notices a change by comparing.
/// </remarks>
internal static class ProgramLabels
{
    /// <summary>The host indexes every label, and each change rewrites all labels of the program.</summary>
    public const int MaxCount = 16;

    /// <summary>Bounds the size of an entry in the host's index of labels.</summary>
    public const int MaxKeyLength = 64;

    /// <summary>Bounds the size of an entry in the host's index of labels.</summary>
    public const int MaxValueLength = 200;

    private const string Key = "iridium.labels";

    /// <summary>Pays for checking and storing one label. A flat price suffices, as labels are short.</summary>
    private const int LabelFuel = 100;

    public static string Of(ValueMachine? machine) => machine?.Singletons?.Get(Key).String ?? "";

    public static bool IsKey(string key) =>
        key.Length is > 0 and <= MaxKeyLength
        && key.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-');

    public static bool IsValue(string value) => value.Length <= MaxValueLength && !value.Any(char.IsControl);

    /// <returns>Null if the text is not one that <c>label()</c> can have written.</returns>
    [Bounded("It rejects a text that is longer than MaxCount labels first.")]
    public static SortedDictionary<string, string>? Parse(string text)
    {
        if (text.Length > MaxCount * (MaxKeyLength + MaxValueLength + 2))
            return null;
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split('=', 2) is not [var key, var value] || !IsKey(key) || !IsValue(value))
                return null;
            labels[key] = value;
        }
        return labels.Count <= MaxCount ? labels : null;
    }

    /// <summary>Implements <c>label(**labels)</c>, which changes all of the given labels or none.</summary>
    [Bounded("It charges for each given label, and a program has at most MaxCount short ones.")]
    public static Value Set(ref NativeCall call)
    {
        string before = Of(call.Machine);
        call.Work(LabelFuel + before.Length);
        SortedDictionary<string, string> labels = Parse(before) ?? new(StringComparer.Ordinal);
        var given = call[0].Ref as DictObject;
        for (int index = 0; index < given?.End; index++)
        {
            call.Work(LabelFuel);
            if (!given.IsAt(index))
                continue;
            Value value = PlainData.Unwrap(given.ItemAt(index));
            if (given.KeyAt(index).String is not { } key || !IsKey(key))
                return call.ValueError("a label's name is 1 to 64 of A-Z a-z 0-9 . _ -");
            if (value.IsNone)
                labels.Remove(key);
            else if (value.String is not { } text)
                return call.TypeError($"the label '{key}' must be a str, or None to remove it");
            else if (!IsValue(text))
                return call.ValueError(
                    $"the label '{key}' must have at most 200 characters, and no control characters"
                );
            else
                labels[key] = text;
        }
        if (labels.Count > MaxCount)
            return call.ValueError("a program can have 16 labels; remove one with label(name=None)");
        string after = string.Concat(labels.Select(label => $"{label.Key}={label.Value}\n"));
        if (after != before)
            call.Machine.AddSingleton(Key, call.NewString(after));
        return Value.None;
    }
}
