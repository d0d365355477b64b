using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml;
using System.Xml.Linq;

namespace Iridium.Palladium.Host;

/// <summary>Reads documentation comments from the XML file that the C# compiler writes beside an assembly.</summary>
internal static class XmlDocumentation
{
    private static readonly ConditionalWeakTable<Assembly, ILookup<string, XElement>> Files = [];

    /// <summary>Returns a member's <see cref="DescriptionAttribute"/>, or else its summary. It can be empty.</summary>
    public static string SummaryOf(MemberInfo? member) =>
        member?.GetCustomAttribute<DescriptionAttribute>()?.Description ?? TextOf(Find(member)?.Element("summary"));

    public static string Of(ParameterInfo? parameter) =>
        parameter?.GetCustomAttribute<DescriptionAttribute>()?.Description
        ?? TextOf(Find(parameter?.Member)?.Elements("param").FirstOrDefault(one => NameOf(one) == parameter!.Name));

    public static string ResultOf(MethodInfo? method) => TextOf(Find(method)?.Element("returns"));

    /// <summary>A member without a summary inherits the comment of an interface. Python has no overloads.</summary>
    private static XElement? Find(MemberInfo? member)
    {
        if ((member as Type ?? member?.DeclaringType) is not { } owner)
            return null;
        return (
            from type in member is Type ? [owner] : owner.GetInterfaces().Prepend(owner)
            let name = (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName?.Replace('+', '.')
            from comment in Files.GetValue(type.Assembly, Read)[member is Type ? $"{name}" : $"{name}.{member!.Name}"]
            where comment.Element("summary") is not null
            select comment
        ).FirstOrDefault();
    }

    private static ILookup<string, XElement> Read(Assembly assembly)
    {
        IEnumerable<XElement> members = [];
        try
        {
            string file = Path.Combine(AppContext.BaseDirectory, $"{assembly.GetName().Name}.xml");
            members = File.Exists(file)
                ? XElement.Load(file, LoadOptions.PreserveWhitespace).Descendants("member")
                : [];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or XmlException)
        {
            // Every deploy needs the stubs, and none needs their documentation.
        }
        return members.ToLookup(member => NameOf(member).Split(':', '(').ElementAtOrDefault(1) ?? "");
    }

    private static string NameOf(XElement element) => (string?)element.Attribute("name") ?? "";

    private static string TextOf(XElement? element)
    {
        // An empty element, such as <see cref="T:Shop.Order"/>, stands for the last part of the name in it.
        IEnumerable<string?> parts =
            from node in element?.DescendantNodes() ?? []
            select node is XElement { IsEmpty: true, FirstAttribute.Value: var target }
                ? target.Split('(')[0].Split('.', ':')[^1]
                : (node as XText)?.Value;
        return string.Join(' ', string.Concat(parts).Split([' ', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries));
    }
}
