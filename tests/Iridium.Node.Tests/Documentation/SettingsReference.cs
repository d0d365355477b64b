using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Iridium.Actors;
using Iridium.Actors.Hosting;
using Iridium.Node.Options;

namespace Iridium.Node.Tests.Documentation;

/// <summary>Describes each key below <c>iridium</c> from the property that declares it.</summary>
internal static class SettingsReference
{
    private const int LineWidth = 120;

    private static readonly (string Name, long Amount)[] SizeUnits =
    [
        ("GiB", 1 << 30),
        ("MiB", 1 << 20),
        ("MB", 1_000_000),
        ("B", 1),
    ];

    private static readonly (string Name, long Amount)[] DurationUnits =
    [
        ("d", TimeSpan.TicksPerDay),
        ("m", TimeSpan.TicksPerMinute),
        ("s", TimeSpan.TicksPerSecond),
        ("ms", TimeSpan.TicksPerMillisecond),
    ];

    private static readonly ILookup<string, XElement> Comments = XDocument
        .Load(Path.ChangeExtension(typeof(IridiumOptions).Assembly.Location, "xml"), LoadOptions.PreserveWhitespace)
        .Descendants("member")
        .ToLookup(member => member.Attribute("name")!.Value);

    /// <remarks>The threads must not depend on the machine. The tool chooses the data folder itself.</remarks>
    private static readonly Setting[] Library =
    [
        .. Setting
            .All(new IridiumOptions { Vm = { Threads = 1 } })
            .Where(setting => setting.Property.Name != nameof(NodeOptions.DataFolder)),
    ];

    /// <summary>The keys in declaration order. An option of the tool can set a key of the library.</summary>
    public static IEnumerable<Entry> All =>
        Library
            .Select(setting => Describe(setting.Key, setting, setting.Path))
            .Concat(
                from option in SettingAttribute.All
                where option.Key?.StartsWith("iridium.", StringComparison.Ordinal) == true
                select Describe(option.Key!, new Setting(option.Property.Name, new NodeSettings(), option.Property))
            )
            .Concat(Setting.All(new ClusterFeatures(), "Cluster.").Select(setting => Describe(setting.Key, setting)))
            .Concat(Setting.All(new ShellOptions(), "Shell.").Select(setting => Describe(setting.Key, setting)))
            .DistinctBy(entry => entry.Key);

    /// <summary>Returns the text of hocon/iridium.conf with a current section <c>iridium</c>.</summary>
    public static string Refresh(string hocon)
    {
        Match section = Regex.Match(hocon, @"(?ms)^iridium \{\n.*?^\}\n");
        Assert.True(section.Success, "hocon/iridium.conf has no section `iridium`.");
        return hocon.Replace(section.Value, Fields(All, depth: 0, typeof(IridiumOptions)));
    }

    /// <param name="owner">The class whose properties describe the sections at this depth, if there is one.</param>
    private static string Fields(IEnumerable<Entry> entries, int depth, Type? owner)
    {
        string indent = new(' ', 2 * depth);
        return string.Join('\n', entries.GroupBy(entry => entry.Path[depth]).OrderBy(IsSection).Select(Field));

        bool IsSection(IEnumerable<Entry> field) => field.First().Path.Length > depth + 1;

        string Field(IGrouping<string, Entry> field)
        {
            if (!IsSection(field))
                return $"{Comment(field.Single().Meaning, indent)}{indent}{field.Key} = {field.Single().Default}\n";
            PropertyInfo? section = owner?.GetProperty(
                field.Key,
                BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase
            );
            string comment = section is null ? "" : Comment(CommentOf($"T:{section.PropertyType.FullName}"), indent);
            string body = Fields(field, depth + 1, depth == 0 ? owner : section?.PropertyType);
            return $"{comment}{indent}{field.Key} {{\n{body}{indent}}}\n";
        }
    }

    private static string Comment(string text, string indent) =>
        string.Concat(
            Regex
                .Matches(text, $@"\S.{{0,{LineWidth - indent.Length - 3}}}(?= |$)")
                .Select(line => $"{indent}# {line}\n")
        );

    private static Entry Describe(string key, Setting setting, params string[] names)
    {
        SettingAttribute? option = SettingAttribute.All.FirstOrDefault(option => option.Key == key);
        string meaning = $"{MeaningOf(setting.Property)} {option?.Remarks}".TrimEnd();
        return new(key, DefaultOf(setting), meaning, option is null ? names : [.. names, option.Option]);
    }

    /// <remarks>A size always has a unit, because <see cref="ValueKind"/> infers a key's type from this text.</remarks>
    private static string DefaultOf(Setting setting) =>
        setting.Value switch
        {
            null or string => $"\"{setting.Value}\"",
            bool isOn => isOn ? "on" : "off",
            TimeSpan duration => InLargest(DurationUnits, duration.Ticks),
            int bytes when setting.IsSize => InLargest(SizeUnits, bytes),
            long bytes when setting.IsSize => InLargest(SizeUnits, bytes),
            var value => $"{value}".ToLowerInvariant(),
        };

    private static string InLargest((string Name, long Amount)[] units, long value)
    {
        (string name, long amount) = value == 0 ? units[^1] : units.First(unit => value % unit.Amount == 0);
        return $"{value / amount}{name}";
    }

    private static string MeaningOf(PropertyInfo property) =>
        property.GetCustomAttribute<DescriptionAttribute>() is { Description: var text }
            ? $"{text.TrimEnd('.')}."
            : CommentOf(IdOf(property));

    private static string CommentOf(string id)
    {
        Assert.True(Comments.Contains(id), $"{id} has neither a summary nor a description.");
        IEnumerable<string> parts = Comments[id].Elements().Select(part => string.Concat(part.Nodes().Select(TextOf)));
        return Regex.Replace(string.Join(' ', parts), @"\s+", " ").Trim();
    }

    private static string TextOf(XNode node) =>
        node switch
        {
            XElement link when link.Attribute("cref") is { Value: var id } => $"`{NameOf(id)}`",
            XElement code => $"`{code.Value}`",
            _ => ((XText)node).Value,
        };

    /// <summary>Names a setting by its key, and anything else without its namespace.</summary>
    private static string NameOf(string id) =>
        Library.FirstOrDefault(setting => IdOf(setting.Property) == id)?.Key["iridium.".Length..]
        ?? string.Join('.', id.Split('(')[0].Split('.').TakeLast(id.StartsWith('T') ? 1 : 2));

    private static string IdOf(PropertyInfo property) => $"P:{property.DeclaringType!.FullName}.{property.Name}";

    /// <param name="Default">The default in HOCON.</param>
    /// <param name="OtherNames">The property of <see cref="IridiumOptions"/> and the option, where they exist.</param>
    public sealed record Entry(string Key, string Default, string Meaning, string[] OtherNames)
    {
        public string[] Path => Key.Split('.');
    }
}
