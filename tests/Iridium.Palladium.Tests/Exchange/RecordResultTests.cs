using System.Text.Json.Serialization;

namespace Iridium.Palladium.Tests.Exchange;

/// <summary>Flat records are created without JSON, and must come out as the serializer would create them.</summary>
public sealed class RecordResultTests
{
    private static T Evaluate<T>(string expression) =>
        PythonScript.Compile($"def f(): return {expression}").Start().Call<T>("f");

    [Theory]
    [InlineData("{'total': 2.0, 'next_action': 'a', 'reasons': ['b']}")]
    [InlineData("{'total': 2, 'next_action': 'a', 'reasons': ('b',)}")]
    [InlineData("{'Total': 2.0, 'next_action': 'a', 'reasons': ['b']}")]
    public void A_dict_becomes_a_record(string dict)
    {
        Decision decision = Evaluate<Decision>(dict);

        Assert.Equal(("a", 2.0, "b"), (decision.NextAction, decision.Total, Assert.Single(decision.Reasons)));
    }

    [Theory]
    [InlineData("{'total': 'much', 'next_action': 'a', 'reasons': []}")]
    [InlineData("{'total': 2.0, 'next_action': 'a', 'reasons': ['b'], 'other': 1}")]
    [InlineData("{'next_action': 'a', 'reasons': ['b']}")]
    public void A_field_that_is_unknown_missing_or_of_another_type_is_rejected(string dict) =>
        Assert.Throws<InvalidResultException>(() => Evaluate<Decision>(dict));

    [Fact]
    public void Attributes_and_callbacks_of_the_serializer_apply()
    {
        Assert.Equal(new Renamed(1, 2), Evaluate<Renamed>("{'first': 2, 'second': 1}"));
        Assert.Equal(new Ignoring(1, 0), Evaluate<Ignoring>("{'shown': 1}"));
        Assert.Throws<InvalidResultException>(() => Evaluate<Ignoring>("{'shown': 1, 'hidden': 2}"));
        Assert.Throws<InvalidResultException>(() => Evaluate<Checked>("{'count': -1}"));
    }

    private sealed record Decision(string NextAction, double Total, List<string> Reasons);

    private sealed record Renamed(
        [property: JsonPropertyName("second")] int First,
        [property: JsonPropertyName("first")] int Second
    );

    private sealed record Ignoring(int Shown, [property: JsonIgnore] int Hidden);

    private sealed record Checked(int Count) : IJsonOnDeserialized
    {
        public void OnDeserialized() => ArgumentOutOfRangeException.ThrowIfNegative(Count);
    }
}
