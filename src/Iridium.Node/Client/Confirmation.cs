using System.CommandLine;
using Iridium.Node.Options;

namespace Iridium.Node.Client;

/// <summary>Asks before a command acts on many programs.</summary>
internal static class Confirmation
{
    public static bool CanAsk => !Console.IsInputRedirected;

    public static Option<bool> NewOption() => new("--yes", "-y") { Description = "Do not ask for confirmation" };

    /// <summary>Returns only if the user agrees.</summary>
    /// <param name="action">An imperative without punctuation, such as "Delete 3 programs".</param>
    public static async Task RequireAsync(ClientSession session, string action)
    {
        if (!CanAsk)
            throw new UserErrorException(
                new(
                    "this needs a confirmation, and standard input is not a terminal; nothing was changed",
                    "command line",
                    $"add --yes to {char.ToLowerInvariant(action[0])}{action[1..]}"
                )
            );
        session.Errors.Write(ClientSession.Sanitize($"{action}? [y/N] "));
        // Console.In blocks even in its asynchronous methods.
        string? reply = await Task.Run(Console.In.ReadLine, CancellationToken.None).WaitAsync(session.Interrupted);
        if (reply?.Trim().ToLowerInvariant() is "y" or "yes")
            return;
        session.Errors.WriteLine("Nothing was changed.");
        throw new CommandFailedException();
    }
}
