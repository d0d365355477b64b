using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Iridium.Client.Http;
using Iridium.Palladium;
using Iridium.Vm.Image;

namespace Iridium.Dashboard.Pages;

/// <summary>
/// The source that the editor has made of a version. A form has only the differences: <c>source</c> for the main
/// module, <c>file:PATH</c> for each other file that is changed or new, and <c>removed</c>.
/// </summary>
internal static partial class Draft
{
    private const string FilePrefix = "file:";

    [GeneratedRegex(@"\A([A-Za-z_]\w{0,99}/){0,9}[A-Za-z_]\w{0,99}\.py\z")]
    private static partial Regex ModulePath { get; }

    public static string NameOf(Visit visit) =>
        visit.Text("name") ?? (visit.Field("deployment") is { Length: > 0 } typed ? typed : "main");

    /// <summary>Returns the version that the editor was opened on; null for a new deployment.</summary>
    public static async Task<(int Version, ProgramSource Source)?> LoadOriginalAsync(Visit visit)
    {
        if (visit.Text("name") is not { } name)
            return null;
        int version = visit.Count("version")
            ?? (await visit.Client.GetDeploymentAsync(name, visit.Cancellation))?.Version
            ?? 0;
        if (version == 0)
            return null;
        ProgramSource source = await visit.Client.GetDeploymentHandle(name).GetSourceAsync(version, visit.Cancellation)
            ?? throw new BadHttpRequestException(T($"'{name}' is not written in Python, so it cannot be edited here."));
        return (version, source);
    }

    /// <summary>Returns the paths of the Python files other than the main module.</summary>
    public static IEnumerable<string> OtherFilesOf(ProgramSource source) =>
        source
            .Modules.Values.Select(module => module.File)
            .Union(source.Files.Keys)
            .Where(path => path != source.File && path.EndsWith(".py", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);

    public static string TextOf(ProgramSource source, string path) =>
        source.Modules.Values.FirstOrDefault(module => module.File == path)?.Text
        ?? (source.Files.TryGetValue(path, out ReadOnlyMemory<byte> bytes) ? Encoding.UTF8.GetString(bytes.Span) : "");

    /// <summary>Returns all files as texts that can be compared, the main module first. Null has none.</summary>
    /// <remarks>A module and a carried file can have one path and two texts, and neither may hide the other.</remarks>
    public static PythonModule[] FilesOf(ProgramSource? source) =>
        source is null
            ? []
            :
            [
                .. source
                    .Modules.Values.Select(module => (Path: module.File, module.Text))
                    .Concat(source.Files.Select(file => (Path: file.Key, Text: TextOf(file.Value.Span))))
                    .OrderBy(file => file.Path, StringComparer.Ordinal)
                    .Prepend((Path: source.File, source.Text))
                    .Distinct()
                    .GroupBy(file => file.Path)
                    .SelectMany(same =>
                        same.Select(
                            (file, at) => new PythonModule(file.Text, at == 0 ? file.Path : $"{file.Path} //{at + 1}")
                        )
                    ),
            ];

    /// <summary>Whether a stored draft changes only Python files, so that the editor loses nothing of it.</summary>
    public static bool IsOnlyCode(DeploymentDraft draft, ProgramSource? original) =>
        draft is { Settings: null or { Count: 0 }, Arguments: null, Grants: null, ExpireAfter: null }
        && DataOf(draft.ToSource()).SequenceEqual(DataOf(original));

    private static IEnumerable<PythonModule> DataOf(ProgramSource? source) =>
        FilesOf(source).Skip(1).Where(file => !ModulePath.IsMatch(file.File));

    private static string TextOf(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : $"SHA-256 {Convert.ToHexStringLower(Hashes.Instance.Sha256(bytes))}";

    public static async Task<ProgramSource> ReadAsync(Visit visit)
    {
        ProgramSource original = (await LoadOriginalAsync(visit))?.Source
            ?? new ProgramSource("", $"{NameOf(visit)}.py");
        IFormCollection form = visit.Context.Request.Form;
        Dictionary<string, string> texts = form
            .Keys.Where(key => key.StartsWith(FilePrefix, StringComparison.Ordinal))
            .ToDictionary(key => key[FilePrefix.Length..], visit.Field);
        string[] added = [.. texts.Keys.Except(OtherFilesOf(original))];
        if (Array.Find(added, path => path == original.File || !ModulePath.IsMatch(path)) is { } invalid)
            throw new BadHttpRequestException(
                T(
                    $"A new file cannot be named '{invalid}'. Choose a name that can be imported and that the main "
                        + $"module does not have, such as prices.py or tests/test_order.py."
                )
            );
        if (form.ContainsKey("source"))
            texts[original.File] = visit.Field("source");
        return Apply(original, texts, added, [.. form["removed"].OfType<string>()]);
    }

    /// <summary>
    /// A module can also be among the files that a program carries, and both must have the same text. New files are
    /// carried, so that a version keeps its tests although nothing imports them.
    /// </summary>
    private static ProgramSource Apply(
        ProgramSource original,
        Dictionary<string, string> texts,
        string[] added,
        HashSet<string> removed
    )
    {
        var files = original.Files.Where(file => !removed.Contains(file.Key)).ToDictionary();
        foreach (string path in texts.Keys.Where(files.ContainsKey).Concat(added))
            files[path] = Encoding.UTF8.GetBytes(texts[path]);
        return original with
        {
            Text = texts.GetValueOrDefault(original.File, original.Text),
            Modules = original
                .Modules.Where(one => !removed.Contains(one.Value.File))
                .ToDictionary(
                    one => one.Key,
                    one => one.Value with { Text = texts.GetValueOrDefault(one.Value.File, one.Value.Text) }
                ),
            Files = ProgramFiles.From(files),
        };
    }
}
