using System.Net;
using Iridium.Palladium;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Palladium.Exchange;

namespace Iridium.Actors.Engine.Tenants;

/// <summary>Decides what a program may use, from the grants of its tenant and of its deployment. It is pure.</summary>
/// <remarks>
/// Each method returns the message that names the missing grant, or null if the program may proceed. The arguments come
/// from the program, and are not trusted.
/// </remarks>
internal sealed class GrantCheck(string tenant, Grants ofTenant, Grants ofDeployment)
{
    /// <summary>The class of the exception that a program gets for a missing grant.</summary>
    public const string ErrorType = "PermissionError";

    /// <summary>Keeps a denial short when it quotes text that the program has chosen.</summary>
    private const int MaxShownLength = 300;

    public Grants OfTenant => ofTenant;

    /// <param name="self">The name of the program that makes the request.</param>
    public string? Deny(HostCallRequest request, string self) =>
        request switch
        {
            HostCallRequest.HostFunction function => DenyFunction(function.Name),
            HostCallRequest.Start start => Names.FindInternalUse(start.Name) ?? DenyStart(),
            HostCallRequest.End end when end.Program != self => Names.FindInternalUse(end.Program) ?? DenyEnd(),
            HostCallRequest.Publish => Deny(grants => grants.CallPrograms, "publish events", "call-programs"),
            HostCallRequest.Link { Program: { } target } => DenyCall(target, self),
            HostCallRequest.Watch { Program: { } recipient } => DenyCall(recipient, self),
            _ => null,
        };

    /// <param name="function">The qualified name of a host function.</param>
    public string? DenyFunction(string function) =>
        DenyModule(ModuleOf(function) == HostFunctions.HttpModule ? "http" : ModuleOf(function));

    /// <summary>Checks a call, a send, a timer or a watch that runs a function of a program.</summary>
    public string? DenyCall(string program, string self) =>
        program == self ? null : Names.FindInternalUse(program) ?? DenyCall();

    public string? DenyCall() => Deny(grants => grants.CallPrograms, "call other programs", "call-programs");

    public string? DenyStart() => Deny(grants => grants.StartPrograms, "start programs", "start-programs");

    /// <summary>
    /// Checks a name that a program chooses for its child. Clients may mean a deployment of that name, which has been
    /// deleted or is yet to come, so a program that is kept from the others must not receive their calls.
    /// </summary>
    public string? DenyName() => Deny(grants => grants.CallPrograms, "choose the names of children", "call-programs");

    public string? DenyEnd() => Deny(grants => grants.EndPrograms, "end other programs", "end-programs");

    /// <summary>Returns <see cref="HostFunctions.MissingGrants"/>.</summary>
    /// <param name="modules">The host's modules, each with the reason why it is denied, or null.</param>
    public Dictionary<string, string> ListMissing(Dictionary<string, string?> modules)
    {
        var denials = new Dictionary<string, string?>(modules)
        {
            [ProgramGrantCheck.Call] = DenyCall(),
            [ProgramGrantCheck.Start] = DenyStart(),
            [ProgramGrantCheck.End] = DenyEnd(),
        };
        return denials.Where(one => one.Value is not null).ToDictionary(one => one.Key, one => one.Value!);
    }

    public string? DenyModule(string module)
    {
        bool isGranted = Includes(ofTenant.HostModules, module) && Includes(ofDeployment.HostModules, module);
        return isGranted
            ? null
            : Deny(grants => Includes(grants.HostModules, module), $"use the module {Shorten(module)}", "host-modules");
    }

    /// <summary>Checks one HTTP request to a public address, or one redirect.</summary>
    /// <param name="defaultHosts">The hosts of a tenant whose grants name none.</param>
    public string? DenyHost(Uri url, IReadOnlyList<string> defaultHosts)
    {
        string action = $"reach {Shorten(url.IdnHost)}:{url.Port}";
        if (ofTenant.HttpHosts is null && !Reaches(defaultHosts, url))
            return $"programs may not {action}: it is not in iridium.modules.http.allowed-hosts, and tenant {tenant} "
                + $"has no grant http-hosts; an operator can allow it with `iridium tenants grants {tenant} "
                + "http-hosts=...`, or with private-hosts if its address is private";
        return Deny(grants => grants.HttpHosts is null || Reaches(grants.HttpHosts, url), action, "http-hosts");
    }

    /// <summary>Checks one HTTP request to a private address, or one redirect.</summary>
    /// <param name="address">Null before the host has been looked up, to ask whether any address could pass.</param>
    public string? DenyPrivateHost(Uri url, IPAddress? address)
    {
        bool Covers(IReadOnlyList<string>? patterns) =>
            patterns?.Any(pattern => HostPattern.MatchesPrivate(pattern, url, address)) == true;
        // A deployment that has been confined to some hosts must not gain the private ones of its tenant.
        bool isInHttpHosts =
            ofDeployment.HttpHosts is not { } hosts || Reaches(hosts.Where(one => one != HostPattern.Any), url);
        return Deny(
            Covers(ofTenant.PrivateHosts),
            ofDeployment.PrivateHosts is null ? isInHttpHosts : Covers(ofDeployment.PrivateHosts),
            $"reach {Shorten(url.IdnHost)}:{url.Port}, which has a private address",
            "private-hosts"
        );
    }

    /// <summary>
    /// A name without a module is a method of one of the host's objects, whose classes are in <c>host</c>.
    /// </summary>
    private static string ModuleOf(string function) =>
        function.LastIndexOf('.') is >= 0 and var dot ? function[..dot] : HostFunctions.MainModule;

    private static bool Includes(IReadOnlyList<string>? granted, string module) =>
        granted is null
        || granted.Any(name => module == name || module.StartsWith($"{name}.", StringComparison.Ordinal));

    private static bool Reaches(IEnumerable<string> patterns, Uri url) =>
        patterns.Any(pattern => HostPattern.Matches(pattern, url));

    private static string Shorten(string text) => Excerpt.Of(text, MaxShownLength, ellipsis: "");

    private string? Deny(Func<Grants, bool> allows, string action, string grant) =>
        Deny(allows(ofTenant), allows(ofDeployment), action, grant);

    private string? Deny(bool tenantAllows, bool deploymentAllows, string action, string grant)
    {
        if (!tenantAllows)
            return $"programs of tenant {tenant} may not {action} (the tenant's grant {grant}); an operator can allow "
                + $"it with `iridium tenants grants {tenant} {grant}=...`";
        if (!deploymentAllows)
            return $"programs of this deployment may not {action} (the deployment's grant {grant}); allow it with "
                + $"`iridium deploy --grant {grant}=...`";
        return null;
    }
}
