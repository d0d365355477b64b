using Iridium.Palladium;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The list of deployments, and one deployment with its source.</summary>
internal static class DeploymentsPage
{
    private const int PageSize = 100;

    public static async Task<Html> RenderListAsync(Visit visit)
    {
        List<Deployment> deployments = await visit.Client.ListDeploymentsAsync(visit.Cancellation).Skip(visit.Count("skip") ?? 0).Take(PageSize + 1).ToListAsync(visit.Cancellation);
        Html rows = Each(deployments.Take(PageSize), deployment => H($"""
            <tr><td><a href="{visit.Link("deployment", ("name", deployment.Name))}">{deployment.Name}</a></td><td>v{deployment.Version}</td>
              <td class="wide">{deployment.Kind}, {(deployment.IsDurable ? "durable" : "in memory")}</td><td class="wide grow"><code class="muted">{deployment.File}</code></td>
              <td>{Time(deployment.DeployedAt)}</td><td><a href="{visit.Link("programs", ("deployment", deployment.Name))}">Instances</a></td></tr>
            """));
        return Layout.Render(visit, "Deployments", "deployments", H($"""
            <div class="title"><h1>Deployments</h1>
              <div class="row end grow">{When(visit.Can(IridiumRoles.Deploy), $"""<a class="button primary" href="{visit.Link("editor")}">New deployment</a>""")}</div></div>
            <section class="card">{Table(rows, H($"Nothing is deployed yet. Choose New deployment, or run <code>iridium deploy cart.py</code>."), "Name", "Version", "~Kind", "~File", "Deployed", "Open")}</section>
            {When(deployments.Count > PageSize, $"""<div class="row end"><a class="button" href="{visit.Link("deployments", ("skip", (visit.Count("skip") ?? 0) + PageSize))}">Next page</a></div>""")}
            """), isLive: true);
    }

    public static async Task<Html> RenderAsync(Visit visit)
    {
        Deployment current = await visit.Client.GetDeploymentAsync(visit.Name, visit.Cancellation) ?? throw new ProgramNotFoundException($"There is no deployment '{visit.Name}'.");
        PythonInterface code = PythonInterface.Read((await visit.Client.GetImageAsync(current.Name, visit.Cancellation)).Bytes);
        return Layout.Render(visit, current.Name, "deployments", H($"""
            <div class="title"><h1><a class="muted" href="{visit.Link("deployments")}">Deployments</a> <span class="muted">/</span> {current.Name}</h1>{Badge($"v{current.Version}", "")}
              <div class="row end grow"><a class="button" href="{visit.Link("programs", ("deployment", current.Name))}">Instances</a>
                {When(visit.Can(IridiumRoles.Deploy) && !code.Modules.IsEmpty, $"""<a class="button primary" href="{visit.Link("editor", ("name", current.Name))}">Edit</a>""")}</div></div>
            {When(code.Documentation is not null, $"""<p class="muted">{code.Documentation}</p>""")}
            <div id="result" data-keep aria-live="polite"></div>
            <div class="columns">
              <div>{Each(code.Modules, module => Card(module.File, Source(module.Text)))}</div>
              <div>{(visit.Can(IridiumRoles.Call) && current.Kind == ProgramKind.Service ? ProgramActions.CallForms(visit, code, current.Name, asksForKey: true) : None)}</div>
            </div>
            """));
    }

    private static Html Source(string text) => H($"""
        <div class="source" data-python tabindex="0">{Each(LinesOf(text).Index(), line => H($"""<div class="line"><span class="number">{line.Index + 1}</span><code>{line.Item}</code></div>"""))}</div>
        """);
}
