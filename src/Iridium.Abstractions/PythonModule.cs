namespace Iridium.Palladium;

/// <summary>One module of a multi-file program.</summary>
public sealed record PythonModule
{
    /// <summary>Creates a module from its text and its file name.</summary>
    public PythonModule(string text, string file, bool isPackage = false) =>
        (Text, File, IsPackage) = (text, file, isPackage);

    /// <summary>The source code.</summary>
    public string Text { get; init; }

    /// <summary>The file name shown in errors and tracebacks.</summary>
    public string File { get; init; }

    /// <summary>Whether the module is the <c>__init__.py</c> of a package.</summary>
    public bool IsPackage { get; init; }

    /// <summary>Whether this is a <c>.pyi</c> stub, which declares functions that the host implements.</summary>
    internal bool IsStub => File.EndsWith(".pyi", StringComparison.OrdinalIgnoreCase);
}
