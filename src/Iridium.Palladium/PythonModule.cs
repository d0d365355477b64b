namespace Iridium.Palladium;

/// <summary>One module of a multi-file program.</summary>
/// <param name="Text">The source code.</param>
/// <param name="File">The file name shown in errors and tracebacks.</param>
/// <param name="IsPackage">Whether the module is the <c>__init__.py</c> of a package.</param>
public sealed record PythonModule(string Text, string File, bool IsPackage = false)
{
    /// <summary>Whether this is a <c>.pyi</c> stub, which declares functions that the host implements.</summary>
    internal bool IsStub => File.EndsWith(".pyi", StringComparison.OrdinalIgnoreCase);
}
