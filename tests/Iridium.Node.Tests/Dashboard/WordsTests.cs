using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Iridium.Actors;
using Iridium.AspNetCore.Http;
using Iridium.Dashboard.Pages;
using Iridium.Dashboard.Web;
using Microsoft.AspNetCore.Http;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace Iridium.Node.Tests.Dashboard;

/// <summary>How the texts of a customer's pages are made, and the list of them that translators get.</summary>
public sealed class WordsTests
{
    private static readonly string ListFile = Path.Combine(
        Documentation.Page.Root,
        "src/Iridium.Dashboard/IridiumConsole.resx"
    );

    internal static IEnumerable<string> Listed =>
        XDocument.Load(ListFile).Descendants("data").Select(data => data.Attribute("name")!.Value);

    [Theory]
    [InlineData("0 8 * * MON", "Europe/Berlin", "Mondays at 08:00, Berlin time")]
    [InlineData("30 9,17 * * 7,1,wed", "UTC", "Mondays, Wednesdays and Sundays at 09:30 and 17:30, UTC")]
    [InlineData("0 9 ? * MON-FRI", "America/New_York", "Monday to Friday at 09:00, New York time")]
    [InlineData("@daily", "Etc/GMT+5", "Every day at 00:00, Etc/GMT+5")]
    [InlineData("*/15 * * * *", "UTC", "Every 15 minutes")]
    [InlineData("@hourly", "UTC", "Every hour")]
    [InlineData("0 9-17 * * 6", "UTC", "Saturdays, every hour from 09:00 to 17:00, UTC")]
    [InlineData("*/30 9-17 * * *", "UTC", "Every day, every 30 minutes from 09:00 to 17:30, UTC")]
    [InlineData("*/7 * * * *", "UTC", "Every day, 216 times between 00:00 and 23:56, UTC")]
    [InlineData("*/30 0 6 * * *", "UTC", "Every day, 2 times between 06:00 and 06:00, UTC")]
    [InlineData("0 6 1,15 * *", "UTC", "On day 1 and 15 of each month at 06:00, UTC")]
    [InlineData("0 6 L * *", "UTC", "On the last day of each month at 06:00, UTC")]
    [InlineData("0 6 * * 5L", "UTC", "On Jan 25, 2030; Feb 22, 2030; Mar 29, 2030 and so on at 06:00, UTC")]
    [InlineData("0 6 12 * MON", "UTC", "On Jan 12, 2030; Jan 14, 2030; Jan 21, 2030 and so on at 06:00, UTC")]
    [InlineData("@yearly", "UTC", "On Jan 1, 2031; Jan 1, 2032; Jan 1, 2033 and so on at 00:00, UTC")]
    public void A_schedule_is_a_sentence(string cron, string zone, string sentence) =>
        Assert.Equal(sentence, ScheduleText.Of(cron, zone, new DateTimeOffset(2030, 1, 10, 12, 0, 0, TimeSpan.Zero)));

    [Theory]
    [InlineData("_http.send('POST', 'https://a:b@x.com/orders?key=1', {}, b'(', [], None)", "POST x.com/orders")]
    [InlineData("_http.send('GET', 'http://a/', {}) and not _http.send('PUT', 'http://b')", "GET a/ and not PUT b")]
    [InlineData("iridium.http.ConnectionError: it was refused", "ConnectionError: it was refused")]
    [InlineData("It waits for _http.send", "It waits for http.request")]
    public void A_customer_reads_a_request_as_its_method_and_its_place(string text, string plain)
    {
        Assert.Equal(plain, new Wording(isForOperator: false, isForConsole: true).Of(text));
        Assert.Equal(text, new Wording(isForOperator: true).Of(text));
    }

