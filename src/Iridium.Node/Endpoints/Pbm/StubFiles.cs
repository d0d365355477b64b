using System.Text.Json;
using System.Text.RegularExpressions;

namespace Iridium.Node.Endpoints;

/// <summary>Writes what a node says that programs may import from it: editors and <c>iridium check</c> read the
/// files.</summary>
internal static partial class StubFiles
{
    /// <param name="answer">Of <c>program stubs</c>, as JSON.</param>
    /// <returns>The files, in the order of the answer.</returns>
    public static IReadOnlyList<string> Write(string answer, string folder)
    {
        var files = new List<string>();
        foreach (string line in answer.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            // The node is trusted with texts, not with places outside of the folder.
            if (JsonSerializer.Deserialize(line, PbmJson.Default.PbmReply) is not PbmReply.Stub stub
                || !ModuleFile().IsMatch(stub.File)) continue;
            string file = Path.Combine(folder, stub.File);
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
            File.WriteAllText(file, stub.Text);
            files.Add(file);
        }
        return files;
    }

    [GeneratedRegex(@"^\w+(/\w+)*\.pyi\z")]
    private static partial Regex ModuleFile();
}
