using System.Text.Json;
using Iridium.Actors.Features.Deployments;
using Iridium.AspNetCore.Http;
using Iridium.Client.Http;
using static Iridium.AspNetCore.Http.ApiRoute;

namespace Iridium.AspNetCore.Routes;

/// <summary>Reads and changes the settings of deployments.</summary>
internal static class SettingRoutes
{
    private const string Settings = "/deployments/{deployment}/settings";

    public static ApiRoute[] All =>
        [
            Get("getSettings", Settings, IridiumRoles.Read | IridiumRoles.Deploy)
                .WithSummary("Returns the values of a deployment's settings, by name.")
                .Returns(async request =>
                    (await DeploymentRoutes.FindAsync(request)).Settings.ToDictionary(one => one.Name, one => one.Value)
                ),
            Put("setSettings", Settings, IridiumRoles.Deploy)
                .WithSummary(
                    "Deploys the same code with these values, by name, if that changes any. Other settings keep "
                        + "their values, and null resets one to its default."
                )
                .AsCostly()
                .Returns<Dictionary<string, JsonElement>, Deployment>(SetAsync),
            Post("deploySettings", Settings, IridiumRoles.Deploy)
                .WithSummary("Changes settings as PUT does, with the options of a deploy, such as a note.")
                .AsCostly()
                .Returns<RolloutRequest, Deployment>(SetAsync),
            Post("planSettings", $"{Settings}/plan", IridiumRoles.Draft | IridiumRoles.Deploy)
                .WithSummary($"Tries values on copies of instances, and changes nothing.{RolloutRoutes.ProgressNote}")
                .AsCostly()
                .Accepts<RolloutRequest>()
                .Writes<PlanResult>(PlanAsync),
        ];

    private static Task<Deployment> SetAsync(ApiRequest request, Dictionary<string, JsonElement> values) =>
        SetAsync(
            request,
            new RolloutRequest { Settings = values.ToDictionary(one => one.Key, one => (object?)one.Value) }
        );

    private static Task<Deployment> SetAsync(ApiRequest request, RolloutRequest body) =>
        RolloutRoutes
            .HandleOf(request)
            .SetSettingsAsync(body.Settings ?? [], RolloutRoutes.OptionsOf(request, body), request.Cancellation);

    private static async Task PlanAsync(ApiRequest request)
    {
        RolloutRequest body = await request.ReadAsync<RolloutRequest>();
        DeployOptions options = RolloutRoutes.OptionsOf(request, body);
        DeploymentHandle deployment = RolloutRoutes.HandleOf(request);
        await RolloutRoutes.RespondWithPlanAsync(request, options, (reporting, cancellation) =>
            deployment.PlanSettingsAsync(body.Settings ?? [], reporting, cancellation)
        );
    }
}
