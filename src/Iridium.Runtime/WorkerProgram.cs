using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Iridium.Runtime.Confinement;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Wire;
using Iridium.Runtime.Workers;
using Iridium.Vm.Jit;
using Microsoft.Win32.SafeHandles;

namespace Iridium.Runtime;

/// <summary>
/// The worker process. It confines itself, reports that it is ready, and then answers the frames on its standard input
/// until that ends.
/// </summary>
internal static class WorkerProgram
{
    /// <summary>The exit code of a worker that has reached the limit of its heap.</summary>
    public const int OutOfMemoryCode = 75;

    /// <summary>Identifies the assemblies that a worker consists of. A native worker keeps their ids.</summary>
    public static string Build =>
        $"{Engine.Current.ToText()} {typeof(WorkerProgram).Module.ModuleVersionId} "
        + $"{typeof(ProgramId).Module.ModuleVersionId}";

    public static int Main() => Run(WorkerWarmUp.PrepareManaged);

    /// <param name="prepare">Runs before any code of the VM, while the process can still open files.</param>
    public static int Run(Action<WorkerSettings> prepare)
    {
        if (Environment.GetEnvironmentVariable(WorkerSettings.Variable) is not { } text)
        {
            Console.Error.WriteLine("This is the worker process of Iridium. A node starts it when it needs one.");
            return 2;
        }
        var settings = WorkerSettings.Parse(text);
        string? unconfined = LinuxConfinement.Obstacle
            ?? LinuxConfinement.Restrict(settings.Parent, settings.AddressSpaceBytes);
        prepare(settings);
        Serve(settings, unconfined);
        return 0;
    }

    /// <remarks>It is not inlined, so that the process loads nothing before it starts itself again.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Serve(WorkerSettings settings, string? unconfined)
    {
        var input = new BufferedStream(OpenStandardStream(isInput: true), 64 << 10);
        var output = new AnswerStream(OpenStandardStream(isInput: false), settings.MaxFrameBytes);
        // Elsewhere than on Linux, a worker receives the Ctrl+C that is meant for its node.
        if (!OperatingSystem.IsLinux())
            Console.CancelKeyPress += (_, pressed) => pressed.Cancel = true;
        Action? lowerPriority = OperatingSystem.IsLinux() ? LinuxConfinement.YieldToCalls : null;
        bool usesJit = settings.UsesJit && JitEngine.IsSupported;
        var server = new RuntimeServer(settings.Threads, usesJit, output.Write, lowerPriority);
        if (LinuxConfinement.Obstacle is null)
            unconfined = LinuxConfinement.InstallFilter() ?? unconfined;
        output.Write(new Answer(0, new WorkerReady(Engine.Current.ToText(), unconfined)), hasMore: false);
        try
        {
            var shared = new SharedValues();
            while (TryServeNext(input, shared, server))
                continue;
        }
        catch (OutOfMemoryException)
        {
            Exit(OutOfMemoryCode);
        }
        Exit(0);
    }

    /// <returns>False if the node has closed the input.</returns>
    private static bool TryServeNext(Stream input, SharedValues shared, RuntimeServer server)
    {
        Span<byte> header = stackalloc byte[WireWriter.HeaderBytes];
        if (input.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) < header.Length)
            return false;
        var frame = new byte[BinaryPrimitives.ReadInt32LittleEndian(header)];
        if (input.ReadAtLeast(frame, frame.Length, throwOnEndOfStream: false) < frame.Length)
            return false;
        WorkerMessage message = WireFormat.Read<WorkerMessage>(new WireReader(frame, shared));
        if (message.Request is WorkerNotice.Trim)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        else
            server.Post(message);
        return true;
    }

    /// <remarks>
    /// On Unix, <see cref="Console"/> would duplicate the descriptor, and the filter allows writes only to 1 and 2.
    /// </remarks>
    private static Stream OpenStandardStream(bool isInput)
    {
        if (OperatingSystem.IsWindows())
            return isInput ? Console.OpenStandardInput() : Console.OpenStandardOutput();
        var handle = new SafeFileHandle(isInput ? 0 : 1, ownsHandle: false);
        var stream = new FileStream(handle, isInput ? FileAccess.Read : FileAccess.Write, bufferSize: 0);
        // The stream asks the system once whether it can seek, which the filter would forbid.
        _ = stream.CanSeek;
        return stream;
    }

    private static void Exit(int code)
    {
        if (OperatingSystem.IsLinux())
            LinuxConfinement.Exit(code);
        Environment.Exit(code);
    }

    /// <summary>
    /// Writes answers to the node. While more requests are waiting, a thread of its own writes them, so that several
    /// share one system call and none waits for the next request to end. It is thread-safe.
    /// </summary>
    private sealed class AnswerStream
    {
        /// <summary>Beyond this, the threads that answer wait for a node that does not read.</summary>
        private const int MaxUnwrittenBytes = 1 << 20;

        private readonly Stream _stream;
        private readonly int _maxFrameBytes;
        private readonly WireWriter _frames = new();
        private readonly Lock _writing = new();
        private readonly AutoResetEvent _flushRequested = new(false);

        public AnswerStream(Stream stream, int maxFrameBytes)
        {
            _stream = stream;
            _maxFrameBytes = maxFrameBytes;
            new Thread(FlushOnRequest) { Name = "iridium-writer", IsBackground = true }.UnsafeStart();
        }

        public void Write(Answer answer, bool hasMore)
        {
            // A heap that has been full cannot be trusted to have left every operation complete.
            if (answer.Response is RequestFailed { Kind: RequestFailure.OutOfMemory })
                Exit(OutOfMemoryCode);
            bool isFirst;
            bool isFull;
            lock (_frames)
            {
                isFirst = _frames.Length == 0;
                Append(answer);
                isFull = _frames.Length > MaxUnwrittenBytes;
            }
            if (!hasMore || isFull)
                Flush();
            else if (isFirst)
                _flushRequested.Set();
        }

        private void Append(Answer answer)
        {
            try
            {
                _frames.Frame(answer, _maxFrameBytes);
            }
            catch (OutOfMemoryException)
            {
                Exit(OutOfMemoryCode);
            }
            catch (Exception failure)
            {
                _frames.Frame(answer with { Response = new RequestFailed(RequestFailure.Bug, failure.Message) });
            }
        }

        private void FlushOnRequest()
        {
            while (true)
            {
                _flushRequested.WaitOne();
                Flush();
            }
        }

        private void Flush()
        {
            lock (_writing)
            {
                ReadOnlyMemory<byte> frames;
                lock (_frames)
                    frames = _frames.Take();
                try
                {
                    _stream.Write(frames.Span);
                }
                catch (IOException)
                {
                    // The node has gone.
                    Exit(0);
                }
            }
        }
    }
}
