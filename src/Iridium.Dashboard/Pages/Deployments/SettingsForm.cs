using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium.Errors;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The fields for the settings of an automation or a recipe, and what saving them does.</summary>
internal static partial class SettingsForm
{
    public static Html RenderCard(Visit visit, Deployment current, string? waiting)
    {
        if (current.Settings.IsEmpty)
            return None;
        if (!visit.Can(IridiumRoles.Deploy))
            return Card("Settings", Values(current.Settings));
        (string, object?)[] target = [("name", current.Name), ("version", current.Version)];
        Html subject = waiting is null
            ? (Html)$"A run that is already waiting keeps"
            : $"Waiting now: <strong>{waiting}</strong>. Each keeps";
        // A new version replaces the form, so that a field does not keep a value that has been rolled back.
        Html form = $"""
            <form class="call settings" id="settings" method="post" action="{visit.Link("settings", target)}"
              data-target="result"
              data-path="{current.Version}">{Fields(current.Settings)}
              <p class="muted" id="about-waiting">New runs use the new values at once.
                {subject} the deadline of the wait that
                it has begun, and whatever it reads afterward is the new value.</p>
              <button class="primary">Save</button>
              <button formaction="{visit.Link("try-settings", target)}"
                data-target="sheet">Try on recent events…</button></form>
            """;
        return Card("Settings", form);
    }

    public static Html Fields(IEnumerable<DeploymentSetting> settings) => Each(settings, Field);

    /// <summary>Renders the settings for someone who cannot change them.</summary>
    public static Html Values(IEnumerable<DeploymentSetting> settings)
    {
        Html facts = Each(settings, one => Fact(LabelOf(one), TextOf(one.Value)));
        return When(!facts.IsEmpty, $"""<dl class="facts">{facts}</dl>""");
    }

    public static Html Summary(IEnumerable<DeploymentSetting> settings) =>
        Each(settings, one =>
            $"""<span class="chip">{LabelOf(one)}: <strong>{Excerpt.Of(TextOf(one.Value), 60)}</strong></span>"""
        );

    /// <summary>
    /// Returns the values that the form has changed. The others keep following their defaults, if they do.
    /// </summary>
    public static Dictionary<string, object?> Read(Visit visit, IEnumerable<DeploymentSetting> settings)
    {
        Dictionary<string, object?> changed = [];
        foreach (
            DeploymentSetting setting in settings.Where(one => visit.Context.Request.Form.ContainsKey(NameOf(one)))
        )
        {
            if (IsUntouchedList(visit, setting))
                continue;
            JsonElement value = JsonSerializer.SerializeToElement(Parse(visit, setting));
            if (!JsonElement.DeepEquals(value, setting.Value))
                changed[setting.Name] = JsonElement.DeepEquals(value, setting.DefaultValue) ? null : value;
        }
        return changed;
    }

    public static async Task<Html> TryAsync(Visit visit)
    {
        DraftActions.RequireRead(visit, "A plan");
        DeploymentHandle handle = visit.Client.GetDeploymentHandle(visit.Name);
        Dictionary<string, object?> values = Read(visit, (await AutomationsPage.FindAsync(visit)).Settings);
        if (values.Count == 0)
            return $"<h2>Nothing has changed</h2><p>Change a setting to see what it would have done.</p>";
        ProgramSource source = await handle.GetSourceAsync(null, visit.Cancellation)
            ?? throw Visit.NotFound("It has no settings.");
        DeploymentPlan plan = await handle.PlanAsync(
            source,
            DraftActions.OptionsOf(visit) with
            {
                Settings = values,
            },
            visit.Cancellation
        );
        Html save = When(
            !plan.HasFailures && !plan.HasRejections,
            $"""<button class="primary" form="settings">Save</button>"""
        );
        return Question("With these settings", PlanView.Render(visit, plan, isOfSettings: true), save);
    }

