namespace Iridium.Dashboard.Pages;

/// <summary>A bar chart of a period that ends now, under its headline figure.</summary>
/// <param name="Start">The label of the axis's start.</param>
internal sealed record Chart(string Title, string Headline, Html Note, double[] Values, Html Start)
{
    public string Style { get; init; } = "";

    public Func<double, string> Format { get; init; } = Parts.Compact;

    /// <summary>What a bar stands for, such as "per 30 min".</summary>
    public string Unit { get; init; } = "";

    public static Html Sparkline(double[] values) =>
        $"""
            <svg class="spark" viewBox="0 0 {values.Length} 100" preserveAspectRatio="none"
              aria-hidden="true">{Bars(values, Parts.Compact)}</svg>
            """;

    public static Chart Of(string title, Period period, double[] values, string style = "") =>
        new(title, Parts.Compact(values.Sum()), period.Phrase, values, Period.Clock(period.Since))
        {
            Style = style,
            Unit = $"per {Parts.Duration(period.Interval).Replace("60 s", "min").Replace("60 min", "hour")}",
        };

    public Html Render()
    {
        Html peak = When(Values.Max() > 0, $"""<span>peak {Format(Values.Max())} {Unit}</span>""");
        return $"""
            <section class="card chart {Style}"><h2>{Title}</h2>
              <p><strong>{Headline}</strong> <span class="muted grow">{Note}</span></p>
              <svg viewBox="0 0 {Values.Length} 100" preserveAspectRatio="none" role="img"
                aria-label="{Title} over time">{Bars(Values, Format)}</svg>
              <div class="axis"><span>{Start}</span>{peak}<span>now</span></div></section>
            """;
    }

    private static Html Bars(double[] values, Func<double, string> format)
    {
        double top = values.Max();
        return Each(values.Index().Where(bar => bar.Item > 0), bar =>
        {
            double x = bar.Index + 0.15;
            double y = 100 - Math.Max(3, 100 * bar.Item / top);
            string title = format(bar.Item);
            return $"""<rect x="{x:0.##}" y="{y:0.#}" width="0.7" height="100"><title>{title}</title></rect>""";
        });
    }
}
