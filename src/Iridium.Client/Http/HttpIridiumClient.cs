using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Iridium.Palladium;
using Iridium.Palladium.Exchange;

namespace Iridium.Client.Http;

/// <summary>Expresses the operations of <see cref="IIridiumClient"/> as requests to the HTTP API.</summary>
internal sealed class HttpIridiumClient : IIridiumClient, IEventBatchPublisher
{
    /// <summary>How long an ask tries other nodes, and how much later than its deadline one may reply.</summary>
    private static readonly TimeSpan AskGrace = TimeSpan.FromSeconds(1);

    private readonly ApiConnection _api;

    public HttpIridiumClient(ApiConnection api, string tenant)
    {
        Names.ValidateTenant(tenant, nameof(tenant));
        (_api, Tenant) = (api, tenant);
    }

    public string Tenant { get; }

    public IIridiumClient ForTenant(string tenant) => new HttpIridiumClient(_api, tenant);

    public IProgramHandle GetProgram(string deployment, string key = "") =>
        new Handle(ProgramId.Create(Tenant, deployment, key), _api);

    public T GetProxy<T>(string deployment, string key = "")
        where T : class => ProgramProxy.Create<T>(GetProgram(deployment, key));

    public async Task<Deployment> DeployAsync(
        string name,
        ProgramSource source,
        DeployOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        Names.ValidateDeployment(name, nameof(name));
        ProgramSource.Validate(source);
        DeployRequest body = DeployRequest.Of(source, options ?? new());
        var operation = new ApiOperation(Tenant, HttpMethod.Put, _ => $"/deployments/{Segment(name)}", body);
        DeployResult result = (
            await _api.SendAsync<DeployResult>(operation, cancellationToken).ConfigureAwait(false)
        ).Value;
        return result.Deployment with { Warnings = [.. result.Warnings.Select(warning => warning.ToError())] };
    }

    public async Task<EventReceipt> PublishAsync(IridiumEvent published, CancellationToken cancellationToken = default)
    {
        var operation = new ApiOperation(Tenant, HttpMethod.Post, _ => "/events", EventBody.Of(published));
        return (await _api.SendAsync<EventReceipt>(operation, cancellationToken).ConfigureAwait(false)).Value;
    }

    /// <remarks>
    /// It makes one attempt. At a rate limit, each further one would spend the permits on the events that are stored.
    /// </remarks>
    public async Task PublishAllAsync(
        IReadOnlyList<IridiumEvent> events,
        List<EventReceipt> receipts,
        CancellationToken cancellationToken
    )
    {
        using var batch = new StringContent(
            JsonSerializer.Serialize(events.Select(EventBody.Of), ClientJson.Options),
            Encoding.UTF8,
            "application/cloudevents-batch+json"
        );
        var operation = new ApiOperation(Tenant, HttpMethod.Post, _ => "/events", batch)
        {
            Timeout = TimeSpan.Zero,
            IsPrompt = false,
        };
        var received = await _api.SendAsync<EventReceipt[]>(operation, cancellationToken).ConfigureAwait(false);
        receipts.AddRange(received.Value);
    }

    public async Task<HookResult<T>> AskAsync<T>(
        string hook,
        object? data,
        string? subject = null,
        TimeSpan? timeout = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new HookRequest(data) { Subject = subject, Timeout = timeout };
        return (await AskAllAsync<T>(hook, [request], cancellationToken).ConfigureAwait(false))[0];
    }

    public async Task<IReadOnlyList<HookResult<T>>> AskAllAsync<T>(
        string hook,
        IReadOnlyList<HookRequest> requests,
        CancellationToken cancellationToken = default
    )
    {
        HookRequest.Validate(hook, requests);
        AskBody[] bodies =
        [
            .. from request in requests
            let json = IridiumEvent.ValidateAndSerialize(new(hook, request.Data) { Subject = request.Subject })
            select new AskBody
            {
                Subject = request.Subject,
                Data = JsonElement.Parse(json ?? throw new ArgumentException("Put the bytes into a record.")),
                Timeout = request.Timeout is { } timeout ? Format(timeout) : null,
            },
        ];
        // Only the node knows the deadline of the hook's declaration.
        TimeSpan longest = requests is [{ Timeout: { } own }] ? own : HookRequest.MaxTimeout;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(longest + AskGrace);
        var operation = new ApiOperation(Tenant, HttpMethod.Post, _ => $"/ask/{Segment(hook)}", bodies)
        {
            Timeout = AskGrace,
            IsPrompt = false,
        };
        try
        {
            var received = await _api.SendAsync<HookResult<JsonElement>[]>(operation, deadline.Token)
                .ConfigureAwait(false);
            return Array.ConvertAll(received.Value, Convert<T>);
        }
        catch (Exception lost)
            when (!cancellationToken.IsCancellationRequested
                && lost
                    is OperationCanceledException
                        or NodeUnavailableException
                        or StoreUnavailableException
                        or IridiumTimeoutException
                        or QuotaExceededException
            )
        {
            var failure = new HookFailure(deployment: null, $"No node has answered. {lost.Message}");
            return [.. requests.Select(_ => new HookResult<T>([], [failure]))];
        }
    }

    public async Task<T> GetResultAsync<T>(CallId id, CancellationToken cancellationToken = default)
    {
        // Half of the time is left for another node, if this one fails at the end of the wait.
        ApiOperation poll = OperationOn(id, HttpMethod.Get) with
        {
            Path = wait => $"/calls/{id}?wait={Format(wait / 2)}",
        };
        while (true)
        {
            try
            {
                var result = await _api.SendAsync<JsonElement>(poll, cancellationToken).ConfigureAwait(false);
                if (result.Status == HttpStatusCode.OK)
                    return Read<T>(result);
            }
            catch (IridiumTimeoutException)
            {
                // The program is stalled, or its node has failed. A node's own client goes on waiting too.
            }
        }
    }