    public static async Task<Html> SaveAsync(Visit visit)
    {
        Deployment current = await AutomationsPage.FindAsync(visit);
        Dictionary<string, object?> values = Read(visit, current.Settings);
        if (values.Count == 0)
            return Done($"Nothing has changed.");
        IEnumerable<string> labels = current.Settings.Where(one => values.ContainsKey(one.Name)).Select(LabelOf);
        string note = Excerpt.Of(
            $"Changed: {string.Join(", ", labels)}".ReplaceLineEndings(" "),
            DeployOptions.MaxNoteLength / 2
        );
        try
        {
            await visit
                .Client.GetDeploymentHandle(current.Name)
                .SetSettingsAsync(values, DraftActions.OptionsOf(visit) with { Note = note }, visit.Cancellation);
            return Done($"The settings are saved.");
        }
        catch (DeploymentRejectedException rejected) when (rejected.Plan is not null)
        {
            visit.SetStatus(StatusCodes.Status409Conflict);
            return Problem(
                "Nothing was saved, because the automation would fail with these values. "
                    + "Choose Try on recent events to see why."
            );
        }
    }

    /// <summary>Replaces the names of settings in a message of the service with the labels of their fields.</summary>
    /// <remarks>It makes one pass, because each label could name the next setting many times.</remarks>
    public static string WithLabels(string message, IEnumerable<DeploymentSetting> settings) =>
        NamedSetting.Replace(message, found =>
            settings.FirstOrDefault(one => one.Name == found.Groups["name"].Value) is { } setting
                ? $"setting “{LabelOf(setting)}”"
                : found.Value
        );

    [GeneratedRegex("setting '(?<name>[^']+)'")]
    private static partial Regex NamedSetting { get; }

    /// <summary>Returns the items of a list or the choices as JSON, in which equal values have equal texts.</summary>
    public static HashSet<string> SetOf(IEnumerable<JsonElement> items) => [.. items.Select(item => item.GetRawText())];

    /// <summary>Reading the lines trims them, so saving any other field would change an item such as "Re: ".</summary>
    private static bool IsUntouchedList(Visit visit, DeploymentSetting setting) =>
        setting is { IsList: true, Choices.IsEmpty: true }
        && visit.Field(NameOf(setting)).ReplaceLineEndings("\n") == LinesOf(setting.Value).ReplaceLineEndings("\n");

    private static string NameOf(DeploymentSetting setting) => $"setting:{setting.Name}";

    public static string LabelOf(DeploymentSetting setting) =>
        setting.Description is [_, ..] text ? text : setting.Name;

