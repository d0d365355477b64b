namespace Iridium.Palladium.Errors;

/// <summary>The sort of an error, named as Python names it.</summary>
public enum SourceErrorKind
{
    SyntaxError,
    IndentationError,
    TabError,

    /// <summary>An imported module is neither among the program's files nor in the library.</summary>
    ModuleNotFoundError,

    /// <summary>A module does not have what is imported from it.</summary>
    ImportError,

    /// <summary>A module or class of the library does not have what is asked of it.</summary>
    AttributeError,

    /// <summary>Nothing defines a name. The program can run all the same, up to there.</summary>
    NameError,

    /// <summary>A function that programs may not call, such as <c>open</c>.</summary>
    PermissionError,

    /// <summary>A function of the host or the library does not take these arguments.</summary>
    TypeError,

    /// <summary>Code that is allowed, and does not do what it seems to.</summary>
    SyntaxWarning,

    /// <summary>A coroutine is made and never awaited.</summary>
    RuntimeWarning,

    /// <summary>An encoding of Python is not there.</summary>
    LookupError,
}
