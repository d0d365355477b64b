using System.Reflection;
using System.Text.RegularExpressions;
using Iridium.Actors;
using Iridium.Node.Tests.Documentation;

namespace Iridium.Node.Tests;

/// <summary>The public API is small, and can grow without breaking its users.</summary>
[Trait("Category", "Core")]
public sealed class PublicApiTests
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Assembly[] Packages =
    [
        .. from folder in Directory.GetDirectories(Path.Combine(Page.Root, "src"))
        where File.Exists(Path.Combine(folder, "PublicAPI.Unshipped.txt"))
        select Assembly.Load(Path.GetFileName(folder)),
    ];

    private static readonly Type[] Types = [.. Packages.SelectMany(package => package.GetExportedTypes())];

    private static readonly string[] Sources =
    [
        .. Page.FilesIn("src", "*.cs").Select(file => File.ReadAllText(Path.Combine(Page.Root, file))),
    ];

    [Fact]
    public void There_are_few_public_types() => Assert.InRange(Types.Length, 100, 240);

    /// <summary>A new parameter would break every caller of its constructor and of its deconstruction.</summary>
    [Fact]
    public void No_record_is_positional() =>
        Assert.DoesNotContain(Types, type => type.GetMember("Deconstruct", Declared).Length > 0);

    /// <summary>A member can then be added anywhere.</summary>
    [Fact]
    public void Enums_have_explicit_values_and_their_order_has_no_meaning()
    {
        Type[] enums = [.. Types.Where(type => type.IsEnum)];
        string names = string.Join('|', enums.Select(type => type.Name));
        var comparison = new Regex($@" [<>]=? (\(\w+\))?({names})\.[A-Z]\w*|\b({names})\.[A-Z]\w* [<>]=? ");
        string[] declarations = [.. Sources.Where(source => source.Contains("public enum ", StringComparison.Ordinal))];

        Assert.Empty(Sources.SelectMany(source => comparison.Matches(source)).Select(match => match.Value));
        Assert.All(enums, type =>
        {
            string body = declarations
                .Select(source => Regex.Match(source, $@"(?s)public enum {type.Name}\b.*?\n *}}").Value)
                .Single(text => text.Length > 0);
            Assert.All(Enum.GetNames(type), name => Assert.Contains($" {name} = ", body));
        });
    }

    [Fact]
    public void The_packages_of_the_actors_expose_nothing_of_the_VM_or_the_shell()
    {
        Type[] actors = [.. Types.Where(type => type.Namespace?.Split('.')[1] is not ("Vm" or "Palladium"))];

        Assert.DoesNotContain(actors, type =>
            Regex.IsMatch(type.Name, "Prompt|Interactive|Shell|Image|Assembly|^Vm(?!Options)")
        );
        Assert.Empty(
            from type in actors
            from method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors())
            from used in method
                .GetParameters()
                .Select(one => one.ParameterType)
                .Append((method as MethodInfo)?.ReturnType)
            where $"{used}".Contains("Iridium.Vm.", StringComparison.Ordinal)
            select $"{type.Name}.{method.Name}"
        );
    }

    [Fact]
    public void A_name_has_one_meaning()
    {
        // The sandbox and the assembly machine each have limits, and no user needs both.
        Assert.Equal(
            ["Limits"],
            Types.CountBy(type => type.Name).Where(name => name.Value > 1).Select(name => name.Key)
        );
        Assert.Equal([typeof(IProgramAdmin)], Types.Where(type => type.GetMember("ResumeAsync", Declared).Length > 0));
    }

    [Fact]
    public void The_client_needs_no_actors_database_compiler_or_VM()
    {
        HashSet<string> needed = [];
        Visit(typeof(IIridiumClient).Assembly);

        Assert.Equal(
            ["Iridium.Abstractions"],
            needed.Where(name => !Regex.IsMatch(name, @"^(System|Microsoft\.Extensions)\.|^netstandard$"))
        );

        void Visit(Assembly assembly)
        {
            foreach (AssemblyName name in assembly.GetReferencedAssemblies())
            {
                if (needed.Add(name.Name!) && !name.Name!.StartsWith("System.", StringComparison.Ordinal))
                    Visit(Assembly.Load(name));
            }
        }
    }
}
