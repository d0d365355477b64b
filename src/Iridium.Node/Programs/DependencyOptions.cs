using System.CommandLine;
using Iridium.Palladium;

namespace Iridium.Node.Programs;

/// <summary>The options <c>--packages</c> and <c>--data</c> of the commands that compile Python.</summary>
internal sealed class DependencyOptions
{
    private readonly Option<string[]> _packages = new("--packages")
    {
        Description = "A wheel, a folder of wheels, or a folder made by `pip install --target`; can be repeated",
        HelpName = "path",
    };

    private readonly Option<string[]> _data = new("--data")
    {
        Description = "A file or folder that the program can read; can be repeated",
        HelpName = "path",
    };

    public Option[] All => [_packages, _data];

    public PythonDependencies Read(ParseResult parsed) =>
        new()
        {
            Packages = [.. (parsed.GetValue(_packages) ?? []).Select(SourceFiles.Expand)],
            Data = [.. (parsed.GetValue(_data) ?? []).Select(SourceFiles.Expand)],
        };
}
