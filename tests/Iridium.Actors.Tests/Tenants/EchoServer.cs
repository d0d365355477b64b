using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Iridium.Actors.HostModules;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Actors.Tests.Tenants;

/// <summary>
/// An HTTPS server that keeps its connections open, and repeats each request's Authorization header in several
/// encodings. It redirects <c>/to?URL</c>, and responds to <c>/broken</c> with that header in place of a status line.
/// </summary>
internal sealed class EchoServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2 _certificate = CreateCertificate();

    public EchoServer()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Host => $"127.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    /// <summary>The path and the Authorization header of each request.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>Lets a node reach such servers.</summary>
    public static void Trust(IIridiumBuilder iridium) =>
        iridium.Services.AddSingleton(
            new HttpModule.Network(_ => false, (_, certificate, _, _) => certificate?.Subject == "CN=echo")
        );

    public void Dispose() => _listener.Dispose();

    private static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 made = new CertificateRequest("CN=echo", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null);
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task ServeAsync(TcpClient client)
    {
        using TcpClient own = client;
        await using var stream = new SslStream(client.GetStream());
        await stream.AuthenticateAsServerAsync(_certificate);
        using var reader = new StreamReader(stream, Encoding.Latin1);
        while (await reader.ReadLineAsync() is { } first)
        {
            string path = first.Split(' ')[1];
            string credential = "";
            while (await reader.ReadLineAsync() is { Length: > 0 } line)
            {
                if (line.Split(": ", 2) is ["Authorization", var value])
                    credential = value;
            }
            Requests.Enqueue($"{path} {credential}".TrimEnd());
            string body =
                $"{credential} {Uri.EscapeDataString(credential)} "
                + $"{Convert.ToBase64String(Encoding.ASCII.GetBytes(credential))}";
            string status =
                path == "/broken" ? credential
                : path.StartsWith("/to?", StringComparison.Ordinal) ? $"HTTP/1.1 302 Found\r\nLocation: {path[4..]}"
                : "HTTP/1.1 200 OK";
            await stream.WriteAsync(
                Encoding.Latin1.GetBytes(
                    $"{status}\r\nX-Echo: {credential}\r\nContent-Length: {body.Length}\r\n\r\n{body}"
                )
            );
        }
    }
}
