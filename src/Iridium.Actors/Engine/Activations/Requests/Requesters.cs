using Iridium.Actors.Engine.Routing;

namespace Iridium.Actors.Engine.Activations;

/// <summary>
/// The requests that one program's worker has been given and has not finally answered. The worker knows each only by a
/// number, so it cannot address anyone else.
/// </summary>
internal sealed class Requesters
{
    /// <summary>
    /// How many responses that are not final one transmission can have. Each is a message in a queue that tenants
    /// share.
    /// </summary>
    private const int MaxInterimResponses = 2;

    private readonly Dictionary<long, Entry> _byNumber = [];
    private readonly Dictionary<(object Address, long Correlation), long> _numbers = [];
    private long _lastNumber;

    /// <param name="Attempt">The latest transmission of the request.</param>
    /// <param name="WaitsForResult">Whether a result follows <see cref="Accepted"/>.</param>
    /// <param name="IsUpgrade">Whether it is an <see cref="Upgrade"/>, whose reply the node completes.</param>
    /// <param name="IsNotice">Whether <see cref="Done"/> consumes a row of the inbox that wakes the program.</param>
    public readonly record struct Entry(
        object Address,
        long Correlation,
        int Attempt,
        bool WaitsForResult,
        bool IsUpgrade,
        bool IsAboutCall,
        bool IsEvent,
        bool IsNotice,
        int InterimResponsesLeft
    );

    /// <summary>Returns the number of a request. All its transmissions have the same.</summary>
    public long Add(Requester requester)
    {
        Request request = requester.Request;
        (object, long) key = (requester.Address, request.Correlation);
        if (!_numbers.TryGetValue(key, out long number))
        {
            _lastNumber++;
            number = _lastNumber;
            _numbers.Add(key, number);
        }
        bool waits = request.Body is Invoke { Mode: CallMode.Call } or GetResult { Waits: true };
        _byNumber[number] = new Entry(
            requester.Address,
            request.Correlation,
            request.Attempt,
            waits,
            request.Body is Upgrade,
            request.Body is Invoke or GetResult or CancelCall,
            request.Body is Invoke { Event: not null },
            request.Body is CheckHostCall or CheckCall or FailuresClosed,
            _byNumber.GetValueOrDefault(number).InterimResponsesLeft + MaxInterimResponses
        );
        return number;
    }

    /// <summary>Returns the default value if the request has had its final response.</summary>
    public Entry Find(long number) => _byNumber.GetValueOrDefault(number);

    /// <summary>Returns who a response is for, and forgets the request if no further response is due.</summary>
    /// <returns>Null if the request has had its final response or too many others, or never existed.</returns>
    public Entry? Resolve(ProgramEffect.Respond respond)
    {
        if (!_byNumber.TryGetValue(respond.Requester, out Entry entry))
            return null;
        bool isForLatest = respond.Attempt == entry.Attempt;
        bool isLast = respond.Response switch
        {
            Accepted => isForLatest && !entry.WaitsForResult,
            Busy or Resend => isForLatest,
            _ => true,
        };
        if (isLast)
        {
            _byNumber.Remove(respond.Requester);
            _numbers.Remove((entry.Address, entry.Correlation));
            return entry;
        }
        if (entry.InterimResponsesLeft == 0)
            return null;
        _byNumber[respond.Requester] = entry with { InterimResponsesLeft = entry.InterimResponsesLeft - 1 };
        return entry;
    }

    public Entry[] TakeAll()
    {
        Entry[] all = [.. _byNumber.Values];
        _byNumber.Clear();
        _numbers.Clear();
        return all;
    }
}
