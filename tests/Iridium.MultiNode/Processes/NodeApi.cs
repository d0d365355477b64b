using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Iridium.MultiNode.Processes;

/// <summary>A response of the HTTP API. The status is 0 if there was none.</summary>
internal sealed record Reply(HttpStatusCode Status, string Body)
{
    public bool IsSuccess => (int)Status is >= 200 and < 300;

    /// <summary>Whether the documentation advises a client to repeat the request.</summary>
    public bool IsTransient => (int)Status is 0 or 429 or 503 or 504;

    public JsonElement Json => Body.Length == 0 ? default : JsonElement.Parse(Body);

    public override string ToString() => $"{(int)Status} {Body}";
}

/// <summary>A client of one node's HTTP API, for one tenant.</summary>
internal sealed record NodeApi(int Port, string Tenant = "default")
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromMinutes(3) };

    public string Address => $"http://127.0.0.1:{Port}";

    public string? Token { get; init; }

    /// <summary>Sends a request once.</summary>
    /// <param name="path">Relative to <c>/api</c>, unless it starts with a slash.</param>
    public async Task<Reply> Send(HttpMethod method, string path, object? body = null, string? key = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(new Uri($"{Address}/api/"), path));
        request.Content = body is null ? null : JsonContent.Create(body);
        request.Headers.Add("Iridium-Tenant", Tenant);
        if (key is not null)
            request.Headers.Add("Idempotency-Key", key);
        if (Token is not null)
            request.Headers.Authorization = new("Bearer", Token);
        try
        {
            using HttpResponseMessage response = await Http.SendAsync(request);
            return new Reply(response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException error)
        {
            return new Reply(0, error.Message);
        }
    }

    /// <summary>Repeats a request while its failure is transient. It must then succeed.</summary>
    public async Task<JsonElement> Retry(HttpMethod method, string path, object? body = null, string? key = null)
    {
        string what = $"{method} {path} for the tenant {Tenant}";
        Reply reply = await Wait.Until(what, () => Send(method, path, body, key), reply => !reply.IsTransient);
        Assert.True(reply.IsSuccess, $"{what}: {reply}");
        return reply.Json;
    }

    public Task<JsonElement> Get(string path) => Retry(HttpMethod.Get, path);

    public Task Deploy(string name, string source) => Retry(HttpMethod.Put, $"deployments/{name}", new { source });

    /// <summary>
    /// Calls a function as the documentation advises: with an idempotency key, until it has a result.
    /// </summary>
    public async Task<T> Call<T>(string program, string function, params object[] arguments)
    {
        string path = $"call/{program}/{function}?timeout=3s";
        return (await Retry(HttpMethod.Post, path, arguments, $"{Guid.NewGuid():N}")).Deserialize<T>()!;
    }

    public Task Move(string program, string node) => Retry(HttpMethod.Post, $"programs/{program}/-/move", new { node });

    /// <summary>Returns the alias of a program's owner; null if it has none.</summary>
    public async Task<string?> NodeOf(string program) =>
        (await Get($"programs/{program}")).TryGetProperty("node", out JsonElement node) ? node.GetString() : null;

    public Task BecomesReady(bool isReady = true) =>
        Wait.Until(
            $"{Address} is {(isReady ? "ready" : "not ready")}",
            () => Send(HttpMethod.Get, "/health/ready"),
            reply => reply.Status == (isReady ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable)
        );

    public async Task<int> CountMembersUp() =>
        (await Get("cluster"))
            .GetProperty("members")
            .EnumerateArray()
            .Count(member => member.GetProperty("status").GetString() == "up");

    /// <summary>Returns the sum of all series of a Prometheus metric.</summary>
    public async Task<double> Metric(string name)
    {
        Reply reply = await Send(HttpMethod.Get, "/metrics");
        Assert.True(reply.IsSuccess, reply.ToString());
        return reply
            .Body.Split('\n')
            .Where(line => line.StartsWith(name, StringComparison.Ordinal))
            .Select(line => line[(line.LastIndexOf('}') + 1)..].Split(' ')[1])
            .Sum(value => double.Parse(value, CultureInfo.InvariantCulture));
    }
}