    public static string TextOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.True => "Yes",
            JsonValueKind.False => "No",
            JsonValueKind.Array when value.GetArrayLength() > 0 => string.Join(
                ", ",
                value.EnumerateArray().Select(TextOf)
            ),
            _ => value.ValueKind == JsonValueKind.Array || $"{value}" is "" ? "None" : $"{value}",
        };

    private static Html Field(DeploymentSetting setting)
    {
        (string name, string label, JsonElement value) = (NameOf(setting), LabelOf(setting), setting.Value);
        string fallback = $"{setting.DefaultValue}" is "" or "[]" ? "empty" : TextOf(setting.DefaultValue);
        Html standard = When(
            !JsonElement.DeepEquals(value, setting.DefaultValue),
            $"<small>The default is {fallback}.</small>"
        );
        // A browser sends nothing for an empty check box, which would look like a field that is missing.
        Html marker = $"""<input type="hidden" name="{name}" value="">""";
        if (setting is { IsList: true, Choices.IsEmpty: false })
        {
            HashSet<string> chosen = SetOf(value.EnumerateArray());
            Html boxes = Each(setting.Choices, choice =>
                CheckBox(name, choice.GetRawText(), TextOf(choice), chosen.Contains(choice.GetRawText()))
            );
            return $"<fieldset><legend>{label}</legend>{marker}{boxes}{standard}</fieldset>";
        }
        if (setting is { Type: "bool", IsList: false, Choices.IsEmpty: true })
            return $"""<div class="whole">{marker}{CheckBox(name, "true", label, value.GetBoolean())}</div>""";
        return $"<label>{label} {Control(setting)}{standard}</label>";
    }

    private static string LinesOf(JsonElement list) => string.Join('\n', list.EnumerateArray());

    private static Html CheckBox(string name, string value, string label, bool isChecked) =>
        $"""
            <label class="check"><input type="checkbox" name="{name}" value="{value}"
              {When(isChecked, $"checked")}>{label}</label>
            """;

    private static Html Control(DeploymentSetting setting)
    {
        (string name, JsonElement value) = (NameOf(setting), setting.Value);
        Html choices = Each(setting.Choices, choice => $"""
                <option value="{choice.GetRawText()}"
                  {When(JsonElement.DeepEquals(choice, value), $"selected")}>{TextOf(choice)}</option>
                """);
        string step = setting.Type == "int" ? "1" : "any";
        // A browser drops the line break that follows the tag of a text area.
        return setting switch
        {
            { Choices.IsEmpty: false } => $"""<select name="{name}">{choices}</select>""",
            { IsList: true } =>
                $"<textarea name=\"{name}\" rows=\"3\">\n{LinesOf(value)}</textarea><small>One on each line.</small>",
            { Type: "str" } when $"{value}".Contains('\n') =>
                $"<textarea name=\"{name}\" rows=\"4\">\n{value}</textarea>",
            { Type: "str" } => $"""<input name="{name}" value="{value}" autocomplete="off">""",
            _ => $"""<input name="{name}" value="{value}" type="number" step="{step}" required>""",
        };
    }

    private static object Parse(Visit visit, DeploymentSetting setting)
    {
        string?[] sent = [.. visit.Context.Request.Form[NameOf(setting)]];
        string text = visit.Field(NameOf(setting));
        return setting switch
        {
            { IsList: true, Choices.IsEmpty: false } => ChosenItems(setting, sent),
            { Choices.IsEmpty: false } => setting
                .Choices.Cast<JsonElement?>()
                .FirstOrDefault(one => one!.Value.GetRawText() == text)
                ?? throw Invalid(setting, text, "one of its choices"),
            { IsList: true } => text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(line => ParseItem(setting, line))
                .ToArray(),
            { Type: "bool" } => sent.Contains("true"),
            _ => ParseItem(setting, text),
        };
    }

    /// <summary>Check boxes have no order, so the items that stay keep theirs.</summary>
    private static JsonElement[] ChosenItems(DeploymentSetting setting, string?[] sent)
    {
        HashSet<string?> chosen = [.. sent];
        IEnumerable<JsonElement> others = setting.Choices.ExceptBy(SetOf(setting.Value.EnumerateArray()), one =>
            one.GetRawText()
        );
        return [.. setting.Value.EnumerateArray().Concat(others).Where(item => chosen.Contains(item.GetRawText()))];
    }

    private static object ParseItem(DeploymentSetting setting, string text) =>
        setting.Type switch
        {
            "str" => text,
            "bool" => bool.TryParse(text, out bool truth) ? truth : throw Invalid(setting, text, "true or false"),
            "int" => long.TryParse(text, CultureInfo.InvariantCulture, out long whole)
                ? whole
                : throw Invalid(setting, text, "a whole number"),
            _ when !double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double real)
                    || !double.IsFinite(real) => throw Invalid(setting, text, "a number, such as 12.5"),
            "float" => double.Parse(text, CultureInfo.InvariantCulture),
            _ => text.Trim(),
        };

    private static BadHttpRequestException Invalid(DeploymentSetting setting, string text, string expected) =>
        new($"\"{LabelOf(setting)}\" needs {expected}, and '{Excerpt.Of(text, 40)}' is not. Nothing was saved.");
}
