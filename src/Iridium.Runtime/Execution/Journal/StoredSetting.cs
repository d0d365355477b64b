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
        };

    public Setting ToSetting() =>
        new(Name, Description, Type, IsList, [.. Choices], Default) { Chosen = Chosen.Length > 0 ? Chosen : null };
}
