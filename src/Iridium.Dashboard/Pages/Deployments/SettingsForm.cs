using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Iridium.Actors.Features.Deployments;
using Iridium.Palladium.Code;
using Iridium.Palladium.Errors;
using NodaTime.TimeZones;
using static Iridium.Dashboard.Pages.Parts;

namespace Iridium.Dashboard.Pages;

/// <summary>The fields for the settings of an automation or a recipe, and what saving them does.</summary>
internal static partial class SettingsForm
{
    /// <summary>The zones of inhabited places, without the other names that the database keeps for them.</summary>
    private static readonly string[] Zones =
    [
        "UTC",
        .. TzdbDateTimeZoneSource.Default.ZoneLocations!.Select(place => place.ZoneId).Order(StringComparer.Ordinal),
    ];

    private static string DecimalMark => Culture.NumberFormat.NumberDecimalSeparator;

    public static Html RenderCard(Visit visit, Deployment current, string? waiting)
    {
        if (current.Settings.IsEmpty)
            return None;
        if (!visit.Can(IridiumRoles.Deploy))
            return Card(T("Settings"), Values(current.Settings));
        (string, object?)[] target = [("name", current.Name), ("version", current.Version)];
        string effect = T(
            """
            New runs use the new values at once. A run that is already waiting keeps the deadline of the wait that it
            has begun, and whatever it reads afterward is the new value.
            """
        );
        // A new version replaces the form, so that a field does not keep a value that has been rolled back.
        Html form = $"""
            <form class="call settings" id="settings" method="post" action="{visit.Link("settings", target)}"
              data-target="result"
              data-path="{current.Version}">{Fields(current.Settings)}
              <p class="muted" id="about-waiting">{effect}
                {When(waiting is not null, H($"Waiting now: <strong>{waiting}</strong>."))}</p>
              <button class="primary">{T("Save")}</button>
              <button formaction="{visit.Link("try-settings", target)}"
                data-target="sheet">{T("Try on recent events…")}</button></form>
            """;
        return Card(T("Settings"), form);
    }

    public static Html Fields(IEnumerable<DeploymentSetting> settings) => Each(settings, Field);

    /// <summary>Renders the settings for someone who cannot change them.</summary>
    public static Html Values(IEnumerable<DeploymentSetting> settings)
    {
        Html facts = Each(settings, one => Fact(LabelOf(one), TextOf(one.Value, one.Type)));
        return When(!facts.IsEmpty, $"""<dl class="facts">{facts}</dl>""");
    }

