using System.Security.Cryptography;
using System.Text.Json;
using Iridium.Actors.Client;
using Iridium.Actors.Engine.Tenants;
using Iridium.Actors.Features.Secrets;

namespace Iridium.Actors.Features.Recipes;

/// <summary>The recipe that sends events to a URL, and its signing key, which follows that URL.</summary>
/// <remarks>
/// A version and its key are stored one after the other. The script repeats a request that fails in between, and after
/// a crash, saving the same URL again binds the key.
/// </remarks>
internal sealed class UrlRecipe(IridiumClient client)
{
    /// <summary>The name of the recipe, and of its secret.</summary>
    public const string Name = "send-to-url";

    /// <summary>Returns the script, with the types in place of <c>"TYPE"</c>.</summary>
    public static string SourceFor(IEnumerable<string> types)
    {
        using var script = new StreamReader(typeof(UrlRecipe).Assembly.GetManifestResourceStream($"{Name}.py")!);
        string[] literals = [.. types.Distinct().Select(type => JsonSerializer.Serialize(type))];
        return script
            .ReadToEnd()
            .Replace("""["TYPE"]""", $"[{string.Join(", ", literals)}]")
            .Replace("""@on("TYPE")""", string.Join('\n', literals.Select(type => $"@on({type})")));
    }

    /// <summary>Returns the types that the recipe sends; null for any other deployment.</summary>
    public static IEnumerable<string>? ChosenTypesOf(Deployment deployment) =>
        deployment.Recipe == Name
            ? deployment
                .Settings.FirstOrDefault(one => one is { Name: "TYPES", IsList: true })
                ?.Value.EnumerateArray()
                .Select(type => $"{type}")
            : null;

    /// <summary>Returns where the key must be used; null unless it is the recipe, or an edited copy of it.</summary>
    /// <exception cref="ArgumentException">The URL is not one to which a secret can go.</exception>
    public SecretUse? FindUse(string deployment, IEnumerable<DeploymentSetting> settings)
    {
        if (deployment != Name || client.Context.Recipes.Find(Name) is null)
            return null;
        if (settings.FirstOrDefault(one => one is { Name: "URL", Type: "Url", IsList: false }) is not { } setting)
            return null;
        if (
            !Uri.TryCreate($"{setting.Value}", UriKind.Absolute, out Uri? url)
            || url is not { Scheme: "https", HostNameType: not UriHostNameType.IPv6 }
        )
            throw new ArgumentException("The setting 'URL' must start with https:// and a host's name.");
        string host = HostPattern.NameOf(url) + (url.IsDefaultPort ? "" : $":{url.Port}");
        return new SecretUse { Host = host, Sign = RequestSigner.Standard };
    }

    /// <summary>Rejects a version that could never sign a request.</summary>
    public void Check(Tenant tenant, string deployment, IEnumerable<DeploymentSetting> settings)
    {
        if (FindUse(deployment, settings) is null)
            return;
        SecretKeys.Require(client.Context.Options.Secrets);
        if (tenant.SharesWorker)
            throw SecretTable.SharedWorker(tenant.Name);
    }

    /// <summary>Stores a new key in place of any other, and returns it; null if the deployment needs none.</summary>
    public async Task<string?> MakeKeyAsync(Deployment deployment, CancellationToken cancellationToken)
    {
        if (FindUse(deployment.Name, deployment.Settings) is not { } use)
            return null;
        string key = $"whsec_{Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}";
        await client.Secrets.SetAsync(Name, key, use, cancellationToken).ConfigureAwait(false);
        await BindKeyAsync().ConfigureAwait(false);
        return key;
    }

    /// <summary>Binds the key, if there is one, to the host of the latest version.</summary>
    /// <remarks>It looks again after each write, because a new key or version can have come in between.</remarks>
    public async Task BindKeyAsync()
    {
        while (
            await client.GetDeploymentAsync(Name).ConfigureAwait(false) is { } latest
            && FindUse(Name, latest.Settings) is { Host: var host }
        )
        {
            StoredSecret? stored = await client
                .Context.UseStoreAsync(store => store.Secrets.FindAsync(client.Tenant, Name), CancellationToken.None)
                .ConfigureAwait(false);
            // Any other secret of that name is sent with each request, and so must never follow a URL.
            if (stored?.Describe().Use is not { Sign: not null } old || stored.Host == host)
                return;
            if (new SecretKeys(client.Context.Options.Secrets).Decrypt(stored) is not { } keys)
                return;
            var use = new SecretUse
            {
                Host = host,
                Sign = old.Sign,
                Paths = old.Paths,
            };
            await new IridiumSecrets(client.Tenant, client.Context)
                .SetAsync(Name, keys, use, stored, CancellationToken.None)
                .ConfigureAwait(false);
        }
    }
}
