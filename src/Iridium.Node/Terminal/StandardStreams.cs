using System.Runtime.InteropServices;
using System.Text;
using Iridium.Actors;
using Iridium.Node.Options;
using Microsoft.Win32.SafeHandles;

namespace Iridium.Node.Terminal;

/// <summary>
/// Standard streams with Unix behavior. .NET's own ignore a broken pipe (<c>iridium … | head -1</c> would run forever),
/// and mistake one of the runtime's descriptors for a stream that was closed (<c>iridium &gt;&amp;-</c>).
/// </summary>
internal static class StandardStreams
{
    private static readonly UTF8Encoding _encoding = new(encoderShouldEmitUTF8Identifier: false);
    private static volatile bool _isEnding;

    /// <summary>Standard input, which is empty if it was closed when the process started.</summary>
    public static TextReader Input => IsClosed(0) ? TextReader.Null : new InputReader();

    /// <summary>
    /// Whether standard input is closed or <c>/dev/null</c>, as under a service manager or in the background of a
    /// script.
    /// </summary>
    public static bool HasNoInput => IsClosed(0) || (Console.IsInputRedirected && IsNullDevice());

    /// <summary>Opens standard input as bytes.</summary>
    public static Stream OpenInput() => IsClosed(0) ? Stream.Null : Console.OpenStandardInput();

    /// <summary>
    /// Makes <see cref="Console.Out"/> throw <see cref="OutputLostException"/> on a write error.
    /// <see cref="Console.Error"/> ignores errors, because there is nowhere to report them.
    /// </summary>
    public static void Open()
    {
        if (OperatingSystem.IsWindows())
        {
            UseUtf8OnWindows();
            return;
        }
        Console.SetOut(new StreamWriter(new DescriptorStream(1, IsClosed(1)), _encoding, 16 * 1024));
        Console.SetError(
            new StreamWriter(new DescriptorStream(2, IsClosed(2)) { IgnoresErrors = true }, _encoding)
            {
                AutoFlush = true,
            }
        );
    }

    /// <summary>
    /// Marks the process as exiting: from now on, output is dropped if its reader blocks for a second.
    /// </summary>
    public static void StopWaiting() => _isEnding = true;

