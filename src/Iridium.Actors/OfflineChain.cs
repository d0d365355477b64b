using System.Security.Cryptography.X509Certificates;

namespace Iridium.Actors;

/// <summary>Validates a peer's certificate with only what the peer has sent and what this machine has.</summary>
/// <remarks>
/// By default, .NET downloads a missing issuer from the URL that the certificate names, before any validation callback
/// runs. The peer chooses that URL, which can be a cloud's metadata service.
/// </remarks>
internal static class OfflineChain
{
    /// <summary>Whether Akka.Remote, which takes no policy, downloads issuers where that can be prevented.</summary>
    /// <remarks>Only the application can set this limit, because it applies to the whole process.</remarks>
    public static bool LacksDownloadLimit =>
        OperatingSystem.IsLinux() && $"{AppContext.GetData("System.Security.Cryptography.AiaDownloadLimit")}" != "0";

    public static X509ChainPolicy CreatePolicy(X509RevocationMode revocation = X509RevocationMode.NoCheck) =>
        new() { DisableCertificateDownloads = true, RevocationMode = revocation };
}
