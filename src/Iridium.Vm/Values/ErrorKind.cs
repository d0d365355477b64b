namespace Iridium.Vm.Values;

/// <summary>
/// The exceptions that the VM and native functions raise, by their Python names. <see cref="Classes.Of(ErrorKind)"/>
/// returns the class.
/// </summary>
internal enum ErrorKind
{
    BaseException, Exception,
    SystemExit, KeyboardInterrupt, GeneratorExit,
    StopIteration, StopAsyncIteration,
    ArithmeticError, FloatingPointError, OverflowError, ZeroDivisionError,
    AssertionError, AttributeError, BufferError, EOFError,
    ImportError, ModuleNotFoundError,
    LookupError, IndexError, KeyError,
    MemoryError, NameError, UnboundLocalError,
    OSError, BlockingIOError, ConnectionError, BrokenPipeError, ConnectionAbortedError, ConnectionRefusedError,
    ConnectionResetError, FileExistsError, FileNotFoundError, InterruptedError, IsADirectoryError, NotADirectoryError,
    PermissionError, TimeoutError, ChildProcessError, ProcessLookupError,
    RuntimeError, NotImplementedError, RecursionError,
    SyntaxError, IndentationError, TabError,
    SystemError, TypeError, ReferenceError,
    ValueError, UnicodeError, UnicodeDecodeError, UnicodeEncodeError, UnicodeTranslateError,
    Warning, DeprecationWarning, PendingDeprecationWarning, RuntimeWarning, SyntaxWarning, UserWarning, FutureWarning,
    ImportWarning, UnicodeWarning, BytesWarning, ResourceWarning, EncodingWarning,
}
