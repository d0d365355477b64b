using System.Globalization;
using Iridium.AspNetCore;
using Iridium.Runtime.Debugger;

namespace Iridium.Dashboard.Web;

/// <summary>An admitted request: its caller, its inputs, and links that stay in its tenant.</summary>
/// <remarks>
/// All pages are siblings and all links are relative, so that the dashboard works behind any path prefix, even one that
/// it cannot see.
/// </remarks>
/// <param name="Path">The path of its route.</param>
internal sealed record Visit(
    HttpContext Context,
    IridiumCaller Caller,
    Site Site,
    string Path,
    CancellationToken Cancellation
)
{
    /// <summary>The parameters that say how far a list has come.</summary>
    private static readonly string[] Position = ["after", "from", "skip"];

    public IridiumClient Client =>
        field ??= Context.RequestServices.GetRequiredService<IridiumClient>().ForTenant(Caller.Tenant);

    public IridiumCluster Cluster => Context.RequestServices.GetRequiredService<IridiumCluster>();

    public IIridiumTenants Tenants => Context.RequestServices.GetRequiredService<IIridiumTenants>();

    public bool IsReadOnly => Site.Options.IsReadOnly;

    public bool SeesCluster => !Caller.IsBound;

    /// <summary>
    /// Whether the page is a part of the customers' console. One that both audiences share is if its caller is bound to
    /// a tenant, unless the page that has led to it says otherwise with the parameter <c>view</c>.
    /// </summary>
    public bool IsConsole =>
        Site[Path].Audience switch
        {
            Audience.Both => Site.HasConsole && (Text("view") is { } view ? view == "customer" : Caller.IsBound),
            var only => only == Audience.Customers,
        };

    /// <summary>Every error that a page shows goes through this.</summary>
    public Wording Wording => field ??= new Wording(isForOperator: SeesCluster, IsConsole);

    /// <summary>The program or deployment that the request is about.</summary>
    public string Name =>
        Text("name") ?? throw new BadHttpRequestException(T("The address lacks a name. Start from a list."));

    /// <summary>The named program, or with <c>node</c> the unnamed script, that the request is about.</summary>
    public ProgramHandle Program =>
        Client.GetProgram(
            Text("node") is { } node
            && long.TryParse(Name.AsSpan(Name.IndexOf('/') + 1), CultureInfo.InvariantCulture, out long number)
                ? ProgramId.ForScript(Caller.Tenant, node, number)
                : ProgramId.Parse(Caller.Tenant, Name)
        );

    /// <summary>The latest events of the log first, without their data.</summary>
    public IAsyncEnumerable<LoggedEvent> ListLatestEvents(EventQuery query) =>
        Client.ListEventsAsync(query with { NewestFirst = true, OmitsData = true }, Cancellation);

    /// <inheritdoc cref="HistoryCache.UseAsync"/>
    /// <param name="program">Null for the copy in a backtest that the request names.</param>
    public Task<T> UseHistoryAsync<T>(ProgramDescription? program, long? position, Func<HistoryHandle, T> use) =>
        program is null
            ? Site.FailedCopies.UseAsync(this, use)
            : Site.Histories.UseAsync(Client, program, position, use, Cancellation);

    /// <summary>Describes the program that the debugger is in; null for a copy in a backtest.</summary>
    public async Task<ProgramDescription?> DescribeDebuggedAsync() =>
        Text("copy") is null ? await Program.DescribeAsync(Cancellation) : null;

    /// <summary>Links to a page about that program or copy.</summary>
    public string LinkInto(string page, ProgramDescription? program, IEnumerable<(string Name, object? Value)> query) =>
        program is null ? Link(page, [("copy", Text("copy")), .. query]) : Link(page, program.Id, query);

    public bool Can(IridiumRoles role) => !IsReadOnly && Caller.HasAny(role);

    /// <summary>Whether the user may edit, try and save drafts.</summary>
    public bool CanDraft => Can(IridiumRoles.Draft | IridiumRoles.Deploy);

    /// <summary>Returns whether the user may start or cancel a job with this action.</summary>
    public bool CanRun(JobAction action) => Can(IridiumAuthorization.RoleFor(action));

    public void RequireRoleFor(JobAction action)
    {
        string role = IridiumAuthorization.RoleFor(action).ToString().ToLowerInvariant();
        string refusal =
            $"A job with the action {action} needs the role {role}, and a dashboard that is not read-only.";
        Require(IridiumAuthorization.RoleFor(action), refusal);
    }

    /// <param name="refusal">What a user without the role is told.</param>
    public void Require(IridiumRoles role, string refusal)
    {
        if (!Can(role))
            throw new BadHttpRequestException(refusal, StatusCodes.Status403Forbidden);
    }

    /// <summary>A query parameter; null if it is missing or empty.</summary>
    public string? Text(string name) =>
        Context.Request.Query[name].FirstOrDefault() is { Length: > 0 } text ? text : null;

    public long? Number(string name) =>
        Text(name) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number
        : throw new BadHttpRequestException($"'{name}' must be a whole number.");

    public int? Count(string name) => Number(name) is { } number ? (int)Math.Min(number, int.MaxValue / 2) : null;

    /// <summary>A field of the posted form. Browsers send its line breaks as CRLF.</summary>
    public string Field(string name) =>
        (Context.Request.Form[name].FirstOrDefault() ?? "").Replace("\r\n", "\n", StringComparison.Ordinal);

    /// <summary>A field of the posted form without its outer spaces; null if it is empty.</summary>
    public string? Optional(string name) => Field(name).Trim() is [_, ..] text ? text : null;

    /// <param name="query">Parameters whose value is null are left out.</param>
    /// <returns>
    /// <see cref="Site.Nowhere"/> if the host has hidden the page, or if it would lead a customer out of the console.
    /// </returns>
    public string Link(string page, params IEnumerable<(string Name, object? Value)> query)
    {
        if (page.Length == 0)
            page = Site.HomeOf(Caller).Path;
        if (!Site.Has(page) || (IsConsole && Caller.IsBound && Site[page].Audience == Audience.Operators))
            return Site.Nowhere;
        bool needsView = Site[page].Audience == Audience.Both && Site.HasConsole && IsConsole != Caller.IsBound;
        return Address(
            page,
            query.Append(
                (
                    "view",
                    !needsView ? null
                    : IsConsole ? "customer"
                    : "operator"
                )
            )
        );
    }

    /// <summary>Returns the address of any page in this tenant.</summary>
    public string Address(string page, params IEnumerable<(string Name, object? Value)> query)
    {
        IEnumerable<KeyValuePair<string, string?>> parameters = query
            .Append((Name: "tenant", Value: Caller.Tenant == ProgramId.DefaultTenant ? null : Caller.Tenant))
            .Where(one => one.Value is not null)
            .Select(one => KeyValuePair.Create(one.Name, Convert.ToString(one.Value, CultureInfo.InvariantCulture)));
        return (page.Length == 0 ? "./" : page) + QueryString.Create(parameters);
    }

    public string Link(string page, ProgramId program, params IEnumerable<(string Name, object? Value)> query) =>
        Link(page, [("name", program.Name), ("node", program.Node), .. query]);

    /// <summary>Links to the start of this page's list, with some parameters changed. Null removes one.</summary>
    /// <remarks>It repeats the request's whole query, so it must not be used in each row of a long list.</remarks>
    public string LinkWith(params (string Name, object? Value)[] changes)
    {
        string[] dropped = ["tenant", "view", .. Position, .. changes.Select(change => change.Name)];
        IEnumerable<string> kept = Context.Request.Query.Keys.Except(dropped, StringComparer.OrdinalIgnoreCase);
        return Link(Path, [.. kept.Select(name => (name, (object?)Text(name))), .. changes]);
    }

    /// <summary>Tells the page's script to go to another page, or to show another address for this one.</summary>
    public void SetLocation(string link) => Context.Response.Headers.ContentLocation = link;

    /// <summary>Returns the same request in another tenant. Only a caller that sees the cluster may do that.</summary>
    public Visit InTenant(string tenant) =>
        SeesCluster
            ? new Visit(Context, Caller with { Tenant = tenant }, Site, Path, Cancellation)
            : throw new InvalidOperationException("The caller is bound to its tenants.");

    public static BadHttpRequestException NotFound(string message) => new(message, StatusCodes.Status404NotFound);

    public void SetStatus(int status) => Context.Response.StatusCode = status;
}
