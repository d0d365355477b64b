using System.Buffers.Binary;
using Iridium.Actors.Engine.Routing;
using Iridium.Palladium;
using Iridium.Runtime.Wire;

namespace Iridium.Actors.Engine.Workers;

/// <summary>
/// Exchanges frames with a worker over its standard input and output. It never blocks a thread on the worker.
/// </summary>
internal sealed class PipeTransport(Worker worker, Stream requests, Stream answers)
    : IWorkerTransport,
        IThreadPoolWorkItem
{
    /// <summary>
    /// The price of reading a byte from the pipe. Reads complete on any thread, so no thread's clock can measure them.
    /// </summary>
    private const double ReadNanosecondsPerByte = 1;

    /// <summary>The price of a small frame. Measuring it would take two system calls for each step.</summary>
    private const double SmallFrameNanosecondsPerByte = 20;

    private readonly WireWriter _frames = new();
    private readonly BufferedStream _answers = new(answers, 16 << 10);
    private readonly byte[] _header = new byte[WireWriter.HeaderBytes];
    private readonly byte[] _smallFrame = new byte[4 << 10];
    private bool _isWriting;

    /// <remarks>A worker that does not read its input then cannot make the node encode ever more for it.</remarks>
    public bool IsFull => _frames.Length > 1 << 20;

    public void Send(WorkerMessage message)
    {
        try
        {
            lock (_frames)
                _frames.Frame(message);
        }
        catch (Exception failure)
        {
            // The two ends may now disagree about the shared values. The caller holds the worker's lock.
            _ = Task.Run(() => worker.End($"the node could not encode a request: {failure.Message}"));
        }
    }

    public void Flush(bool isUrgent)
    {
        lock (_frames)
        {
            if (_isWriting)
                return;
            _isWriting = true;
        }
        // The actors that are queued before this work item add their requests to the same write.
        if (isUrgent)
            _ = WriteAsync();
        else
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => _ = WriteAsync();

    /// <summary>Connects the worker when it is ready, and passes on its answers until it closes its output.</summary>
    /// <param name="accept">Returns why a worker that is ready must not be used; null if it may be.</param>
    /// <exception cref="InvalidDataException">The worker has broken the protocol.</exception>
    public async Task ReadAsync(Func<WorkerReady, string?> accept)
    {
        while (await ReadLengthAsync().ConfigureAwait(false) is { } length)
        {
            bool isFirst = !worker.Ready.IsCompleted;
            if (length < 0 || length > worker.MaxFrameBytes)
                throw new InvalidDataException($"It announced a frame of {(uint)length:N0} bytes.");
            if (!isFirst && !worker.ExpectsAnswer)
                throw new InvalidDataException("It sent a frame although no request was waiting.");
            ByteWindow.Claim? room = isFirst || length < Worker.LargeFrameBytes ? null : worker.Answers.Ask(length);
            if (room is not null)
                await Task.WhenAny(room.Granted, worker.Lost).ConfigureAwait(false);
            Memory<byte> frame = length <= _smallFrame.Length ? _smallFrame.AsMemory(0, length) : new byte[length];
            if (
                await _answers.ReadAtLeastAsync(frame, length, throwOnEndOfStream: false).ConfigureAwait(false) < length
            )
                return;
            (Answer answer, TimeSpan cost) = Decode(frame);
            if (!isFirst)
                worker.Receive(answer, room, cost);
            else if (answer.Response is not WorkerReady ready)
                throw new InvalidDataException("It did not begin by saying that it is ready.");
            else if (accept(ready) is { } objection)
                worker.End(objection);
            else
                worker.Connect(this, ready);
        }
    }

    /// <returns>The answer, and what reading and decoding it has cost.</returns>
    private (Answer Answer, TimeSpan Cost) Decode(Memory<byte> frame)
    {
        if (frame.Length <= _smallFrame.Length)
            return (WireFormat.Read<Answer>(new WireReader(frame)), PriceOf(SmallFrameNanosecondsPerByte));
        TimeSpan start = ThreadBackstop.ThreadTime;
        TimeSpan pausedBefore = GC.GetTotalPauseDuration();
        Answer answer = WireFormat.Read<Answer>(new WireReader(frame));
        // A collection of the node's whole heap can run on this thread, and is not the tenant's to pay for.
        TimeSpan decoding = ThreadBackstop.ThreadTime - start - (GC.GetTotalPauseDuration() - pausedBefore);
        return (answer, PriceOf(ReadNanosecondsPerByte) + (decoding > TimeSpan.Zero ? decoding : TimeSpan.Zero));

        TimeSpan PriceOf(double nanosecondsPerByte) =>
            TimeSpan.FromMicroseconds(frame.Length * nanosecondsPerByte / 1000);
    }

    /// <returns>Null at the end of the stream.</returns>
    private async ValueTask<int?> ReadLengthAsync()
    {
        int read = await _answers
            .ReadAtLeastAsync(_header, _header.Length, throwOnEndOfStream: false)
            .ConfigureAwait(false);
        return read < _header.Length ? null : BinaryPrimitives.ReadInt32LittleEndian(_header);
    }

    private async Task WriteAsync()
    {
        try
        {
            while (TakeFrames() is { IsEmpty: false } frames)
            {
                await requests.WriteAsync(frames).ConfigureAwait(false);
                worker.Resume();
            }
        }
        catch (Exception closed) when (closed is IOException or ObjectDisposedException)
        {
            // The reader finds out why the worker has ended. One that has only closed its input meets its deadline.
        }
    }

    private ReadOnlyMemory<byte> TakeFrames()
    {
        lock (_frames)
        {
            _isWriting = _frames.Length > 0;
            return _isWriting ? _frames.Take() : default;
        }
    }
}
