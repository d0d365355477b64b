using System.Text.Json;
using Iridium.Palladium;
using Microsoft.Extensions.AI;

namespace Iridium.AI.Tests;

/// <summary>What an <see cref="AIFunction"/> receives when it is a host function.</summary>
public sealed class HostToolTests
{
    private static readonly HostFunctions Host = new HostFunctions()
        .Add(AIFunctionFactory.Create((Order value) => value, "order"))
        .Add(AIFunctionFactory.Create((List<string> value) => value.Count, "names"))
        .Add(AIFunctionFactory.Create((string? value) => value ?? "none", "note"))
        .Add(AIFunctionFactory.Create((DateTime? value) => $"{value:O}", "due"))
        .Add(new Remote());

    private sealed record Order(string Id, int Count, DateOnly? Day = null, HashSet<int>? Bins = null);

    [Theory]
    [InlineData("note(b'abc')", "'value' must be str, not bytes")]
    [InlineData("names(['a', None])", "'value[1]' must be str, not None")]
    [InlineData("names(None)", "'value' must be list[str], not None")]
    [InlineData("order({'id': 'a'})", "lacks the field 'count'")]
    [InlineData("order({'id': 'a', 'count': 1, 'rush': True})", "has the field 'rush'")]
    [InlineData("remote({'id': b'abc'})", "'value' has bytes")]
    [InlineData("remote({'id': None})", "'value.id' must be string, not null")]
    [InlineData("remote({})", "it requires 'value.id'")]
    [InlineData("remote({'id': 'a', 'rush': True})", "it has no 'value.rush'")]
    public void A_value_that_would_be_changed_is_rejected(string call, string error) =>
        Assert.Contains(error, Assert.Throws<UncaughtException>(() => Evaluate(call)).Message);

    [Theory]
    [InlineData("note(None), due(None), remote({'id': 'a'})", "('none', '', 'called')")]
    [InlineData("order(order({'id': 'a', 'count': 1, 'day': date(2026, 1, 2), 'bins': {1}}))['day']", "'2026-01-02'")]
    [InlineData("due('2026-01-02T03:00:00+02:00')", "'2026-01-02T01:00:00.0000000Z'")]
    public void A_value_or_its_form_in_the_schema_is_accepted(string calls, string result) =>
        Assert.Equal(result, Evaluate(calls));

    private static string Evaluate(string expression) =>
        PythonScript
            .Compile(
                $"""
                from datetime import date
                from host import due, names, note, order, remote
                def run(): return repr(({expression}))
                """,
                host: Host
            )
            .Start()
            .Call<string>("run");

    private sealed class Remote : AIFunction
    {
        public override string Name => "remote";

        public override JsonElement JsonSchema { get; } =
            JsonElement.Parse(
                """
                {
                  "properties": {"value": {"$ref": "#/$defs/order"}},
                  "$defs": {"order": {"type": "object", "properties": {"id": {"type": "string"}}, "required": ["id"]}}
                }
                """
            );

        protected override ValueTask<object?> InvokeCoreAsync(
            AIFunctionArguments arguments,
            CancellationToken cancellationToken
        ) => new("called");
    }
}
