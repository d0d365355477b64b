using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Iridium.Node.Tests.Client;

/// <summary>A server on loopback that counts its connections. It redirects <c>/to/URL</c> to that URL.</summary>
internal sealed class HostileServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly SslStreamCertificateContext? _certificate;
    private readonly bool _isPostgres;
    private int _connections;

    /// <param name="certificate">Null for plain HTTP.</param>
    /// <param name="isPostgres">Whether it first agrees to PostgreSQL's request for TLS.</param>
    public HostileServer(SslStreamCertificateContext? certificate = null, bool isPostgres = false)
    {
        (_certificate, _isPostgres) = (certificate, isPostgres);
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public string Host => $"127.0.0.1:{Port}";

    public string Url => $"{(_certificate is null ? "http" : "https")}://{Host}";

    public int Connections => Volatile.Read(ref _connections);

    public static X509Certificate2 CreateAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Guid.NewGuid()}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    /// <summary>Creates a certificate that names this server for its issuer, its status and its revocation.</summary>
    /// <param name="authority">Null for one that nobody knows.</param>
    public SslStreamCertificateContext CreateBait(X509Certificate2? authority = null)
    {
        authority ??= CreateAuthority();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=hostile", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension([Url], [Url]));
        request.CertificateExtensions.Add(CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([Url]));
        using X509Certificate2 issued = request.Create(authority, authority.NotBefore, authority.NotAfter, [1]);
        byte[] withKey = issued.CopyWithPrivateKey(key).Export(X509ContentType.Pkcs12);
        return SslStreamCertificateContext.Create(X509CertificateLoader.LoadPkcs12(withKey, null), null, offline: true);
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptSocketAsync().ConfigureAwait(false));
        }
        catch (Exception stopped) when (stopped is SocketException or InvalidOperationException) { }
    }

    private async Task ServeAsync(Socket socket)
    {
        Interlocked.Increment(ref _connections);
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        await using Stream stream = _certificate is null ? plain : new SslStream(plain);
        try
        {
            if (_isPostgres)
            {
                await plain.ReadExactlyAsync(new byte[8]);
                plain.WriteByte((byte)'S');
            }
            if (stream is SslStream tls)
                await tls.AuthenticateAsServerAsync(
                    new SslServerAuthenticationOptions { ServerCertificateContext = _certificate }
                );
            if (_isPostgres)
                return;
            using var reader = new StreamReader(stream);
            string status =
                (await reader.ReadLineAsync())?.Split(' ') is [_, var path, _] && path.StartsWith("/to/")
                    ? $"307 Moved\r\nLocation: {path["/to/".Length..]}"
                    : "200 OK";
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes($"HTTP/1.1 {status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            );
            await reader.ReadToEndAsync();
        }
        catch (Exception rejected) when (rejected is IOException or AuthenticationException) { }
    }
}
