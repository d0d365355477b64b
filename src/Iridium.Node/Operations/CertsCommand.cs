using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Iridium.Actors;
using Iridium.Node.Endpoints;
using Iridium.Node.Options;

namespace Iridium.Node.Operations;

/// <summary>
/// <c>iridium certs</c>: creates a cluster's certificate authority if there is none, and a folder for <c>--tls</c> for
/// each node.
/// </summary>
/// <param name="Hosts">More names and addresses at which HTTPS clients reach the nodes.</param>
/// <param name="Replaces">Whether existing node certificates are renewed. The authority is never replaced.</param>
internal sealed record CertsCommand(string Folder, string[] Nodes, string[] Hosts, bool Replaces)
{
    private const string AuthorityKeyFile = "ca.key";

    /// <summary>The command never replaces the authority, and no node certificate can outlast it.</summary>
    private static readonly TimeSpan AuthorityLifetime = TimeSpan.FromDays(3650);

    /// <summary>Trades how often operators renew certificates against how long a leaked key is valid.</summary>
    private static readonly TimeSpan NodeLifetime = TimeSpan.FromDays(730);

    /// <summary>A machine whose clock is behind must accept a new certificate too.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    /// <exception cref="UserErrorException">An argument is invalid, or the folder cannot be used.</exception>
    public ExitCode Run(TextWriter output)
    {
        Validate();
        try
        {
            using X509Certificate2 authority = OpenAuthority(output);
            foreach (string node in Nodes)
            {
                Issue(authority, node);
                output.WriteLine(
                    $"Created the certificate of {node}. "
                        + $"Copy its folder to the node, and start it with --tls {Path.Combine(Folder, node)}"
                );
            }
            return ExitCode.Ok;
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new UserErrorException(
                $"the certificates cannot be created: {failure.Message}",
                Folder,
                $"give a writable --dir that is empty or has both {NodeCertificate.AuthorityFile} and "
                    + $"{AuthorityKeyFile}"
            );
        }
    }

    private void Validate()
    {
        if (Nodes.FirstOrDefault(node => !NodeAlias.IsValid(node) || node[0] is '.' or '-') is { } name)
            throw new UserErrorException(
                $"`{name}` is not a node's name",
                "iridium certs",
                "use letters, digits, dots, dashes or underscores"
            );
        string? invalid = Hosts.FirstOrDefault(host =>
            Uri.CheckHostName(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host)
            == UriHostNameType.Unknown
        );
        if (invalid is not null)
            throw new UserErrorException(
                $"`{invalid}` is not a host",
                "option --host",
                "give a DNS name or an IP address"
            );
        string? existing = Nodes.FirstOrDefault(node =>
            File.Exists(Path.Combine(Folder, node, NodeCertificate.KeyFile))
        );
        if (!Replaces && existing is not null)
            throw new UserErrorException(
                $"{existing} already has a certificate",
                Path.Combine(Folder, existing),
                "pass --force to renew it"
            );
    }

    private X509Certificate2 OpenAuthority(TextWriter output)
    {
        string file = Path.Combine(Folder, NodeCertificate.AuthorityFile);
        string keyFile = Path.Combine(Folder, AuthorityKeyFile);
        if (File.Exists(file) || File.Exists(keyFile))
            return X509Certificate2.CreateFromPemFile(file, keyFile);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(
            $"CN=Iridium cluster {RandomNumberGenerator.GetHexString(8)}",
            key,
            HashAlgorithmName.SHA256
        );
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        X509Certificate2 authority = request.CreateSelfSigned(
            DateTimeOffset.UtcNow - Backdating,
            DateTimeOffset.UtcNow + AuthorityLifetime
        );
        Directory.CreateDirectory(Folder);
        WriteKey(keyFile, key);
        File.WriteAllText(file, authority.ExportCertificatePem() + "\n");
        output.WriteLine($"Created the authority {file}. Keep {keyFile} off the nodes: it admits new ones.");
        return authority;
    }

    private void Issue(X509Certificate2 authority, string node)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={node}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in Hosts.Concat([node, "localhost", "127.0.0.1"]).Distinct())
        {
            if (IPAddress.TryParse(host, out IPAddress? address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }
        var extensions = request.CertificateExtensions;
        extensions.Add(names.Build());
        extensions.Add(X509BasicConstraintsExtension.CreateForEndEntity());
        extensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        // Server and client authentication: each node is both.
        OidCollection purposes = [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")];
        extensions.Add(new X509EnhancedKeyUsageExtension(purposes, critical: false));
        extensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                authority,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        DateTimeOffset until = new[] { DateTimeOffset.UtcNow + NodeLifetime, authority.NotAfter }.Min();
        byte[] serialNumber = RandomNumberGenerator.GetBytes(16);
        using X509Certificate2 issued = request.Create(authority, authority.NotBefore, until, serialNumber);
        string folder = Directory.CreateDirectory(Path.Combine(Folder, node)).FullName;
        WriteKey(Path.Combine(folder, NodeCertificate.KeyFile), key);
        File.WriteAllText(Path.Combine(folder, NodeCertificate.CertificateFile), issued.ExportCertificatePem() + "\n");
        File.WriteAllText(Path.Combine(folder, NodeCertificate.AuthorityFile), authority.ExportCertificatePem() + "\n");
    }

    private static void WriteKey(string file, ECDsa key)
    {
        using var writer = new StreamWriter(PrivateFiles.Open(file, FileMode.Create));
        writer.WriteLine(key.ExportPkcs8PrivateKeyPem());
    }
}
