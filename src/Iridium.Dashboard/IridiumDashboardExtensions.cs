using System.Diagnostics.CodeAnalysis;
using Iridium.AspNetCore;
using Iridium.Dashboard.Pages;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Options;
using static Iridium.Actors.IridiumRoles;
using static Iridium.Dashboard.DashboardPages;

namespace Iridium.Dashboard;

/// <summary>Maps Iridium's dashboard.</summary>
public static class IridiumDashboardExtensions
{
    private const IridiumRoles Drafts = IridiumRoles.Draft | Deploy;

    private static readonly DashboardRoute[] OfOperators =
    [
        Section("failures", Failures, "Failures", FailuresPage.RenderListAsync),
        Section("programs", Programs, "Programs", ProgramsPage.RenderAsync),
        Section("pending", Pending, "Pending", PendingPage.RenderAsync, Read | Approve) with
        {
            Audience = Audience.Both,
        },
        Section("jobs", Jobs, "Jobs", JobsPage.RenderListAsync),
        Section("tenant", Usage, "Usage", TenantPage.RenderAsync),
        Page("program", Programs, ProgramPage.RenderAsync),
        Page("failure", Failures, FailuresPage.RenderAsync),
        Page("open-failures", Failures, FailuresPage.RenderOpenAsync),
        Page("batch", Jobs, BatchPage.RenderAsync, Operate),
        Page("job", Jobs, JobsPage.RenderAsync),
        Page("deployment", Deployments, DeploymentPage.RenderAsync),
        Light(Form("call", Programs | Deployments, ProgramActions.CallAsync, Call)),
        Light(Form("query", Programs, ProgramActions.QueryAsync, Read)),
        Light(Form("input", Programs, ProgramActions.WriteInputAsync, Call)),
        Form("move", Programs, ProgramActions.MoveAsync, Admin) with
        {
            IsClusterWide = true,
        },
        Form("cancel", Programs, ProgramActions.CancelAsync, Call | Operate),
        Form("try-batch", Jobs, BatchPage.TryAsync, Operate),
        Form("start-batch", Jobs, BatchPage.StartAsync, Operate),
        Form("cancel-job", Jobs, JobsPage.CancelAsync, Deploy | Operate),
        Form("resume", Programs, ProgramActions.ResumeAsync, Operate),
        Form("terminate", Programs, ProgramActions.TerminateAsync, Admin),
        Form("delete", Programs, ProgramActions.DeleteAsync, Admin),
        Form("restore", Programs, ProgramActions.RestoreAsync, Admin),
    ];

    private static readonly DashboardRoute[] OfCustomers =
    [
        Light(Section("automations", Automations, "Automations", AutomationsPage.RenderListAsync)),
        Light(Section("activity", Activity, "Activity", ActivityPage.RenderAsync)),
        Light(Section("connections", Connections, "Connections", ConnectionsPage.RenderAsync)),
        Light(Page("automation", Automations, AutomationsPage.RenderAsync)),
        Light(Page("recipe", Automations, RecipePage.RenderAsync)),
        Page("steps", Activity, RunView.RenderStepsAsync),
        Page("event-data", Activity, ActivityPage.RenderDataAsync),
        Form("try-switch", Automations, SwitchActions.AskAsync, Deploy | Operate),
        Form("switch", Automations, SwitchActions.SwitchAsync, Deploy | Operate),
        Form("install", Automations, RecipePage.InstallAsync, Deploy),
        Form("try-settings", Automations, SettingsForm.TryAsync, Deploy),
        Form("settings", Automations, SettingsForm.SaveAsync, Deploy),
        Form("try-send-test", Automations, TestActions.AskAsync, Deploy),
        Form("send-test", Automations, TestActions.SendAsync, Deploy),
        Form("run-now", Automations, TestActions.RunNowAsync, Deploy),
        Form("signing-key", Automations, SigningKeyView.ReplaceAsync, Deploy),
        Form("try-repair", Automations | Activity, RepairActions.AskAsync, Operate),
        Form("repair", Automations | Activity, RepairActions.StartAsync, Operate),
        Form("discard", Activity, WaitingEvents.DiscardAsync, Operate),
        Form("try-redeliver", Automations | Activity, RedeliveryActions.AskAsync, Operate),
        Form("redeliver", Automations | Activity, RedeliveryActions.StartAsync, Operate),
        Form("set-secret", Connections, ConnectionsPage.SetSecretAsync, Deploy),
        Form("delete-secret", Connections, ConnectionsPage.DeleteSecretAsync, Deploy),
        Form("set-webhook", Connections, WebhooksView.SetAsync, Deploy),
        Form("delete-webhook", Connections, WebhooksView.DeleteAsync, Deploy),
    ];

