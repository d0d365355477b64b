using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Remote.Transport.DotNetty;
using Iridium.Actors;
using Iridium.Node.Options;

namespace Iridium.Node.Endpoints;

/// <summary>
/// A node's certificate and its cluster's authority, from a folder that is laid out like a Kubernetes TLS secret.
/// </summary>
internal sealed record NodeCertificate(X509Certificate2 Certificate, X509Certificate2Collection Authorities)
{
    public const string CertificateFile = "tls.crt";
    public const string KeyFile = "tls.key";
    public const string AuthorityFile = "ca.crt";

    /// <exception cref="UserErrorException">
    /// A file is missing or invalid, or peers would reject the certificate.
    /// </exception>
    public static NodeCertificate Load(string folder)
    {
        const string Next = "give a node's folder from `iridium certs NAME`; --force renews its certificate";
        try
        {
            var authorities = new X509Certificate2Collection();
            authorities.ImportFromPemFile(Path.Combine(folder, AuthorityFile));
            X509Certificate2 own = LoadWithKey(Path.Combine(folder, CertificateFile), Path.Combine(folder, KeyFile));
            var loaded = new NodeCertificate(own, authorities);
            return loaded.WhyNotTrusted(loaded.Certificate) is { } reason
                ? throw new UserErrorException(
                    $"the node's certificate is not valid under {AuthorityFile}: {reason}",
                    folder,
                    Next
                )
                : loaded;
        }
        catch (Exception failure)
            when (failure is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException($"the node's certificate cannot be loaded: {failure.Message}", folder, Next);
        }
    }

    /// <param name="keyFile">Null if the key is in the certificate's file.</param>
    public static X509Certificate2 LoadWithKey(string file, string? keyFile)
    {
        using X509Certificate2 ephemeral = X509Certificate2.CreateFromPemFile(file, keyFile);
        // Windows cannot use a key that was loaded from PEM for TLS.
        return X509CertificateLoader.LoadPkcs12(ephemeral.Export(X509ContentType.Pkcs12), null);
    }

    /// <summary>
    /// Only the cluster's authority is trusted, never the system's. Host names are not checked, because addresses
    /// change.
    /// </summary>
    public string? WhyNotTrusted(X509Certificate2? peer)
    {
        if (peer is null)
            return "there is no certificate";
        using var chain = new X509Chain { ChainPolicy = OfflineChain.CreatePolicy() };
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(Authorities);
        return chain.Build(peer)
            ? null
            : string.Join("; ", chain.ChainStatus.Select(status => status.StatusInformation.Trim()));
    }

    public DotNettySslSetup ToSetup() =>
        new(Certificate, suppressValidation: false, requireMutualAuthentication: true, (peer, _, _, _, _) =>
            WhyNotTrusted(peer) is null
        );
}
