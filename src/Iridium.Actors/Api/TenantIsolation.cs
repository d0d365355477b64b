using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Iridium.Actors;

/// <summary>The kinds of <see cref="TenantIsolation"/>.</summary>
internal enum IsolationKind
{
    /// <summary>The tenant has a worker of its own on each node where it is active.</summary>
    Dedicated,

    /// <summary>The tenant shares its workers with the other tenants of a pool.</summary>
    Shared,

    /// <summary>The tenant runs in the node's process.</summary>
    InProcess,
}

/// <summary>Says in which process a tenant's programs run.</summary>
/// <remarks>As text and in JSON, it is <c>dedicated</c>, <c>shared:NAME</c> or <c>in-process</c>.</remarks>
[JsonConverter(typeof(Converter))]
public sealed record TenantIsolation
{
    private const string SharedPrefix = "shared:";

    private readonly string _text;

    private TenantIsolation(IsolationKind kind, string text)
    {
        Kind = kind;
        _text = text;
    }

    /// <summary>A worker of the tenant's own. Use it for customers, and for code from language models.</summary>
    public static TenantIsolation Dedicated { get; } = new(IsolationKind.Dedicated, "dedicated");

    /// <summary>The node's process. Calls are fastest there, so use it for code that you trust as your own.</summary>
    public static TenantIsolation InProcess { get; } = new(IsolationKind.InProcess, "in-process");

    /// <summary>The kind of process.</summary>
    internal IsolationKind Kind { get; }

    /// <summary>The name that was given to <see cref="Shared"/>; <see langword="null"/> for the other kinds.</summary>
    public string? Pool => Kind == IsolationKind.Shared ? _text[SharedPrefix.Length..] : null;

    /// <summary>
    /// Returns the isolation of tenants that share a worker. It protects the node, but not those tenants from each
    /// other, so they cannot have secrets.
    /// </summary>
    /// <param name="pool">1 to 64 of <c>A-Z a-z 0-9 . _ -</c>. Tenants with the same name share their workers.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static TenantIsolation Shared(string pool)
    {
        Names.ValidateLabel(pool, nameof(pool), "The name of a shared worker");
        return new TenantIsolation(IsolationKind.Shared, SharedPrefix + pool);
    }

    /// <summary>Reads the text that <see cref="ToString"/> returns.</summary>
    /// <param name="text"><c>dedicated</c>, <c>shared:NAME</c> or <c>in-process</c>.</param>
    /// <exception cref="FormatException">The text is none of those.</exception>
    public static TenantIsolation Parse(string text) =>
        TryParse(text, out TenantIsolation? isolation)
            ? isolation
            : throw new FormatException(
                "An isolation is dedicated, in-process, or shared:NAME with 1 to 64 of A-Z a-z 0-9 . _ - as the name."
            );

    /// <summary>Reads the text that <see cref="ToString"/> returns, and returns whether it is valid.</summary>
    /// <param name="text"><c>dedicated</c>, <c>shared:NAME</c> or <c>in-process</c>.</param>
    /// <param name="isolation">The isolation; <see langword="null"/> if the text is invalid.</param>
    public static bool TryParse(string? text, [NotNullWhen(true)] out TenantIsolation? isolation)
    {
        string pool =
            text?.StartsWith(SharedPrefix, StringComparison.Ordinal) == true ? text[SharedPrefix.Length..] : "";
        isolation = text switch
        {
            "dedicated" => Dedicated,
            "in-process" => InProcess,
            _ => Names.IsLabel(pool) ? Shared(pool) : null,
        };
        return isolation is not null;
    }

    /// <summary>Returns <c>dedicated</c>, <c>shared:NAME</c> or <c>in-process</c>.</summary>
    public override string ToString() => _text;

    private sealed class Converter : JsonConverter<TenantIsolation>
    {
        public override TenantIsolation Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            TryParse(reader.GetString(), out TenantIsolation? isolation) ? isolation : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, TenantIsolation value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.ToString());
    }
}