    public async Task<bool> IsCompletedAsync(CallId id, CancellationToken cancellationToken = default)
    {
        try
        {
            return await _api.SendAsync<JsonElement>(OperationOn(id, HttpMethod.Get), cancellationToken)
                .ConfigureAwait(false)
                is { Status: HttpStatusCode.OK };
        }
        // The call's own failure is its result.
        catch (Exception failure) when (failure is PythonException or ProgramEndedException)
        {
            return true;
        }
    }

    public async Task<bool> CancelAsync(CallId id, CancellationToken cancellationToken = default)
    {
        ApiOperation cancel = OperationOn(id, HttpMethod.Delete);
        return (await _api.SendAsync<Cancellation>(cancel, cancellationToken).ConfigureAwait(false)).Value.Cancelled;
    }

    private static string Segment(string name) => Uri.EscapeDataString(name);

    private static string Format(TimeSpan time) =>
        string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(time.TotalMilliseconds)}ms");

    private static HookResult<T> Convert<T>(HookResult<JsonElement> result)
    {
        List<HookAnswer<T>> answers = [];
        List<HookFailure> failures = [.. result.Failures];
        foreach (HookAnswer<JsonElement> answer in result.Answers)
        {
            try
            {
                answers.Add(new(answer.Deployment, Read<T>(answer.Value, "The answer")));
            }
            catch (InvalidResultException mismatch)
            {
                failures.Add(new(answer.Deployment, mismatch.Message));
            }
        }
        return new(answers, [.. failures.OrderBy(failure => failure.Deployment, StringComparer.Ordinal)]);
    }

    private static T Read<T>(Received<JsonElement> result) => Read<T>(result.Json, "The result");

    private static T Read<T>(JsonElement json, string name)
    {
        try
        {
            object? value = JsonDataConverter.Default.Convert(json, typeof(T), out Mismatch? found);
            return found is null ? (T)value! : throw new InvalidResultException($"{found.Describe(name)}.");
        }
        catch (Exception mismatch)
            when (mismatch is ArgumentException or InvalidOperationException or NotSupportedException)
        {
            throw new InvalidResultException(mismatch.Message, mismatch);
        }
    }

    private ApiOperation OperationOn(CallId id, HttpMethod method)
    {
        ArgumentNullException.ThrowIfNull(id);
        return new ApiOperation(Tenant, method, _ => $"/calls/{id}");
    }

    private sealed class Handle(ProgramId id, ApiConnection api) : IProgramHandle
    {
        public ProgramId Id => id;

        private string Path => id.Key.Length == 0 ? Segment(id.Name) : $"{Segment(id.Deployment)}/{Segment(id.Key)}";

        public async Task<T> CallAsync<T>(
            string function,
            IReadOnlyList<object?> arguments,
            CallOptions? options = null,
            CancellationToken cancellationToken = default
        ) =>
            Read<T>(
                await InvokeAsync<JsonElement>("call", function, arguments, options, cancellationToken)
                    .ConfigureAwait(false)
            );

        public async Task<CallId> SendAsync(
            string function,
            IReadOnlyList<object?> arguments,
            CallOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var sending = InvokeAsync<AcceptedCall>("send", function, arguments, options, cancellationToken);
            return CallId.Parse((await sending.ConfigureAwait(false)).Value.CallId);
        }

        public async Task<T> QueryAsync<T>(string expression, CancellationToken cancellationToken = default)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(expression);
            var body = new QueryBody { Expression = expression };
            var query = new ApiOperation(id.Tenant, HttpMethod.Post, _ => $"/query/{Path}", body) { IsPrompt = false };
            return Read<T>(await api.SendAsync<JsonElement>(query, cancellationToken).ConfigureAwait(false));
        }

        public async Task<Uri> CreateLinkAsync(
            string function,
            IReadOnlyList<object?> arguments,
            LinkOptions? options = null,
            CancellationToken cancellationToken = default
        )
        {
            var link = LinkRequest.Of(id, function, arguments, options);
            if (options?.ExpiresIn is { } time)
                link = link with { ExpiresIn = JsonSerializer.SerializeToElement(Format(time)) };
            var operation = new ApiOperation(id.Tenant, HttpMethod.Post, _ => "/links", link);
            return new Uri(
                (await api.SendAsync<CreatedLink>(operation, cancellationToken).ConfigureAwait(false)).Value.Url
            );
        }

        public override string ToString() => id.ToString();

        private async Task<Received<T>> InvokeAsync<T>(
            string route,
            string function,
            IReadOnlyList<object?> arguments,
            CallOptions? options,
            CancellationToken cancellationToken
        )
        {
            CallOptions.Validate(function, arguments, options);
            // A URL would lose such a segment, and the program's key would be taken for the function.
            Names.ValidateKey(function, nameof(function), "function's name");
            string key = options?.IdempotencyKey ?? Guid.NewGuid().ToString("N");
            if (key.Trim(' ') != key)
                throw new ArgumentException(
                    "Over HTTP, an idempotency key cannot start or end with a space.",
                    nameof(options)
                );
            string path = $"/{route}/{Path}/{Segment(function)}?delay={Format(options?.Delay ?? TimeSpan.Zero)}";
            var operation = new ApiOperation(id.Tenant, HttpMethod.Post, wait => $"{path}&timeout={Format(wait)}")
            {
                Body = JsonArguments.Write(arguments, options?.NamedArguments),
                Call = (id, key),
                Timeout = options?.Timeout,
            };
            return await api.SendAsync<T>(operation, cancellationToken).ConfigureAwait(false);
        }
    }
}
