using System.CommandLine;
using Iridium.Node.Options;

namespace Iridium.Node.Commands;

/// <summary>The syntax of <c>iridium certs</c> and <c>iridium doctor</c>.</summary>
internal sealed class OperatorCommands
{
    private readonly Argument<string[]> _nodes = new("nodes")
    {
        Description = "A name for each node",
        Arity = ArgumentArity.OneOrMore,
    };
    private readonly Option<string> _folder = new("--dir")
    {
        Description = "The folder of the authority and the nodes' folders",
        DefaultValueFactory = _ => "certs",
    };
    private readonly Option<string[]> _hosts = new("--host")
    {
        Description = "Another name or address at which HTTPS clients reach the nodes; can be repeated",
    };
    private readonly Option<bool> _force = new("--force") { Description = "Renew certificates that exist" };
    private readonly Command _certs = new("certs", "Create a certificate authority and node certificates, for --tls");
    private readonly Command _doctor = new(
        "doctor",
        "Say why a node with the same options does not join its cluster or is not ready"
    );

    public OperatorCommands(IEnumerable<Option> nodeOptions)
    {
        _certs.Arguments.Add(_nodes);
        foreach (Option option in new Option[] { _folder, _hosts, _force })
            _certs.Options.Add(option);
        foreach (Option option in nodeOptions)
            _doctor.Options.Add(option);
        // An action only distinguishes a command from a request for help.
        foreach (Command command in All)
            command.SetAction(_ => 0);
    }

    public Command[] All => [_certs, _doctor];

    /// <returns>Null for another command.</returns>
    public Invocation? Read(ParseResult parsed, SettingResolver settings) =>
        parsed.CommandResult.Command == _doctor ? new Invocation.Doctor(settings)
        : parsed.CommandResult.Command == _certs
            ? new Invocation.Certs(
                parsed.GetValue(_folder)!,
                parsed.GetValue(_nodes)!,
                parsed.GetValue(_hosts) ?? [],
                parsed.GetValue(_force)
            )
        : null;
}
