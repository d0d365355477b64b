using System.Collections.Immutable;
using System.Text.Json;
using Iridium.Actors.Engine.Tenants;
using Iridium.Client.Http;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using Iridium.Runtime.Deployments;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Gives the settings of a new version their values, and its schedules the times that follow.</summary>
/// <param name="values">The caller's, as in <see cref="DeployOptions.Settings"/>.</param>
internal sealed class SettingChooser(
    string deployment,
    IReadOnlyDictionary<string, object?>? values,
    TenantTools tools,
    CancellationToken cancellationToken
)
{
    private readonly Dictionary<string, string> _given = values?.ToDictionary(one => one.Key, ToJson) ?? [];

    /// <summary>Returns the summary of an image as it is with those values.</summary>
    /// <param name="kept">The settings of the version whose choices carry over.</param>
    /// <exception cref="ArgumentException">One of the caller's values does not fit.</exception>
    /// <exception cref="DeploymentRejectedException">A value that carries over does not fit.</exception>
    public async Task<ImageSummary> ApplyAsync(Blob image, ImageSummary summary, ImmutableArray<Setting> kept)
    {
        ImmutableArray<Setting> settings = SettingValues.Merge(summary.Settings, kept, _given);
        if (settings.FirstOrDefault(one => one.Chosen is { } value && one.Fit(value) is null) is { } misfit)
            throw Rejection(misfit, $"it must be {misfit.Expected}");
        summary = summary with { Settings = settings };
        if (settings.All(one => one.Chosen is null) || Handler.Parse(summary.Handlers).All(one => one.Times is null))
            return summary;

        var request = new ReadHandlers(image, settings);
        var read = await tools.AskAsync<HandlersRead>(request, cancellationToken).ConfigureAwait(false);
        if (read.Problem is null)
            return summary with { Handlers = read.Handlers };
        string problem = Excerpt.Of(read.Problem, 1000);
        Setting[] causes = [.. settings.Where(one => one.Chosen is not null && read.Settings.Contains(one.Name))];
        string[] given = [.. read.Settings.Where(_given.ContainsKey).Select(name => $"'{name}'")];
        if (given is [] && causes is [var cause, ..])
            throw Rejection(cause, $"it makes a schedule invalid: {problem}");
        throw new ArgumentException($"The setting {string.Join(" or ", given)} makes a schedule invalid: {problem}.");
    }

    private static string ToJson(KeyValuePair<string, object?> given)
    {
        try
        {
            return JsonSerializer.Serialize(given.Value, ClientJson.Options);
        }
        catch (Exception invalid)
            when (invalid is ArgumentException or JsonException or NotSupportedException or InvalidOperationException)
        {
            throw new ArgumentException(
                $"The setting '{Excerpt.Of(given.Key)}' must be a string, a finite number, a Boolean or a list.",
                invalid
            );
        }
    }

    private DeploymentRejectedException Rejection(Setting setting, string reason) =>
        new(
            $"The setting '{setting.Name}' of '{deployment}' is {Excerpt.Of(setting.Value)}, but in the new source "
                + $"{reason}. Nothing was deployed. Give it a new value in the same deploy, with "
                + $"--set {setting.Name}=VALUE (Settings in the API)."
        )
        {
            Reason = $"The setting '{setting.Name}' is {Excerpt.Of(setting.Value)}, but in the new source {reason}.",
        };
}
