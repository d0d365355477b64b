using System.IO.Hashing;
using System.Runtime.InteropServices;
using Iridium.Palladium;
using Iridium.Runtime.Wire;
using Iridium.Vm.Values;

/// <summary>
/// Writes <see cref="LibraryStrings.FindLiteral"/>. It searches a hash table with linear probing, which is a
/// <c>switch</c>, so that a worker has nothing to build.
/// </summary>
internal static class LiteralTable
{
    public static string Write()
    {
        Type[] owners = [typeof(LibraryStrings), typeof(PythonScript), typeof(PythonModule), typeof(WireFormat)];
        string[] literals = [.. owners.SelectMany(type => LibraryStrings.LiteralsOf(type.Assembly)).Distinct()];
        uint slots = (uint)literals.Length * 3 / 2;
        SortedDictionary<uint, string> table = [];
        foreach (string literal in literals)
        {
            uint slot = XxHash32.HashToUInt32(MemoryMarshal.AsBytes(literal.AsSpan())) % slots;
            while (!table.TryAdd(slot, literal))
                slot++;
        }
        return $$"""
            private static string FindLiteral(string text)
            {
                if (text.Length > {{literals.Max(literal => literal.Length)}})
                    return null;
                ReadOnlySpan<byte> bytes = System.Runtime.InteropServices.MemoryMarshal.AsBytes(text.AsSpan());
                uint slot = System.IO.Hashing.XxHash32.HashToUInt32(bytes) % {{slots}};
                while (LiteralAt(slot++) is { } literal)
                    if (literal == text)
                        return literal;
                return null;
            }

            private static string LiteralAt(uint slot)
            {
                switch (slot)
                {
                    {{string.Join("\n", table.Select(entry => $"case {entry.Key}: return {Quote(entry.Value)};"))}}
                    default: return null;
                }
            }
            """;
    }

    private static string Quote(string text) => $"\"{string.Concat(text.Select(unit => $"\\u{(int)unit:X4}"))}\"";
}
