using System.Globalization;
using Microsoft.Extensions.Options;

namespace Iridium.Actors.Hosting;

/// <summary>Reports every invalid option by its path.</summary>
internal sealed class IridiumOptionsValidator : IValidateOptions<IridiumOptions>
{
    public ValidateOptionsResult Validate(string? name, IridiumOptions options)
    {
        string[] failures =
        [
            .. from setting in Setting.All(options)
            where !setting.IsValid(setting.Value)
            select string.Create(
                CultureInfo.InvariantCulture,
                $"IridiumOptions.{setting.Path} is {setting.Show(setting.Value)}, but must be {setting.Requirement}."
            ),
        ];
        return failures.Length == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(failures);
    }
}
