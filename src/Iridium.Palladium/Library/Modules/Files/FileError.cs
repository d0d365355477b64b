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
    extension(FileError error)
    {
        public string Text =>
            error switch
            {
                FileError.NotFound => "No such file or directory",
                FileError.BadDescriptor => "Bad file descriptor",
                FileError.ReadOnly => "Permission denied",
                FileError.Busy => "Device or resource busy",
                FileError.Exists => "File exists",
                FileError.NotDirectory => "Not a directory",
                FileError.IsDirectory => "Is a directory",
                FileError.NoSpace => "No space left on device",
                FileError.NameTooLong => "File name too long",
                FileError.NotEmpty => "Directory not empty",
                FileError.Stale => "Stale file handle",
                _ => "Invalid argument",
            };

        private ErrorKind Kind =>
            error switch
            {
                FileError.NotFound => ErrorKind.FileNotFoundError,
                FileError.ReadOnly => ErrorKind.PermissionError,
                FileError.Exists => ErrorKind.FileExistsError,
                FileError.NotDirectory => ErrorKind.NotADirectoryError,
                FileError.IsDirectory => ErrorKind.IsADirectoryError,
                _ => ErrorKind.OSError,
            };
    }

    /// <summary>Completes a call with None, or with the <c>OSError</c> for an error.</summary>
    /// <param name="path">The exception's <c>filename</c>, if it has one.</param>
    /// <param name="target">The exception's <c>filename2</c>, if it has one.</param>
    public static Value Complete(ref NativeCall call, FileError error, Value path = default, Value target = default)
    {
        if (error == FileError.None)
            return Value.None;
        call.Meter.Take(TupleObject.BytesFor(2));
        var exception = new ExceptionObject(Classes.Of(error.Kind))
        {
            Arguments = new TupleObject((long)error, error.Text),
        };
        if (path.IsBound)
            call.Machine.With(exception, "filename", path);
        if (target.IsBound)
            call.Machine.With(exception, "filename2", target);
        return call.Raise(exception);
    }
}
