using System.Security.Cryptography.X509Certificates;
using Iridium.Node.Endpoints;
using Iridium.Node.Operations;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Operations;

public sealed class CertsCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Nodes_trust_exactly_the_certificates_of_their_own_authority()
    {
        Run("certs", ["a"], ["iridium.example.com", "10.0.0.7"]);
        Run("certs", ["b"]);
        Run("other", ["c"]);
        NodeCertificate a = Load("certs/a");

        Assert.Null(a.WhyNotTrusted(Load("certs/b").Certificate));
        Assert.NotNull(a.WhyNotTrusted(Load("other/c").Certificate));
        Assert.NotNull(a.WhyNotTrusted(null));
        Assert.All(["a", "localhost", "127.0.0.1", "iridium.example.com", "10.0.0.7"], host =>
            Assert.True(a.Certificate.MatchesHostname(host))
        );
        Assert.False(a.Certificate.Extensions.OfType<X509BasicConstraintsExtension>().Single().CertificateAuthority);
        Assert.Equal(
            ["ca.crt", "tls.crt", "tls.key"],
            Directory.GetFiles(_folder.File("certs/a")).Select(Path.GetFileName).Order()
        );
        if (OperatingSystem.IsWindows())
            return;
        foreach (string key in new[] { "certs/ca.key", "certs/a/tls.key" })
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_folder.File(key)));
    }

    [Fact]
    public void A_certificate_is_renewed_only_on_request_and_under_the_same_authority()
    {
        Run("certs", ["a"]);
        NodeCertificate old = Load("certs/a");

        Assert.Contains("--force", Assert.Throws<UserErrorException>(() => Run("certs", ["b", "a"])).Errors[0].Next);
        Assert.False(Directory.Exists(_folder.File("certs/b")));
        Run("certs", ["a"], replaces: true);

        Assert.NotEqual(old.Certificate.Thumbprint, Load("certs/a").Certificate.Thumbprint);
        Assert.Null(old.WhyNotTrusted(Load("certs/a").Certificate));
    }

    [Fact]
    public void Mistakes_are_explained()
    {
        static string Error(Action action) => Assert.Throws<UserErrorException>(action).Errors[0].What;
        Run("certs", ["a"]);
        Run("other", ["b"]);

        Assert.Contains("not a node's name", Error(() => Run("certs", ["../up"])));
        Assert.Contains("not a host", Error(() => Run("certs", ["c"], ["https://iridium"])));
        Assert.Contains("cannot be created", Error(() => Run("certs/a", ["c"])));
        Assert.Contains("cannot be loaded", Error(() => Load("certs")));
        File.Copy(_folder.File("other/ca.crt"), _folder.File("certs/a/ca.crt"), overwrite: true);
        Assert.Contains("not valid under ca.crt", Error(() => Load("certs/a")));
    }

    private void Run(string folder, string[] nodes, string[]? hosts = null, bool replaces = false) =>
        Assert.Equal(
            ExitCode.Ok,
            new CertsCommand(_folder.File(folder), nodes, hosts ?? [], replaces).Run(TextWriter.Null)
        );

    private NodeCertificate Load(string folder) => NodeCertificate.Load(_folder.File(folder));
}
