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
/// <param name="adviseOn">Says what to do about a URL that the grants do not allow; null if they do.</param>
internal sealed class SettingChooser(
    string deployment,
    IReadOnlyDictionary<string, object?>? values,
    Func<Uri, string?> adviseOn,
    TenantTools tools,
    CancellationToken cancellationToken
)
{
    private readonly Dictionary<string, string> _given = values?.ToDictionary(one => one.Key, ToJson) ?? [];

    /// <summary>Returns the summary of an image as it is with those values.</summary>
    /// <param name="kept">The settings of the version whose choices carry over.</param>
    /// <exception cref="ArgumentException">One of the caller's values does not fit.</exception>
    /// <exception cref="DeploymentRejectedException">A value that carries over, or a default, does not fit.</exception>
    public async Task<ImageSummary> ApplyAsync(Blob image, ImageSummary summary, ImmutableArray<Setting> kept)
    {
        ImmutableArray<Setting> settings = SettingValues.Merge(summary.Settings, kept, _given);
        if (settings.FirstOrDefault(one => one.Chosen is { } value && one.Fit(value) is null) is { } misfit)
            throw Rejection(
                misfit,
                misfit.IsMissing(misfit.Value) ? "it is required" : $"it must be {misfit.Expected}"
            );
        foreach (Setting setting in settings.Where(one => one.IsValid))
            Check(setting, kept.FirstOrDefault(one => one.Name == setting.Name));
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

    /// <summary>Rejects a required setting without a value, and a new URL that the grants do not allow.</summary>
    /// <remarks>A URL that stays is not checked, or a withdrawn grant would block every fix and rollback.</remarks>
    private void Check(Setting setting, Setting? before)
    {
        bool isGiven = _given.ContainsKey(setting.Name);
        bool isNew = isGiven || (before?.Type, before?.Value) != (setting.Type, setting.Value);
        string? problem =
            setting.IsMissing(setting.Value) ? "is required"
            : setting.Type == "Url" && isNew ? FindDeniedUrl(JsonElement.Parse(setting.Value))
            : null;
        if (problem is null)
            return;
        string reason = $"The setting '{setting.Name}' {problem}.";
        throw isGiven
            ? new ArgumentException(reason)
            : new DeploymentRejectedException(
                $"{reason} Nothing was deployed. Give it a default in the source, or a value with "
                    + $"`iridium deploy --set {setting.Name}=VALUE` (Settings in the API)."
            )
            {
                Reason = reason,
            };
    }

    private string? FindDeniedUrl(JsonElement value)
    {
        if (value.ValueKind == JsonValueKind.Array)
            return value.EnumerateArray().Select(FindDeniedUrl).FirstOrDefault(problem => problem is not null);
        try
        {
            return Uri.TryCreate(value.GetString(), UriKind.Absolute, out Uri? url) && adviseOn(url) is { } advice
                ? $"leads to {Excerpt.Of(url.Authority)}, which scripts may not reach; {advice}"
                : null;
        }
        catch (UriFormatException)
        {
            return "has a host name that is not valid";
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
