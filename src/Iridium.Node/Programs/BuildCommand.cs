using Iridium.Node.Options;
using Iridium.Palladium;
using Iridium.Vm.Assembly;

namespace Iridium.Node.Programs;

/// <summary>Compiles a source file to an image: <c>iridium build order.py</c>.</summary>
internal static class BuildCommand
{
    private const string Extension = ".pie";

    /// <param name="image">The file to write; <see langword="null"/> to derive it from the source's name.</param>
    /// <param name="isShown">Whether to print the instructions instead.</param>
    public static ExitCode Run(
        string path,
        string? image,
        bool isShown,
        TextWriter output,
        TextWriter errors,
        PythonDependencies? dependencies = null
    )
    {
        if (LoadedProgram.Load(path, errors, dependencies: dependencies) is not { } program)
            return ExitCode.NotAProgram;
        if (isShown)
        {
            output.Write(PythonListing.Of(program.Image) ?? Disassembler.Listing(program.Image, program.Symbols));
            return ExitCode.Ok;
        }
        string file = image ?? Path.ChangeExtension(path, Extension);
        byte[] bytes = program.Image.ToBytes();
        try
        {
            File.WriteAllBytes(file, bytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UserErrorException(
                $"the image cannot be written: {error.Message}",
                file,
                "specify another file with --image",
                ExitCode.OutputLost
            );
        }
        output.WriteLine($"{file}: {bytes.Length} bytes");
        return ExitCode.Ok;
    }
}
