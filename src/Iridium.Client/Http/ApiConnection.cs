using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Options;

namespace Iridium.Client.Http;

/// <summary>A request that may be sent several times, to several nodes.</summary>
/// <param name="Path">Gets the time for which this attempt may ask the node to wait.</param>
internal sealed record ApiOperation(string Tenant, HttpMethod Method, Func<TimeSpan, string> Path, object? Body = null)
{
    /// <summary>The program and the idempotency key of a call or a send.</summary>
    public (ProgramId Program, string Key)? Call { get; init; }

    public TimeSpan? Timeout { get; init; }

    /// <summary>Whether the node replies within the time that the path asks for, unless it has failed.</summary>
    public bool IsPrompt { get; init; } = true;

    /// <summary>A deploy has no time limit. Repeating one that has arrived could undo a later one.</summary>
    public bool IsDeploy => Method == HttpMethod.Put;
}

/// <summary>Sends requests to the nodes of a cluster until one has replied, or the time is up.</summary>
internal sealed class ApiConnection(
    IHttpClientFactory clients,
    IOptions<IridiumClientOptions> options,
    TimeProvider? time = null
)
{
    public const string ClientName = "Iridium";

    /// <summary>A longer wait is made in parts, so that a node that has vanished costs only one of them.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    /// <summary>How much later than it was asked to a node may reply.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly TimeProvider _time = time ?? TimeProvider.System;

    /// <summary>The index of the address in use. If requests race to change it, any of their values will do.</summary>
    private int _node;

    public async Task<Received<T>> SendAsync<T>(ApiOperation operation, CancellationToken cancellationToken)
    {
        TimeSpan timeout = operation.Timeout ?? options.Value.Timeout;
        long began = _time.GetTimestamp();
        bool mayHaveRun = false;
        for (int attempt = 0; ; attempt++)
        {
            int node = _node;
            try
            {
                return await SendOnceAsync<T>(operation, node, Left(), cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ApiException || IsLost(failure))
            {
                cancellationToken.ThrowIfCancellationRequested();
                var rejection = failure as ApiException;
                bool wasInDoubt = mayHaveRun;
                mayHaveRun |= !HadNoEffect(failure);
                if (rejection is not null && !IsTransient(rejection))
                    throw GiveUp(operation.Call, failure, wasInDoubt);
                TimeSpan pause = BackOff(node, rejection, attempt);
                if (pause >= Left() || (mayHaveRun && operation.IsDeploy))
                    throw GiveUp(operation.Call, failure, wasInDoubt);
                await Task.Delay(pause, _time, cancellationToken).ConfigureAwait(false);
            }
        }

        TimeSpan Left() =>
            timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout - _time.GetElapsedTime(began);
    }

    /// <summary>Whether no node has replied. A proxy reports that with a status of its own.</summary>
    private static bool IsLost(Exception failure) =>
        failure is IOException or OperationCanceledException
        || (
            failure is HttpRequestException { HttpRequestError: not HttpRequestError.ConfigurationLimitExceeded } http
            && (int?)http.StatusCode is null or 429 or 502 or 503 or 504
        );

    /// <summary>A quota for which waiting does not help has a time only in the header, for other clients.</summary>
    private static bool IsTransient(ApiException rejection) =>
        rejection.Status is 503 or 504 || (rejection.Status == 429 && rejection.Problem.RetryAfter is not null);

    private static bool HadNoEffect(Exception failure) =>
        failure
            is ApiException { Status: 429 }
                or HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError
                        or HttpRequestError.NameResolutionError
                        or HttpRequestError.SecureConnectionError
                };

    /// <summary>A newer node can send what this release cannot read, and a proxy anything.</summary>
    private static Exception ExceptionOf(ApiException rejection)
    {
        try
        {
            return ProblemTable.ToException(rejection.Problem);
        }
        catch (Exception unreadable) when (unreadable is JsonException or ArgumentException or FormatException)
        {
            return new HttpRequestException(rejection.Message, unreadable, (HttpStatusCode)rejection.Status);
        }
    }

    /// <param name="wasInDoubt">
    /// Whether an earlier attempt may have run. That the last one was turned away then says nothing about the call, and
    /// an application that took it for a rejection would make the call again, with a new key.
    /// </param>
    private static Exception GiveUp((ProgramId, string)? call, Exception failure, bool wasInDoubt)
    {
        bool isTurnedAway = failure is ApiException { Status: 401 or 403 or 429 or 503 };
        if (failure is ApiException rejection && !(wasInDoubt && isTurnedAway && call is not null))
            return ExceptionOf(rejection);
        string cause = $"The last attempt has failed: {failure.Message.TrimEnd('.')}.";
        if (!wasInDoubt && HadNoEffect(failure))
            return new NodeUnavailableException($"{cause} Nothing was changed. Check the addresses, and try again.");
        if (call is not var (program, key))
            return new IridiumTimeoutException($"{cause} The outcome is unknown.");
        var id = CallId.Of(program, key);
        return new CallTimeoutException($"{cause} The call may have run, or may still run. Its id is {id}.", id);
    }

    /// <summary>Turns to the next node if this one has failed, and returns the pause before the next attempt.</summary>
    private TimeSpan BackOff(int node, ApiException? rejection, int attempt)
    {
        if (rejection is null or { Status: 503 })
            _node = (node + 1) % options.Value.Addresses.Count;
        // The pauses double up to 1.6 s, and are spread, so that clients do not return to a node all at once.
        return (rejection?.RetryAfter ?? TimeSpan.Zero)
            + TimeSpan.FromMilliseconds(Random.Shared.Next(50 << Math.Min(attempt, 5)));
    }

    private async Task<Received<T>> SendOnceAsync<T>(
        ApiOperation operation,
        int node,
        TimeSpan left,
        CancellationToken cancellationToken
    )
    {
        TimeSpan wait = TimeSpan.FromTicks(Math.Clamp(left.Ticks, TimeSpan.TicksPerMillisecond, MaxWait.Ticks));
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (!operation.IsDeploy)
            patience.CancelAfter((operation.IsPrompt ? wait : options.Value.Timeout) + Grace);
        using HttpClient http = clients.CreateClient(ClientName);
        var api = new ApiClient(http, ApiClient.AddressOf(options.Value.Addresses[node])!, patience.Token)
        {
            Tenant = operation.Tenant,
            Token = options.Value.Token,
        };
        using HttpResponseMessage response = await api.OpenAsync(
                operation.Method,
                operation.Path(wait),
                operation.Body,
                operation.Call?.Key
            )
            .ConfigureAwait(false);
        // A large result needs time of its own.
        patience.CancelAfter(options.Value.Timeout + Grace);
        await response
            .Content.LoadIntoBufferAsync(http.MaxResponseContentBufferSize, patience.Token)
            .ConfigureAwait(false);
        Received<T> received = await api.ReadAsync<T>(response).ConfigureAwait(false);
        // Every operation has a body, and only a program's result can be null.
        return received.Json.ValueKind == JsonValueKind.Undefined || received.Value is null
            ? throw ApiClient.NotAnApi(response.StatusCode)
            : received;
    }
}
