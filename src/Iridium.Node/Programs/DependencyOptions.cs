using System.CommandLine;
using Iridium.Node.Options;
using Iridium.Palladium;

namespace Iridium.Node.Programs;

/// <summary>The options <c>--packages</c> and <c>--data</c> of the commands that compile Python.</summary>
internal sealed class DependencyOptions
{
    private readonly ValueOption<string[]> _packages = new(
        "--packages",
        "path",
        "A wheel, a folder of wheels, or a folder made by `pip install --target`; can be repeated"
    );

    private readonly ValueOption<string[]> _data = new(
        "--data",
        "path",
        "A file or folder that the program can read; can be repeated"
    );

    public Option[] All => [_packages, _data];

    public PythonDependencies Read(ParseResult parsed) =>
        new()
        {
            Packages = [.. (parsed.GetValue(_packages) ?? []).Select(SourceFiles.Expand)],
            Data = [.. (parsed.GetValue(_data) ?? []).Select(SourceFiles.Expand)],
        };
}