    private static readonly DashboardRoute[] OfBoth =
    [
        Page("variables", Programs | Debugger, VariablesView.RenderPartAsync),
        Page("debug", Debugger, DebuggerPage.RenderAsync),
        Page("editor", Deployments | Automations, EditorPage.RenderAsync),
        Form("complete", Pending, PendingPage.CompleteAsync, Approve),
        Form("fail", Pending, PendingPage.FailAsync, Approve),
        Form("try-retry", Programs | Activity, RetryActions.TryAsync, Operate),
        Form("retry", Programs | Activity, RetryActions.RetryAsync, Operate),
        Form("dismiss", Programs | Activity, ProgramActions.DismissAsync, Operate),
        Form("check", Deployments | Automations, DraftActions.CheckAsync, Drafts),
        Form("try", Deployments | Automations, DraftActions.TryAsync, Drafts),
        Form("test", Deployments | Automations, DraftActions.TestAsync, Drafts),
        Form("plan", Deployments | Automations, DraftActions.PlanAsync, Drafts),
        Form("deploy", Deployments | Automations, DraftActions.DeployAsync, Deploy),
        Page("proposal", Deployments | Automations, ProposalPage.RenderAsync),
        Form("save-draft", Deployments | Automations, EditorDraft.SaveAsync, Drafts),
        Light(Form("discard-draft", Deployments | Automations, ProposalPage.DiscardAsync, Drafts)),
        Form("deploy-draft", Deployments | Automations, ProposalPage.DeployAsync, Deploy),
        Form("rollback-plan", Deployments | Automations, RollbackActions.PlanAsync, Deploy),
        Form("rollback", Deployments | Automations, RollbackActions.RollBackAsync, Deploy),
    ];

    /// <summary>The navigation has its sections in this order.</summary>
    private static readonly DashboardRoute[] Routes =
    [
        Section("", Overview, "Overview", OverviewPage.RenderAsync),
        .. OfCustomers.Select(route => route with { Audience = Audience.Customers }),
        .. OfOperators,
        .. OfBoth.Select(route => route with { Audience = Audience.Both }),
    ];

    /// <summary>
    /// Maps the dashboard. A user who is bound to a tenant gets three of its pages: Automations, Activity and
    /// Connections. It needs no middleware and no further services.
    /// </summary>
    /// <remarks>
    /// Access follows the rules of <see cref="IridiumWebExtensions.MapIridiumApi"/>: until it is configured, only
    /// loopback requests are served. Every page needs the role <c>read</c>, except that <c>approve</c> is enough for
    /// the pending calls. Each change needs the role that the API asks for it.
    /// </remarks>
    /// <param name="endpoints">The application.</param>
    /// <param name="prefix">The path under which the dashboard is served.</param>
    /// <param name="options">Its settings.</param>
    /// <returns>A builder for conventions that apply to all routes of the dashboard.</returns>
    /// <exception cref="InvalidOperationException"><c>AddIridium()</c> was not called.</exception>
    /// <exception cref="ArgumentException">A setting is invalid.</exception>
    public static IEndpointConventionBuilder MapIridiumDashboard(
        this IEndpointRouteBuilder endpoints,
        [StringSyntax("Route")] string prefix = "/iridium",
        IridiumDashboardOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(prefix);
        IServiceProvider services = endpoints.ServiceProvider;
        IridiumAccess.RequireServices(services, nameof(MapIridiumDashboard));
        ServerPorts.CloseToPrograms(services);

        options ??= new IridiumDashboardOptions();
        if (options.FindProblem() is { } problem)
            throw new ArgumentException(problem, nameof(options));
        var site = new Site(options, Routes);
        if (!site.Sections.Any())
            throw new ArgumentException("Pages has no page to start from. Add one, such as Activity.", nameof(options));
        if (site.Has("editor"))
            services.GetRequiredService<IOptions<IridiumOptions>>().Value.Node.Api.DashboardPrefix ??=
                $"/{prefix.Trim('/')}".TrimEnd('/');
        // Nothing is created before the first visit, so that the host starts as fast as without a dashboard.
        var pipeline = new Lazy<Pipeline>(() => new Pipeline(services, site));
        RouteGroupBuilder group = endpoints.MapGroup(prefix).ExcludeFromDescription();
        foreach (DashboardRoute route in Routes.Where(route => site.Has(route.Path)))
            group.MapMethods(route.Path, [route.Method], context => pipeline.Value.RunAsync(context, route));
        group.MapGet("assets/{version}/{**file}", context =>
            pipeline.Value.RunAnonymousAsync(context, Assets.ServeAsync)
        );
        if (options.AllowsTokenSignIn)
            group.MapPost("sign-in", context => pipeline.Value.SignInAsync(context));
        return group;
    }

    /// <summary>A page that has an entry in the navigation.</summary>
    private static DashboardRoute Section(
        string path,
        DashboardPages pages,
        string title,
        Renderer render,
        IridiumRoles role = Read
    ) => Page(path, pages, TenantPage.OfKnownTenant(render), role) with { Title = title };

    private static DashboardRoute Light(DashboardRoute route) => route with { IsCostly = false };

    private static DashboardRoute Page(string path, DashboardPages pages, Renderer render, IridiumRoles role = Read) =>
        new(HttpMethods.Get, path, pages, render, role);

    private static DashboardRoute Form(string path, DashboardPages pages, Renderer render, IridiumRoles role) =>
        new(HttpMethods.Post, path, pages, render, role);
}
