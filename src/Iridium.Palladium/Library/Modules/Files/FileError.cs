using Iridium.Vm.Values;

namespace Iridium.Palladium.Library.Modules.Files;

/// <summary>The outcome of a file operation, as the error number of Linux.</summary>
internal enum FileError
{
    None = 0,
    NotFound = 2,
    BadDescriptor = 9,
    ReadOnly = 13,
    Busy = 16,
    Exists = 17,
    NotDirectory = 20,
    IsDirectory = 21,
    Invalid = 22,
    NoSpace = 28,
    NameTooLong = 36,
    NotEmpty = 39,
    Stale = 116,
}

/// <summary>Turns a <see cref="FileError"/> into the exception that CPython raises.</summary>
internal static class FileErrors
{
    private static (ErrorKind Kind, string Text) Describe(FileError error) =>
        error switch
        {
            FileError.NotFound => (ErrorKind.FileNotFoundError, "No such file or directory"),
            FileError.BadDescriptor => (ErrorKind.OSError, "Bad file descriptor"),
            FileError.ReadOnly => (ErrorKind.PermissionError, "Permission denied"),
            FileError.Busy => (ErrorKind.OSError, "Device or resource busy"),
            FileError.Exists => (ErrorKind.FileExistsError, "File exists"),
            FileError.NotDirectory => (ErrorKind.NotADirectoryError, "Not a directory"),
            FileError.IsDirectory => (ErrorKind.IsADirectoryError, "Is a directory"),
            FileError.NoSpace => (ErrorKind.OSError, "No space left on device"),
            FileError.NameTooLong => (ErrorKind.OSError, "File name too long"),
            FileError.NotEmpty => (ErrorKind.OSError, "Directory not empty"),
            FileError.Stale => (ErrorKind.OSError, "Stale file handle"),
            _ => (ErrorKind.OSError, "Invalid argument"),
        };

    /// <summary>Completes a call with None, or with the <c>OSError</c> for an error.</summary>
    /// <param name="path">The exception's <c>filename</c>, if it has one.</param>
    /// <param name="target">The exception's <c>filename2</c>, if it has one.</param>
    public static Value Complete(ref NativeCall call, FileError error, Value path = default, Value target = default)
    {
        if (error == FileError.None)
            return Value.None;
        call.Meter.Take(TupleObject.BytesFor(2));
        (ErrorKind kind, string text) = Describe(error);
        var exception = new ExceptionObject(Classes.Of(kind)) { Arguments = new TupleObject((long)error, text) };
        if (path.IsBound)
            call.Machine.With(exception, "filename", path);
        if (target.IsBound)
            call.Machine.With(exception, "filename2", target);
        return call.Raise(exception);
    }
}
