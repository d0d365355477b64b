using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Iridium.Wishes;

/// <summary>What a customer asks for, the account that they have, and how the result is judged.</summary>
public abstract class Wish
{
    protected const string Ada = "ada@lindenhof.example";
    protected const string Ben = "ben@kestrel.example";
    protected const string Cleo = "cleo@marlow.example";

    public static IReadOnlyList<Wish> All { get; } =
    [
        .. Assembly
            .GetExecutingAssembly()
            .GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Wish)))
            .Select(type => (Wish)Activator.CreateInstance(type)!)
            .OrderBy(wish => wish.Id, StringComparer.Ordinal),
    ];

    /// <summary>Such as <c>practice-01</c> for the class <c>Practice01</c>. It is also the tenant's name.</summary>
    public string Id => $"{Set}-{GetType().Name[^2..]}";

    public string Set => GetType().Name[..^2].ToLowerInvariant();

    /// <summary>The customer's words, wrapped for the source file.</summary>
    public abstract string Text { get; }

    /// <summary>All that the model is told. It might take a line break in a quoted text for a part of it.</summary>
    public string Prompt => Regex.Replace(Text.ReplaceLineEndings("\n"), @"(?<!\n)\n(?!\n)", " ");

    /// <summary>The automations that are deployed already.</summary>
    public virtual Script[] Existing => [];

    /// <summary>Tickets of the last week, beside those that every tenant has. The last is the most recent.</summary>
    public virtual PastTicket[] History => [];

    /// <summary>The tenant's secrets. Their hosts are granted.</summary>
    public virtual Connection[] Connections => [];

    /// <summary>Further hosts that are granted.</summary>
    public virtual string[] Hosts => [];

    /// <summary>What happens, and every effect that must follow. Scripts are deployed just before its start.</summary>
    public abstract Line[] Scenario { get; }

    /// <summary>How long the clock runs on after the scenario's last line, while nothing more may happen.</summary>
    public virtual TimeSpan Silence => TimeSpan.FromDays(8);

    /// <summary>One of the scripts that fulfill the wish.</summary>
    public abstract Script Right { get; }

    /// <summary>Each turns <see cref="Right"/> into a script that deploys, but is wrong.</summary>
    public abstract Mistake[] Mistakes { get; }
}

/// <param name="Name">The deployment.</param>
/// <param name="Settings">The chosen values, as a JSON object.</param>
public sealed record Script(string Name, string Source, string Settings = "{}")
{
    public Script With(Mistake mistake) =>
        new(Name, Source.Replace(mistake.Right, mistake.Wrong), Settings.Replace(mistake.Right, mistake.Wrong));

    internal Task DeployAsync(IIridiumAdmin tenant) =>
        tenant.DeployAsync(
            Name,
            new ProgramSource(Source, $"{Name}.py"),
            new DeployOptions { Settings = JsonSerializer.Deserialize<Dictionary<string, object?>>(Settings) }
        );
}

/// <summary>A text in a script or its settings, and what a careless author writes in its place.</summary>
public sealed record Mistake(string Right, string Wrong);

public sealed record PastTicket(string Customer, string Title, string? Answer = null);

/// <summary>A secret, and the service that accepts it.</summary>
/// <param name="Answer">Returns the status and the JSON with which it answers a URL and a body.</param>
public sealed record Connection(string Secret, string Host, Func<Uri, string, (int Status, string Json)>? Answer = null)
{
    internal string Value => $"{Secret}-7f3a9c1e5b2d8046e1c7";
}
