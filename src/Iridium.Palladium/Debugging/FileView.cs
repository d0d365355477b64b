using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Iridium.Palladium.Library.Modules.Files;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Debugging;

/// <summary>How the variable view shows the files that a program has written, and their directories.</summary>
internal static class FileView
{
    /// <summary>A file is shown in pieces, so that viewing a large one does not format all of it.</summary>
    private const int PieceBytes = 2000;

    /// <summary>Returns the root directory, or an unbound value if the program has written nothing.</summary>
    public static Value RootOf(ValueMachine machine) =>
        FileSystem.Of(machine) is { Root: { Entries.Count: > 0 } root } ? root : default(Value);

    public static string TypeOf(FileNode node) => node.Entries is null ? "file" : "directory";

    public static string Preview(FileNode node) =>
        node.Entries is null ? Count(node.Content.Length, "byte", "bytes") : Count(CountOf(node), "entry", "entries");

    private static string Count(int count, string singular, string plural) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {(count == 1 ? singular : plural)}");

    /// <summary>The number of a directory's entries, or of a file's pieces.</summary>
    public static int CountOf(FileNode node) =>
        node.Entries?.Count ?? (node.Content.Length + PieceBytes - 1) / PieceBytes;

    /// <summary>Returns a piece of a file as text, or in hexadecimal if it is not UTF-8.</summary>
    public static VariableTree.Child PieceOf(FileNode file, int index)
    {
        int start = StartOf(file.Content, index);
        ReadOnlySpan<byte> piece = file.Content[start..StartOf(file.Content, index + 1)];
        bool isText = Utf8.IsValid(piece) && !piece.Contains((byte)0);
        string shown = isText ? Encoding.UTF8.GetString(piece) : Convert.ToHexStringLower(piece);
        return new($"[{start}:]", $"{{{index}}}", shown);
    }

    /// <summary>A piece begins at the next whole character.</summary>
    private static int StartOf(ReadOnlySpan<byte> content, int index)
    {
        int start = (int)Math.Min((long)index * PieceBytes, content.Length);
        int last = index == 0 ? 0 : Math.Min(start + 3, content.Length);
        while (start < last && (content[start] & 0xC0) == 0x80)
            start++;
        return start;
    }
}
