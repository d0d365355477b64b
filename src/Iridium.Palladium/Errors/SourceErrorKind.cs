namespace Iridium.Palladium.Errors;

/// <summary>The kind of a <see cref="SourceError"/>, named after the corresponding Python exception.</summary>
public enum SourceErrorKind
{
    /// <summary>The source is not valid Python, or uses an unsupported language feature.</summary>
    SyntaxError,

    /// <summary>A line is indented incorrectly.</summary>
    IndentationError,

    /// <summary>Indentation mixes tabs and spaces inconsistently.</summary>
    TabError,

    /// <summary>An imported module is neither in the program's files nor in the library.</summary>
    ModuleNotFoundError,

    /// <summary>A module does not define a name that is imported from it.</summary>
    ImportError,

    /// <summary>A library module or class does not have the requested attribute.</summary>
    AttributeError,

    /// <summary>A name is not defined. The program can still run until it reaches that name.</summary>
    NameError,

    /// <summary>The program calls a forbidden function, such as <c>open</c>.</summary>
    PermissionError,

    /// <summary>A host or library function does not accept the given arguments.</summary>
    TypeError,

    /// <summary>The code is valid but does not do what it appears to do.</summary>
    SyntaxWarning,

    /// <summary>A coroutine is created but never awaited.</summary>
    RuntimeWarning,

    /// <summary>A Python encoding is not supported.</summary>
    LookupError,

    /// <summary>
    /// Something unsupported in an imported module or on a guarded line. It raises an exception if it runs.
    /// </summary>
    UnsupportedWarning,
}
