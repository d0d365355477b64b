using Iridium.Node.Programs;
using Iridium.Node.Shell;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Tests.Programs;

/// <summary>Includes are resolved relative to the including file.</summary>
public sealed class IncludedFilesTests : IDisposable
{
    private const int MaxBytes = 1 << 16;
    private readonly string _folder = Directory.CreateTempSubdirectory("iridium-include-").FullName;

    public void Dispose()
    {
        if (Directory.Exists(_folder))
            Directory.Delete(_folder, recursive: true);
    }

    private string Write(string name, string text)
    {
        string path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }

    private static AssemblyResult Assemble(string path, Action? between = null)
    {
        SourceFile found = new SourceFiles().Read(path, MaxBytes);
        between?.Invoke();
        return Assembler.Assemble(
            found.Bytes.Span,
            found.Name,
            new AssemblerOptions
            {
                Include = (included, by) =>
                    found.Includes.FirstOrDefault(one => one.Path == included && one.IncludedBy == by)?.Source,
            }
        );
    }

    [Fact]
    public void A_path_starts_at_the_file_that_includes_and_everything_is_read_at_once()
    {
        Write("lib/deep/one.iasm", ".equ ONE #1\n");
        Write("lib/both.iasm", ".include 'deep/one.iasm'\n.include '../two.iasm'\n");
        Write("two.iasm", ".equ TWO #2\n");
        string main = Write("main.iasm", ".include 'lib/both.iasm'\n.data\n.code\nload $0 #(ONE+TWO)\nhlt");
        AssemblyResult result = Assemble(main, () => Directory.Delete(_folder, recursive: true));
        Assert.True(result.Succeeded, result.ErrorText());
        Assert.Equal(3, result.Image[^5]);
    }

    [Fact]
    public void An_error_names_the_included_file_and_a_missing_one_is_an_error()
    {
        Write("lib/bad.iasm", ".data\n.code\nincc $0\n");
        string bad = Write("bad-main.iasm", ".include 'lib/bad.iasm'\n");
        Assert.Contains(Path.Combine("lib", "bad.iasm") + ":3:1", Assemble(bad).ErrorText());
        string missing = Write("missing.iasm", ".include 'nowhere.iasm'\n.data\n.code\nhlt");
        Assert.Contains("there is no source 'nowhere.iasm'", Assemble(missing).ErrorText());
        string itself = Write("itself.iasm", ".include 'itself.iasm'\n.data\n.code\nhlt");
        Assert.Contains("does it include itself?", Assemble(itself).ErrorText());
    }

    [Fact]
    public void A_binary_or_oversized_file_is_not_included()
    {
        string image = Write("image.bin", "");
        File.WriteAllBytes(image, [45, 50, 49, 45, 0, 1]);
        Write("long.iasm", new string(' ', MaxBytes + 1));
        string main = Write("main.iasm", ".include 'image.bin'\n.include 'long.iasm'\n.data\n.code\nhlt");
        AssemblyResult result = Assemble(main);
        Assert.Equal(
            ["this line is not UTF-8 text", "there is no source 'long.iasm'"],
            result.Diagnostics.Select(error => error.Message)
        );
    }
}
