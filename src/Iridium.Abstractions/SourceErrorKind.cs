namespace Iridium.Palladium.Errors;

/// <summary>The kind of a <see cref="SourceError"/>, named after the corresponding Python exception.</summary>
public enum SourceErrorKind
{
    /// <summary>The source is not valid Python, or uses an unsupported language feature.</summary>
    SyntaxError = 0,

    /// <summary>A line is indented incorrectly.</summary>
    IndentationError = 1,

    /// <summary>Indentation mixes tabs and spaces inconsistently.</summary>
    TabError = 2,

    /// <summary>An imported module is neither in the program's files nor in the library.</summary>
    ModuleNotFoundError = 3,

    /// <summary>A module does not define a name that is imported from it.</summary>
    ImportError = 4,

    /// <summary>A library module, a class or an event does not have the requested attribute.</summary>
    AttributeError = 5,

    /// <summary>A name is not defined. The program can still run until it reaches that name.</summary>
    NameError = 6,

    /// <summary>The program calls a forbidden function, such as <c>open</c>.</summary>
    PermissionError = 7,

    /// <summary>A host or library function does not accept the given arguments.</summary>
    TypeError = 8,

    /// <summary>The code is valid but does not do what it appears to do.</summary>
    SyntaxWarning = 9,

    /// <summary>The code is probably a mistake, such as a coroutine that is never awaited.</summary>
    RuntimeWarning = 10,

    /// <summary>A Python encoding is not supported, or an event's data has no such key.</summary>
    LookupError = 11,

    /// <summary>
    /// Something unsupported in an imported module or on a guarded line. It raises an exception if it runs.
    /// </summary>
    UnsupportedWarning = 12,
}
