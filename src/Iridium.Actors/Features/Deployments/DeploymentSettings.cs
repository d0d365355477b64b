using System.Collections.Immutable;
using System.Text.Json;
using Iridium.Palladium.Code;

namespace Iridium.Actors.Features.Deployments;

/// <summary>Describes settings for the public API.</summary>
internal static class DeploymentSettings
{
    /// <param name="settings">Those of an <see cref="ImageSummary"/> or a <see cref="Template"/>.</param>
    /// <remarks>They come from a worker, so invalid ones are left out.</remarks>
    public static ImmutableArray<DeploymentSetting> Of(IEnumerable<Setting> settings) =>
        [
            .. from setting in settings.Take(Setting.Max)
            where setting.IsValid
            select new DeploymentSetting
            {
                Name = setting.Name,
                Description = setting.Description,
                Type = setting.Type,
                IsList = setting.IsList,
                Choices = [.. JsonElement.Parse($"[{string.Join(',', setting.Choices)}]").EnumerateArray()],
                IsRequired = setting.IsRequired,
                Min = setting.Minimum is null ? null : JsonElement.Parse(setting.Minimum),
                Max = setting.Maximum is null ? null : JsonElement.Parse(setting.Maximum),
                DefaultValue = JsonElement.Parse(setting.Default),
                Value = JsonElement.Parse(setting.Value),
            },
        ];
}