    /// <summary>The application's resources are <c>IridiumConsole.resx</c> of this project.</summary>
    [Fact]
    public async Task The_applications_resources_reorder_values_and_can_neither_add_markup_nor_break_a_page()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddLogging()
            .AddLocalization()
            .AddSingleton<IHostEnvironment>(new HostingEnvironment { ApplicationName = "Iridium.Node.Tests" })
            .BuildServiceProvider();
        CultureInfo.CurrentCulture = new PseudoLanguage.Culture();
        Words.Use(new DefaultHttpContext { RequestServices = services });
        Html link = $"<a>{"<"}</a>";

        Assert.Equal("<a>&lt;</a>: <b>1.200 Fehler</b> &lt;i&gt;", $"{Html.H($"{1200:# run|# runs} of {link}")}");
        Assert.Equal("x: <b>ein Fehler</b> <i>", Words.T($"{1:# run|# runs} of {"x"}"));
        Assert.Equal("{0:Q} ", Words.T($"Mistaken {1}"));
        Assert.Equal("Untranslated 2,5", Words.T($"Untranslated {2.5}"));
        Assert.Equal("1.200 2.5", ((Html)$"{1200:N0} {2.5}").ToString());
    }

    [Fact]
    public void The_list_for_translators_is_complete()
    {
        Type[] named = [typeof(RunStatus), typeof(PlanItemKind), typeof(PendingCallKind)];
        string[] texts =
        [
            .. TextsIn("src/Iridium.Dashboard")
                .Union(TextsIn("src/Iridium.AspNetCore"))
                .Union(TextsIn("src/Iridium.Client"))
                .Union(Assets.Texts)
                .Union(named.SelectMany(Enum.GetNames))
                .Order(StringComparer.Ordinal),
        ];
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(ListFile, $"{ToResources(texts)}\n");

        // The resource compiler drops a name that differs from another only in case.
        Assert.Empty(texts.Except(texts.Distinct(StringComparer.OrdinalIgnoreCase)));
        Assert.True(texts.SequenceEqual(Listed), "The texts have changed. Run scripts/dev/update-docs.");
    }

    private static XElement ToResources(string[] texts) =>
        new(
            "root",
            new XComment(" Generated by scripts/dev/update-docs. Translate the values in a copy, and keep the names. "),
            Entry("resheader", "resmimetype", "text/microsoft-resx"),
            texts.Select(text => Entry("data", text, text))
        );

    private static XElement Entry(string kind, string name, string value) =>
        new(kind, new XAttribute("name", name), new XElement("value", value));

    private static IEnumerable<string> TextsIn(string folder) =>
        from file in Directory.EnumerateFiles(
            Path.Combine(Documentation.Page.Root, folder),
            "*.cs",
            SearchOption.AllDirectories
        )
        where Path.GetFileName(file) != "Words.cs"
        from call in CSharpSyntaxTree
            .ParseText(File.ReadAllText(file))
            .GetRoot()
            .DescendantNodes()
            .OfType<InvocationExpressionSyntax>()
        where $"{call.Expression}" is "T" or "H" or "Words.T"
        select Regex.Replace(NameOf(call.ArgumentList.Arguments.Single().Expression, []), @"\s*\n\s*", " ").Trim();

    /// <param name="values">Gets the values, which are numbered across the parts of a sum.</param>
    private static string NameOf(CSharpSyntaxNode text, List<InterpolationSyntax> values)
    {
        if (text is InterpolationSyntax added)
            values.Add(added);
        return text switch
        {
            LiteralExpressionSyntax literal => literal.Token.ValueText,
            BinaryExpressionSyntax sum when sum.OperatorToken.Text == "+" => NameOf(sum.Left, values)
                + NameOf(sum.Right, values),
            InterpolatedStringExpressionSyntax whole => string.Concat(
                whole.Contents.Select(one => NameOf(one, values))
            ),
            InterpolatedStringTextSyntax words => words.TextToken.ValueText,
            InterpolationSyntax value => $"{{{values.Count - 1}{value.FormatClause}}}",
            _ => throw new InvalidOperationException($"A text must be a literal, and {text} is not."),
        };
    }
}
