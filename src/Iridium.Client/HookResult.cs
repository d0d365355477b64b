namespace Iridium.Actors;

/// <summary>What the automations of a tenant have answered to one ask of a hook.</summary>
/// <remarks>
/// An automation that has failed has given no answer, and might have objected. Check <see cref="Failures"/>, and decide
/// whether the request goes on without it.
/// </remarks>
/// <typeparam name="T">The type of an answer.</typeparam>
public sealed record HookResult<T>
{
    /// <summary>Creates a result from its answers and its failures.</summary>
    public HookResult(IReadOnlyList<HookAnswer<T>> answers, IReadOnlyList<HookFailure> failures) =>
        (Answers, Failures) = (answers, failures);

    /// <summary>In the order of the deployments' names. Those that have returned <c>None</c> are left out.</summary>
    public IReadOnlyList<HookAnswer<T>> Answers { get; init; }

    /// <summary>The deployments that should have answered and have not, in the order of their names.</summary>
    public IReadOnlyList<HookFailure> Failures { get; init; }
}

/// <summary>What one deployment has answered.</summary>
/// <typeparam name="T">The type of an answer.</typeparam>
public sealed record HookAnswer<T>
{
    /// <summary>Creates an answer from a deployment's name and a value.</summary>
    public HookAnswer(string deployment, T value) => (Deployment, Value) = (deployment, value);

    /// <summary>The deployment's name.</summary>
    public string Deployment { get; init; }

    /// <summary>What its function has returned.</summary>
    public T Value { get; init; }
}

/// <summary>
/// Why a deployment has not answered: an exception, a limit, the deadline, an answer of the wrong type, or a pause.
/// </summary>
public sealed record HookFailure
{
    /// <summary>Creates a failure from a deployment's name and a reason.</summary>
    public HookFailure(string? deployment, string reason) => (Deployment, Reason) = (deployment, reason);

    /// <summary>The deployment's name; <see langword="null"/> if it is unknown which ones have the hook.</summary>
    public string? Deployment { get; init; }

    /// <summary>A text for the script's author. It can contain data of the request.</summary>
    public string Reason { get; init; }
}

/// <summary>One ask of a hook.</summary>
public sealed record HookRequest
{
    /// <summary>The most requests that are asked together.</summary>
    internal const int MaxCount = 1000;

    /// <summary>The longest deadline, of one request and of all that are asked together.</summary>
    internal static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Creates a request from its data.</summary>
    public HookRequest(object? data) => Data = data;

    /// <summary>What the functions get. It travels as the <see cref="IridiumEvent.Data"/> of an event does.</summary>
    public object? Data { get; init; }

    /// <summary>Whom or what the request is about. Erasing that subject removes the ask from the log.</summary>
    public string? Subject { get; init; }

    /// <summary>Its deadline, up to 30 seconds; <see langword="null"/> for that of the hook's declaration.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Validates all but the data, and returns the type of the asks.</summary>
    internal static string Validate(string hook, IReadOnlyList<HookRequest> requests)
    {
        ArgumentNullException.ThrowIfNull(requests);
        if (requests.Count > MaxCount || requests.Contains(null))
            throw new ArgumentException($"Ask with at most {MaxCount:N0} requests at once, of which none is null.");
        foreach (HookRequest request in requests)
            ValidateTimeout(request.Timeout);
        return EventNames.TypeOfHook(hook);
    }

    internal static void ValidateTimeout(TimeSpan? timeout)
    {
        if (timeout <= TimeSpan.Zero || timeout > MaxTimeout)
            throw new ArgumentException("The timeout of an ask must be more than zero, and at most 30 seconds.");
    }
}
