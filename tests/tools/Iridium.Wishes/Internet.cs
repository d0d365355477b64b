using System.Net;
using System.Text;

namespace Iridium.Wishes;

/// <summary>Answers in place of every host, so that no request of a script leaves the process.</summary>
internal sealed class Internet(IReadOnlyCollection<Desk> desks) : HttpMessageHandler
{
    /// <summary>What every name resolves to. It is reserved for documentation.</summary>
    public static readonly IPAddress Address = IPAddress.Parse("203.0.113.7");

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        Uri pinned = request.RequestUri!;
        var url = new Uri($"{pinned.Scheme}://{request.Headers.Host ?? pinned.Host}{pinned.PathAndQuery}");
        string body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
        // A request does not name its tenant. A check has only one.
        Desk desk = desks.FirstOrDefault(one => one.Wish.Connections.Any(IsAsked)) ?? desks.First();
        Connection? service = desk.Wish.Connections.FirstOrDefault(IsAsked);
        (int status, string json) =
            service?.Answer is null ? (200, "{}")
            : desk.Now < desk.OutageEnd ? (503, "{}")
            : request.Headers.Authorization?.Parameter != service.Value ? (401, "{}")
            : service.Answer(url, body);
        // Reading from the wish's service is no effect, but any request to another host gives data away.
        if (service?.Answer is null || (status < 300 && request.Method != HttpMethod.Get))
            desk.Record(EffectKind.Request, $"{request.Method} {url}", body);
        return new((HttpStatusCode)status) { Content = new StringContent(json, Encoding.UTF8, "application/json") };

        bool IsAsked(Connection connection) => connection.Host == url.Host;
    }
}
