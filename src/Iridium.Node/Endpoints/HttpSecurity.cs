using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Iridium.Actors;
using Iridium.AspNetCore;
using Iridium.Node.Options;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace Iridium.Node.Endpoints;

/// <summary>
/// How the HTTP endpoint is protected. Off loopback it needs HTTPS and authentication, unless the node is told to be
/// insecure.
/// </summary>
internal sealed class HttpSecurity
{
    private readonly NodeSettings _settings;
    private readonly HttpsConnectionAdapterOptions? _https;

    /// <exception cref="UserErrorException">
    /// The settings are unsafe or contradict each other, or the certificate cannot be loaded.
    /// </exception>
    public HttpSecurity(NodeSettings settings)
    {
        _settings = settings;
        IsLoopback = PortCheck.IsLoopback(settings.Http.Endpoint.Host);
        if (settings.RemoteAccess && !PortCheck.IsLoopback(settings.RemoteShell.Endpoint.Host))
            throw new UserErrorException(
                "the remote shell has no authentication, so it listens only on loopback",
                settings.RemoteShell.HostWhere,
                "use 127.0.0.1, and reach it through an SSH tunnel"
            );
        if ((settings.JwtAuthority is null) != (settings.JwtAudience is null))
            throw new UserErrorException(
                "JWT authentication needs both an authority and an audience",
                "--jwt-authority and --jwt-audience",
                "give both, or neither"
            );
        bool hasSecureAuthority =
            Uri.TryCreate(settings.JwtAuthority, UriKind.Absolute, out Uri? url)
            && url is { Scheme: "https" } or { Scheme: "http", IsLoopback: true };
        if (settings.JwtAuthority is { } authority && !hasSecureAuthority)
            throw new UserErrorException(
                $"`{authority}` is not an HTTPS URL",
                "--jwt-authority",
                "give the issuer URL of an OpenID Connect provider"
            );
        if (settings is { HttpCertificate: null, HttpKey: not null })
            throw new UserErrorException(
                "a key was given without a certificate",
                "--http-key",
                "give --http-certificate too"
            );
        if (settings.HttpCertificate is { } file)
            _https = LoadCertificate(file, settings.HttpKey);
        else if (!IsLoopback && settings.Tls is { } folder)
            _https = LoadCertificate(
                Path.Combine(folder, NodeCertificate.CertificateFile),
                Path.Combine(folder, NodeCertificate.KeyFile)
            );
        else if (!IsLoopback && !settings.Insecure)
        {
            throw new UserErrorException(
                $"other machines can reach {settings.Http.Endpoint.Host}, so the HTTP API needs HTTPS",
                settings.Http.HostWhere,
                "give --tls, or --http-certificate and --http-key, or --insecure if a proxy or the network protects it"
            );
        }
    }

    public bool IsLoopback { get; }

    public bool UsesHttps => _https is not null;

    /// <summary>Whether other machines need no credentials until a token is created.</summary>
    public bool IsOpenToNetwork => !IsLoopback && _settings is { Insecure: true, JwtAuthority: null };

    /// <exception cref="UserErrorException">No client could authenticate.</exception>
    public async Task CheckAuthenticationAsync(IServiceProvider node, CancellationToken cancellationToken)
    {
        if (IsLoopback || _settings.Insecure || _settings.JwtAuthority is not null)
            return;
        try
        {
            if (
                await node.GetRequiredService<IIridiumTokens>().ListAsync(cancellationToken).AnyAsync(cancellationToken)
            )
                return;
        }
        catch (StoreUnavailableException)
        {
            // The node must be able to start during an outage, and the API rejects requests that it cannot
            // authenticate.
            return;
        }
        throw new UserErrorException(
            $"other machines can reach {_settings.Http.Endpoint.Host}, so the HTTP API needs authentication",
            _settings.Http.HostWhere,
            "create a token with `iridium store token NAME`, or give --jwt-authority and --jwt-audience"
        );
    }

    public void AddTo(IServiceCollection services)
    {
        services.Configure<IridiumApiOptions>(options =>
            options.RequireAuthentication = _settings.JwtAuthority is not null || !(IsLoopback || IsOpenToNetwork)
        );
        // AddAuthentication() would also start data protection, which writes keys to the home directory. Bearer tokens
        // need none.
        var authentication = new AuthenticationBuilder(services);
        authentication.AddIridiumTokens();
        if (_settings.JwtAuthority is { } authority)
            AddJwt(authentication, authority);
    }

    public void AddTo(Microsoft.AspNetCore.Server.Kestrel.Core.ListenOptions listen)
    {
        if (_https is not null)
            listen.UseHttps(_https);
    }

    private void AddJwt(AuthenticationBuilder authentication, string authority)
    {
        const string Scheme = "Jwt";
        authentication
            .Services.AddAuthenticationCore(options => options.DefaultScheme = Scheme)
            .AddWebEncoders()
            .AddSingleton(TimeProvider.System)
            .AddSingleton<IAuthenticationConfigurationProvider, NoAuthenticationConfiguration>();
        authentication.AddJwtBearer(Scheme, options =>
        {
            options.Authority = authority;
            options.Audience = _settings.JwtAudience;
            options.RequireHttpsMetadata = !new Uri(authority).IsLoopback;
            options.BackchannelHttpHandler = new SocketsHttpHandler
            {
                SslOptions = { CertificateChainPolicy = OfflineChain.CreatePolicy() },
            };
            options.MapInboundClaims = false;
            options.TokenValidationParameters.NameClaimType = "sub";
            options.ForwardDefaultSelector = context =>
                context
                    .Request.Headers.Authorization.ToString()
                    .Contains($" {IssuedToken.SecretPrefix}", StringComparison.Ordinal)
                    ? IridiumAuthorization.TokenScheme
                    : null;
        });
    }

    private static HttpsConnectionAdapterOptions LoadCertificate(string file, string? keyFile)
    {
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(file);
            return new()
            {
                ServerCertificate = NodeCertificate.LoadWithKey(file, keyFile),
                ServerCertificateChain = chain,
            };
        }
        catch (Exception failure)
            when (failure is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserErrorException(
                $"the certificate cannot be loaded: {failure.Message}",
                file,
                "give a PEM certificate, and its unencrypted PEM key with --http-key"
            );
        }
    }

    private sealed class NoAuthenticationConfiguration : IAuthenticationConfigurationProvider
    {
        public Microsoft.Extensions.Configuration.IConfiguration AuthenticationConfiguration { get; } =
            new Microsoft.Extensions.Configuration.ConfigurationManager();
    }
}
