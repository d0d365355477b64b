using Iridium.Palladium.Code;

namespace Iridium.Runtime.Execution;

internal sealed partial class StoredSetting
{
    public static StoredSetting Of(Setting setting) =>
        new()
        {
            Name = setting.Name,
            Description = setting.Description,
            Type = setting.Type,
            IsList = setting.IsList,
            Choices = { setting.Choices },
            Default = setting.Default,
            Chosen = setting.Chosen ?? "",
            IsRequired = setting.IsRequired,
            Minimum = setting.Minimum ?? "",
            Maximum = setting.Maximum ?? "",
        };

    public Setting ToSetting() =>
        new(Name, Description, Type, IsList, [.. Choices], Default)
        {
            Chosen = Chosen.Length > 0 ? Chosen : null,
            IsRequired = IsRequired,
            Minimum = Minimum.Length > 0 ? Minimum : null,
            Maximum = Maximum.Length > 0 ? Maximum : null,
        };
}
