using Iridium.Actors.Engine.Routing;
using Iridium.Actors.Engine.Tenants;
using Iridium.AspNetCore.Access;
using Iridium.AspNetCore.Responses;

namespace Iridium.AspNetCore.Http;

/// <summary>
/// The body of an admitted request's response. What is written to it stays in memory for as long as the client takes to
/// read it, and counts against the tenant meanwhile.
/// </summary>
internal sealed class ChargedResponse(HttpContext context, Stream inner, RequestTicket ticket, TimeProvider time)
    : ForwardStream
{
    /// <summary>The server copies all that it is given, and only then waits for the client.</summary>
    private const int SliceBytes = 64 << 10;

    /// <summary>
    /// What a response holds besides its current write while it waits: the server's buffer, and the page of output or
    /// of programs that it is in the middle of.
    /// </summary>
    private const int WaitingBytes = 256 << 10;

    /// <summary>How long a response for which there is no room may wait. A client that reads needs less.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long a slice of a large response may take while other results wait for its room. A client that reads 13 KB a
    /// second needs less, and the calls that wait are still far from their default timeout.
    /// </summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(5);

    /// <summary>A stream can stay open for hours, so its entry cannot wait for its end.</summary>
    public RequestAudit? Audit { get; init; }

    /// <exception cref="ApiProblem">There is no room for the bytes, and none were written.</exception>
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        Audit?.Complete();
        long held = ticket.Bytes;
        // The writer also has what it has made these bytes from.
        long needed = 2L * buffer.Length;
        if (needed > held && !ticket.TryResize(needed))
        {
            ticket.NoteFull();
            throw ApiProblem.NoRoomForResponse(hasHadEffect: !HttpMethods.IsGet(context.Request.Method));
        }
        // Programs produce large results no faster than their clients read them.
        using ByteWindow.Claim? unread = buffer.Length > SliceBytes ? ticket.Account.Results.Hold(buffer.Length) : null;
        try
        {
            for (int start = 0; start < buffer.Length; start += SliceBytes)
            {
                ValueTask write = inner.WriteAsync(
                    buffer.Slice(start, Math.Min(SliceBytes, buffer.Length - start)),
                    cancellationToken
                );
                if (!write.IsCompleted)
                    ticket.ReleasePermit();
                bool isCovered = write.IsCompleted || ticket.Bytes >= WaitingBytes || ticket.TryResize(WaitingBytes);
                if (!isCovered)
                {
                    ticket.NoteFull();
                    await WaitBrieflyAsync(write.AsTask());
                }
                else if (unread is not null && !write.IsCompleted)
                    await WaitUnlessBlockingAsync(write.AsTask());
                else
                    await write;
            }
        }
        finally
        {
            ticket.TryResize(held);
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override void Flush() => inner.Flush();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async Task WaitBrieflyAsync(Task write)
    {
        await write.WaitAsync(Grace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (write.IsCompleted ? write : CutOffAsync(write));
    }

    private async Task WaitUnlessBlockingAsync(Task write)
    {
        do await write.WaitAsync(StallTime, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!write.IsCompleted && !ticket.Account.Results.HasWaiting);
        await (write.IsCompleted ? write : CutOffAsync(write));
    }

    private async Task CutOffAsync(Task write)
    {
        ticket.Account.CountRejection(nameof(IridiumApiOptions.MaxBufferedBytes));
        context.Abort();
        await write;
        throw new OperationCanceledException("The client does not read its response.");
    }
}