    /// <summary>
    /// Makes the streams UTF-8, as on other systems. By default they have a legacy code page, which lacks most
    /// characters.
    /// </summary>
    private static void UseUtf8OnWindows()
    {
        // The console's code pages outlive this process, so they are restored.
        if (!Console.IsInputRedirected)
        {
            Encoding input = Console.InputEncoding;
            Console.InputEncoding = _encoding;
            AppDomain.CurrentDomain.ProcessExit += (_, _) => Restore(() => Console.InputEncoding = input);
        }
        if (!Console.IsOutputRedirected || !Console.IsErrorRedirected)
        {
            Encoding output = Console.OutputEncoding;
            Console.OutputEncoding = _encoding;
            AppDomain.CurrentDomain.ProcessExit += (_, _) => Restore(() => Console.OutputEncoding = output);
        }
        Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), _encoding) { AutoFlush = true });
        Console.SetError(new StreamWriter(Console.OpenStandardError(), _encoding) { AutoFlush = true });

        static void Restore(Action setEncoding)
        {
            try
            {
                setEncoding();
            }
            catch (IOException)
            {
                // The console has been closed.
            }
        }
    }

    /// <summary>
    /// Returns whether a descriptor was closed at startup. The runtime then reuses its number, with the flag
    /// <c>O_CLOEXEC</c>, which an inherited descriptor cannot have.
    /// </summary>
    private static bool IsClosed(int descriptor)
    {
        const int CloseOnExec = 0x80000;
        if (!OperatingSystem.IsLinux())
            return false;
        try
        {
            string flags = File.ReadLines($"/proc/self/fdinfo/{descriptor}").First(line => line.StartsWith("flags:"));
            return (Convert.ToInt32(flags["flags:".Length..].Trim(), fromBase: 8) & CloseOnExec) != 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>
    /// Unlike a pipe or a terminal, the device can seek. An empty file looks the same, and has no commands either.
    /// </summary>
    private static bool IsNullDevice()
    {
        if (OperatingSystem.IsWindows())
            return false;
        try
        {
            using var input = new SafeFileHandle(0, ownsHandle: false);
            return RandomAccess.GetLength(input) == 0;
        }
        catch (Exception failure) when (failure is NotSupportedException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Writes directly to an inherited file descriptor, which other processes may share.</summary>
    private sealed class DescriptorStream(int descriptor, bool isClosed) : ForwardStream
    {
        /// <summary>Whether write errors are ignored.</summary>
        public bool IgnoresErrors { get; init; }

        // The values of EPIPE, EINTR, POLLOUT and EAGAIN. Only the last differs between Linux and the BSDs.
        private const int BrokenPipe = 32;
        private const int Interrupted = 4;
        private const short Writable = 4;
        private static readonly int TryAgain = OperatingSystem.IsLinux() ? 11 : 35;

        /// <summary>PIPE_BUF: the bytes that a writable pipe accepts without blocking.</summary>
        private const int PipeBytes = 4096;

        private bool _isGivenUp;

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (isClosed && IgnoresErrors)
                return;
            if (isClosed && buffer.Length > 0)
                throw new OutputLostException("it is closed", readerHasGone: false);
            while (buffer.Length > 0 && AwaitReader())
            {
                nint written = Write(descriptor, in buffer[0], Math.Min(buffer.Length, PipeBytes));
                int error = written < 0 ? Marshal.GetLastPInvokeError() : 0;
                if (error is Interrupted)
                    continue;
                // Another process has made the terminal or pipe non-blocking.
                if (error == TryAgain)
                    Thread.Sleep(1);
                else if (error != 0 && IgnoresErrors)
                    return;
                else if (error != 0)
                    throw new OutputLostException(Marshal.GetPInvokeErrorMessage(error), error == BrokenPipe);
                else
                    buffer = buffer[(int)written..];
            }
        }

        public override void Flush() { }

        private bool AwaitReader()
        {
            var wanted = new PollDescriptor(descriptor, Writable, Happened: 0);
            while (!_isGivenUp)
            {
                int ready = Poll(ref wanted, count: 1, milliseconds: 1000);
                if (ready == 0)
                    _isGivenUp = _isEnding;
                else if (ready > 0 || Marshal.GetLastPInvokeError() != Interrupted)
                    return true;
            }
            return false;
        }

        private record struct PollDescriptor(int Descriptor, short Events, short Happened);

        [DllImport("libc", EntryPoint = "poll", SetLastError = true)]
        private static extern int Poll(ref PollDescriptor first, nuint count, int milliseconds);

        [DllImport("libc", EntryPoint = "write", SetLastError = true)]
        private static extern nint Write(int descriptor, in byte first, nint count);
    }

    /// <summary>Reads standard input. An unreadable one, such as a directory, counts as ended.</summary>
    private sealed class InputReader : TextReader
    {
        private readonly Stream? _redirected = Console.IsInputRedirected ? Console.OpenStandardInput() : null;
        private readonly Decoder _decoder = _encoding.GetDecoder();

        public override int Read(char[] buffer, int index, int count)
        {
            try
            {
                if (_redirected is not null)
                    return Decode(_redirected, buffer.AsSpan(index, count));
                return Console.In.Read(buffer, index, 1);
            }
            catch (IOException broken)
            {
                Console.Error.WriteLine($"iridium: standard input cannot be read: {broken.Message}");
                return 0;
            }
        }

        // A StreamReader can block for more input although it has buffered a whole line.
        private int Decode(Stream from, Span<char> text)
        {
            // The decoder can hold up to three bytes from the previous read.
            Span<byte> bytes = stackalloc byte[text.Length - 3];
            while (true)
            {
                int read = from.Read(bytes);
                int length = _decoder.GetChars(bytes[..read], text, flush: read == 0);
                if (length > 0 || read == 0)
                    return length;
            }
        }
    }
}

/// <summary>Standard output can no longer be written.</summary>
/// <param name="reason">The operating system's error message.</param>
/// <param name="readerHasGone">Whether the reader closed the pipe, which is not an error.</param>
public sealed class OutputLostException(string reason, bool readerHasGone) : IOException(reason)
{
    /// <summary>Reports the failure on standard error, unless the reader simply closed the pipe.</summary>
    /// <returns>The process's exit code.</returns>
    public ExitCode Report()
    {
        if (readerHasGone)
            return ExitCode.ReaderGone;
        var error = new UserError(
            $"the output cannot be written: {Message}",
            "standard output",
            "free some disk space, or redirect the output",
            ExitCode.OutputLost
        );
        Console.Error.Write(error.ToText());
        return error.Code;
    }
}
