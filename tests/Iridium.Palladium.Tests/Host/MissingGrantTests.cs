using Iridium.Palladium.Code;

namespace Iridium.Palladium.Tests.Host;

/// <summary>The compiler names the grant that a line lacks.</summary>
public sealed class MissingGrantTests
{
    private static readonly HostFunctions Granted = new HostFunctions()
        .Add("mail.send", () => 1)
        .Add("crm.orders.find", () => 1)
        .Add("crm.people.find", () => 1)
        .Copy(
            new Dictionary<string, string>
            {
                ["mail"] = "no mail",
                ["crm.people"] = "no people",
                [ProgramGrantCheck.Call] = "no calls",
                [ProgramGrantCheck.Start] = "no starts",
                [ProgramGrantCheck.End] = "no ends",
            }
        );

    [Theory]
    [InlineData("import mail; mail.send()", "No module named 'mail': no mail")]
    [InlineData("from mail import send; send()", "No module named 'mail': no mail")]
    [InlineData("import mail", "No module named 'mail': no mail")]
    [InlineData("from crm import people; people.find()", "no people")]
    [InlineData("import iridium, helper; iridium.start(helper)", "no starts")]
    [InlineData("from iridium import end, find; end(find('a'))", "no ends")]
    [InlineData("from iridium import instance; cart = instance('a'); cart.add()", "no calls")]
    [InlineData("from iridium import instance, send; send(instance('a').add)", "no calls")]
    public void A_use_without_its_grant_is_an_error(string source, string message) =>
        Assert.EndsWith(message, Assert.Single(Compile(source).Errors).Message);

    [Fact]
    public void A_missing_grant_has_no_hint_about_packages() =>
        Assert.Null(Assert.Single(Compile("import mail; mail.send()").Errors).Hint);

    [Theory]
    [InlineData("from crm import orders; orders.find()")]
    [InlineData("from iridium import end, me, send\ndef tick(): send(tick); end(me())")]
    [InlineData("from iridium import find; print(find('a'))")]
    [InlineData("try:\n    import mail\nexcept ImportError:\n    mail = None\nprint(mail)")]
    public void What_needs_no_missing_grant_compiles(string source) => Assert.Empty(Compile(source).Errors);

    private static PythonScript Compile(string source) =>
        PythonScript.Compile(
            source,
            find: name => name == "helper" ? new PythonModule("", "helper.py") : null,
            host: Granted
        );
}