    public static Html Summary(IEnumerable<DeploymentSetting> settings) => Each(settings, one =>
        {
            string value = Excerpt.Of(TextOf(one.Value, one.Type), 60);
            return $"""<span class="chip">{LabelOf(one)}: <strong>{value}</strong></span>""";
        });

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
        DraftActions.RequireRead(visit);
        DeploymentHandle handle = visit.Client.GetDeploymentHandle(visit.Name);
        Deployment current = await AutomationsPage.FindAsync(visit);
        Dictionary<string, object?> values = Read(visit, current.Settings);
        if (values.Count == 0)
            return $"""
                <h2>{T("Nothing has changed")}</h2><p>{T("Change a setting to see what it would have done.")}</p>
                """;
        ProgramSource source = await handle.GetSourceAsync(null, visit.Cancellation)
            ?? throw Visit.NotFound(T("It has no settings."));
        DeployOptions options = DraftActions.OptionsOf(visit) with { Settings = values };
        DeploymentPlan plan = await WithLabelsAsync(
            handle.PlanAsync(source, options, visit.Cancellation),
            current.Settings
        );
        Html save = When(
            !plan.HasFailures && !plan.HasRejections,
            $"""<button class="primary" form="settings">{T("Save")}</button>"""
        );
        return Question(T("With these settings"), PlanView.Render(visit, plan, isOfSettings: true), save);
    }

    public static async Task<Html> SaveAsync(Visit visit)
    {
        Deployment current = await AutomationsPage.FindAsync(visit);
        Dictionary<string, object?> values = Read(visit, current.Settings);
        if (values.Count == 0)
            return Done(H($"Nothing has changed."));
        IEnumerable<string> labels = current.Settings.Where(one => values.ContainsKey(one.Name)).Select(LabelOf);
        string note = Excerpt.Of(
            T($"Changed: {string.Join(", ", labels)}").ReplaceLineEndings(" "),
            DeployOptions.MaxNoteLength / 2
        );
        try
        {
            DeploymentHandle handle = visit.Client.GetDeploymentHandle(current.Name);
            DeployOptions options = DraftActions.OptionsOf(visit) with { Note = note };
            await WithLabelsAsync(handle.SetSettingsAsync(values, options, visit.Cancellation), current.Settings);
            return Done(H($"The settings are saved."));
        }
        catch (DeploymentRejectedException rejected) when (rejected.Plan is not null)
        {
            visit.SetStatus(StatusCodes.Status409Conflict);
            return Problem(
                T(
                    "Nothing was saved, because the automation would fail with these values. "
                        + "Choose Try on recent events to see why."
                )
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

    /// <summary>Awaits a change of settings, and names the field if the service rejects a value.</summary>
    public static async Task<TResult> WithLabelsAsync<TResult>(
        Task<TResult> change,
        IEnumerable<DeploymentSetting> settings
    )
    {
        try
        {
            return await change;
        }
        catch (ArgumentException invalid)
        {
            throw new ArgumentException(WithLabels(invalid.Message, settings), invalid);
        }
    }

    [GeneratedRegex("setting '(?<name>[^']+)'")]
    private static partial Regex NamedSetting { get; }

    /// <summary>Returns the items of a list or the choices as JSON, in which equal values have equal texts.</summary>
    public static HashSet<string> SetOf(IEnumerable<JsonElement> items) => [.. items.Select(item => item.GetRawText())];

    /// <summary>Reading the lines trims them, so saving any other field would change an item such as "Re: ".</summary>
    private static bool IsUntouchedList(Visit visit, DeploymentSetting setting) =>
        setting is { IsList: true, Choices.IsEmpty: true }
        && visit.Field(NameOf(setting)).ReplaceLineEndings("\n") == LinesOf(setting).ReplaceLineEndings("\n");

    private static string NameOf(DeploymentSetting setting) => $"setting:{setting.Name}";

    public static string LabelOf(DeploymentSetting setting) =>
        setting.Description is [_, ..] text ? text : setting.Name;

    /// <param name="type">The setting's, by which a number or a time is written as the reader's culture does.</param>
    public static string TextOf(JsonElement value, string? type = null) =>
        value.ValueKind switch
        {
            JsonValueKind.True => T("Yes"),
            JsonValueKind.False => T("No"),
            JsonValueKind.Array when value.GetArrayLength() > 0 => string.Join(
                ", ",
                value.EnumerateArray().Select(item => TextOf(item, type))
            ),
            _ when $"{value}" is "" || value.ValueKind == JsonValueKind.Array => T("None"),
            _ when type == "time" => TimeOnly.Parse($"{value}", CultureInfo.InvariantCulture).ToString("t", Culture),
            _ => EntryOf(value, type),
        };

    private static Html Field(DeploymentSetting setting)
    {
        (string name, string label, JsonElement value) = (NameOf(setting), LabelOf(setting), setting.Value);
        bool showsDefault =
            $"{setting.DefaultValue}" is not ("" or "[]") && !JsonElement.DeepEquals(value, setting.DefaultValue);
        string?[] notes =
        [
            setting.IsRequired ? T("Required.") : null,
            setting is { IsList: true, Choices.IsEmpty: true } ? T("One on each line.") : null,
            RangeOf(setting),
            showsDefault ? T($"The default is {TextOf(setting.DefaultValue, setting.Type)}.") : null,
        ];
        Html standard = When(
            notes.Any(note => note is not null),
            $"<small>{string.Join(' ', notes.OfType<string>())}</small>"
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
        bool isOn = value.ValueKind == JsonValueKind.True;
        if (setting is { Type: "bool", IsList: false, Choices.IsEmpty: true })
            return $"""<div class="whole">{marker}{CheckBox(name, "true", label, isOn)}</div>""";
        return $"<label>{label} {Control(setting)}{standard}</label>";
    }

    private static string? RangeOf(DeploymentSetting setting) =>
        (setting.Min, setting.Max) switch
        {
            ({ } min, { } max) => T($"From {TextOf(min, setting.Type)} to {TextOf(max, setting.Type)}."),
            ({ } min, _) => T($"At least {TextOf(min, setting.Type)}."),
            (_, { } max) => T($"At most {TextOf(max, setting.Type)}."),
            _ => null,
        };

    /// <summary>Returns a value as its user would type it.</summary>
    private static string EntryOf(JsonElement value, string? type) =>
        type is "float" or "Decimal" ? $"{value}".Replace(".", DecimalMark) : $"{value}";

    private static string LinesOf(DeploymentSetting list) =>
        string.Join('\n', list.Value.EnumerateArray().Select(item => EntryOf(item, list.Type)));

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
        string text = EntryOf(value, setting.Type);
        // Without it, a browser would choose the first option for a setting that has no value yet.
        Html unchosen = When(text is "" && setting.IsRequired, $"""<option value="">{T("Choose…")}</option>""");
        bool canBeEmpty = !setting.IsRequired && (setting.IsList || setting.Type is "str" or "Url");
        Html field = $"name=\"{name}\"{When(!canBeEmpty, $" required")}";
        // A phone's keypad for numbers has no minus sign.
        string keys = $"{setting.Min}" is [not '-', ..] ? "decimal" : "text";
        // A browser drops the line break that follows the tag of a text area.
        return setting switch
        {
            { Choices.IsEmpty: false } => $"<select {field}>{unchosen}{choices}</select>",
            { IsList: true } => $"<textarea {field} rows=\"3\">\n{LinesOf(setting)}</textarea>",
            { Type: "str" } when text.Contains('\n') => $"<textarea {field} rows=\"4\">\n{text}</textarea>",
            { Type: "str" } => $"""<input {field} value="{text}" autocomplete="off">""",
            { Type: "Url" } => $"""<input {field} value="{text}" type="url" placeholder="https://">""",
            { Type: "ZoneInfo" } => $"<select {field}>{unchosen}{ZoneOptions(text)}</select>",
            { Type: "time" } => $"""<input {field} value="{text}" type="time">""",
            // With type="number", Chromium drops the comma that someone types, and sends 2,75 as 275.
            _ => $"""<input {field} value="{text}" inputmode="{keys}" autocomplete="off">""",
        };
    }

    private static Html ZoneOptions(string chosen) =>
        Each(Zones.Union(chosen is "" ? [] : [chosen]), zone =>
            $"<option{When(zone == chosen, $" selected")}>{zone}</option>"
        );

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
                ?? throw Invalid(text, T($"“{LabelOf(setting)}” needs one of its choices.")),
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

    private static object ParseItem(DeploymentSetting setting, string text)
    {
        string plain = setting.Type is "float" or "Decimal" ? WithPoint(text.Trim()) : text.Trim();
        string label = LabelOf(setting);
        object item = setting.Type switch
        {
            "str" => text,
            "Url" or "ZoneInfo" or "time" => plain,
            "bool" => bool.TryParse(text, out bool truth)
                ? truth
                : throw Invalid(text, T($"“{label}” needs true or false.")),
            "int" => long.TryParse(text, CultureInfo.InvariantCulture, out long whole)
                ? whole
                : throw Invalid(text, T($"“{label}” needs a whole number.")),
            _ when !double.TryParse(plain, NumberStyles.Float, CultureInfo.InvariantCulture, out double real)
                    || !double.IsFinite(real) => throw Invalid(text, T($"“{label}” needs a number such as {1234.5}.")),
            "float" => double.Parse(plain, CultureInfo.InvariantCulture),
            _ => plain,
        };
        return Setting.IsWithin(plain, setting.Min?.ToString(), setting.Max?.ToString())
            ? item
            : throw Invalid(text, $"{T($"“{label}” is out of range.")} {RangeOf(setting)}");
    }

    /// <summary>
    /// Reads a point or a comma as the decimal mark, and never as a separator of thousands. If the mark is not the
    /// culture's own and three digits follow it, 1,000 could be either, so the result is no number.
    /// </summary>
    private static string WithPoint(string number) =>
        number.Contains(DecimalMark) ? number.Replace(DecimalMark, ".")
        : number is [.., '.' or ',', _, _, _] ? ""
        : number.Replace(',', '.');

    private static BadHttpRequestException Invalid(string text, string problem) =>
        new($"{problem} {T($"You entered “{Excerpt.Of(text, 40)}”, so nothing was saved.")}");
}
