using System.Text.Json;
using Iridium.Actors;
using Iridium.Dashboard.Pages;

namespace Iridium.Node.Tests.Dashboard;

public sealed class SettingsFormTests
{
    [Fact]
    public void A_label_that_names_another_setting_is_not_expanded()
    {
        DeploymentSetting[] settings = [Labeled("A", "setting 'B' setting 'B'"), Labeled("B", "Days")];

        string message = SettingsForm.WithLabels("The setting 'A', setting 'B' or setting 'C'", settings);

        Assert.Equal("The setting “setting 'B' setting 'B'”, setting “Days” or setting 'C'", message);
    }

    private static DeploymentSetting Labeled(string name, string label) =>
        new()
        {
            Name = name,
            Description = label,
            Type = "int",
            IsList = false,
            Choices = [],
            DefaultValue = JsonElement.Parse("1"),
            Value = JsonElement.Parse("1"),
        };
}
