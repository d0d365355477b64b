using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Iridium.Actors;

/// <summary>A program that runs, or ran, in the cluster: the alias of its node and a number that this node gives to no
/// other, not even after a restart. Written <c>node2/3</c>; a person may leave out the node where their own is
/// meant. A durable program moves: its name stands for the node, and its number is 0.</summary>
public readonly record struct Pid(string Node, long Number)
{
    /// <param name="text"><c>node2/3</c> or <c>3</c>.</param>
    /// <param name="here">The alias meant by a number alone.</param>
    public static bool TryParse(string text, string here, [NotNullWhen(true)] out Pid? pid)
    {
        int slash = text.LastIndexOf('/');
        string node = slash < 0 ? here : text[..slash];
        ReadOnlySpan<char> digits = text.AsSpan(slash + 1);
        bool ok = long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            && number > 0 && Alias.IsValid(node);
        pid = ok ? new Pid(node, number) : null;
        return ok;
    }

    public override string ToString() =>
        Number == 0 ? Node : string.Create(CultureInfo.InvariantCulture, $"{Node}/{Number}");
}
