using System.Diagnostics.CodeAnalysis;
using Iridium.AspNetCore;
using Iridium.Dashboard.Pages;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Iridium.Dashboard;

/// <summary>Maps Iridium's dashboard.</summary>
public static class IridiumDashboardExtensions
{
    /// <summary>
    /// Maps the pages for the cluster, programs, deployments and the debugger. It needs no middleware and no further
    /// services.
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
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IridiumClient)) == false)
            throw new InvalidOperationException(
                "MapIridiumDashboard() needs Iridium's services. Call builder.Services.AddIridium() first."
            );
        ServerPorts.CloseToPrograms(services);

        options ??= new IridiumDashboardOptions();
        if (options.FindProblem() is { } problem)
            throw new ArgumentException(problem, nameof(options));
        if (!SiteMap.SectionsOf(options).Any())
            throw new ArgumentException("Pages has no page to start from. Add one, such as Runs.", nameof(options));
        // Nothing is created before the first visit, so that the host starts as fast as without a dashboard.
        var pipeline = new Lazy<Pipeline>(() => new Pipeline(services, options, ErrorPage.Render, LinkPage.Render));
        RouteGroupBuilder group = endpoints.MapGroup(prefix).ExcludeFromDescription();
        Page("", TenantPage.OfKnownTenant(OverviewPage.RenderAsync));
        Page("runs", TenantPage.OfKnownTenant(RunsPage.RenderListAsync));
        Page("run", RunsPage.RenderAsync);
        Page("events", TenantPage.OfKnownTenant(EventsPage.RenderAsync));
        Page("programs", TenantPage.OfKnownTenant(ProgramsPage.RenderAsync));
        Page("program", ProgramPage.RenderAsync);
        Page("names", ProgramsPage.RenderNamesAsync);
        Page("failures", TenantPage.OfKnownTenant(FailuresPage.RenderListAsync));
        Page("failure", FailuresPage.RenderAsync);
        Page("open-failures", FailuresPage.RenderOpenAsync);
        Page("jobs", TenantPage.OfKnownTenant(JobsPage.RenderListAsync));
        Page("batch", BatchPage.RenderAsync, IridiumRoles.Operate);
        Page("job", JobsPage.RenderAsync);
        Page("tenant", TenantPage.OfKnownTenant(TenantPage.RenderAsync));
        Page("variables", VariablesView.RenderPartAsync);
        Page("debug", DebuggerPage.RenderAsync);
        Page("deployments", TenantPage.OfKnownTenant(DeploymentsPage.RenderListAsync));
        Page("deployment", DeploymentsPage.RenderAsync);
        Page("notebooks", TenantPage.OfKnownTenant(NotebookPages.RenderListAsync));
        Page("notebook", NotebookPages.RenderAsync);
        Page("webhooks", TenantPage.OfKnownTenant(WebhooksPage.RenderAsync));
        Page("editor", EditorPage.RenderAsync);
        Page("pending", TenantPage.OfKnownTenant(PendingPage.RenderAsync), IridiumRoles.Read | IridiumRoles.Approve);
        Action("complete", IridiumRoles.Approve, PendingPage.CompleteAsync);
        Action("fail", IridiumRoles.Approve, PendingPage.FailAsync);
        Action("discard", IridiumRoles.Operate, EventsPage.DiscardAsync);
        Action("call", IridiumRoles.Call, ProgramActions.CallAsync);
        Action("query", IridiumRoles.Read, ProgramActions.QueryAsync, isAudited: false);
        Action("input", IridiumRoles.Call, ProgramActions.WriteInputAsync);
        Action("move", IridiumRoles.Admin, ProgramActions.MoveAsync, isClusterWide: true);
        Action("try-retry", IridiumRoles.Operate, RetryActions.TryAsync, isAudited: false);
        Action("retry", IridiumRoles.Operate, RetryActions.RetryAsync);
        Action("dismiss", IridiumRoles.Operate, ProgramActions.DismissAsync);
        Action("cancel", IridiumRoles.Call | IridiumRoles.Operate, ProgramActions.CancelAsync);
        Action("try-batch", IridiumRoles.Operate, BatchPage.TryAsync, isAudited: false);
        Action("start-batch", IridiumRoles.Operate, BatchPage.StartAsync);
        Action("cancel-job", IridiumRoles.Deploy | IridiumRoles.Operate, JobsPage.CancelAsync);
        Action("resume", IridiumRoles.Operate, ProgramActions.ResumeAsync);
        Action("terminate", IridiumRoles.Admin, ProgramActions.TerminateAsync);
        Action("delete", IridiumRoles.Admin, ProgramActions.DeleteAsync);
        Action("check", IridiumRoles.Deploy, DraftActions.CheckAsync, isAudited: false);
        Action("try", IridiumRoles.Deploy, DraftActions.TryAsync, isAudited: false);
        Action("test", IridiumRoles.Deploy, DraftActions.TestAsync, isAudited: false);
        Action("restore", IridiumRoles.Admin, ProgramActions.RestoreAsync);
        Action("promote", IridiumRoles.Deploy, DeploymentsPage.PromoteAsync);
        Action("rollback-plan", IridiumRoles.Deploy, RollbackActions.PlanAsync, isAudited: false);
        Action("rollback", IridiumRoles.Deploy, RollbackActions.RollBackAsync);
        Action("plan", IridiumRoles.Deploy, DraftActions.PlanAsync, isAudited: false);
        Action("deploy", IridiumRoles.Deploy, DraftActions.DeployAsync);
        group.MapGet("assets/{version}/{**file}", context =>
            pipeline.Value.RunAnonymousAsync(context, Assets.ServeAsync)
        );
        if (options.AllowsTokenSignIn)
            group.MapPost("sign-in", context => pipeline.Value.RunAnonymousAsync(context, TokenSignIn.SubmitAsync));
        return group;

        void Page(string path, Func<Visit, Task<Html>> render, IridiumRoles roles = IridiumRoles.Read) =>
            Map(HttpMethods.Get, new DashboardRoute(path, roles, render));

        void Action(
            string path,
            IridiumRoles role,
            Func<Visit, Task<Html>> run,
            bool isClusterWide = false,
            bool isAudited = true
        ) => Map(HttpMethods.Post, new DashboardRoute(path, role, run, isClusterWide, isAudited));

        void Map(string method, DashboardRoute route)
        {
            if (SiteMap.Has(options, route.Path))
                group.MapMethods(route.Path, [method], context => pipeline.Value.RunAsync(context, route));
        }
    }
}
