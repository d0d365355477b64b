using Iridium.Actors;
using Iridium.Node.Hosting;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Node.Text;

namespace Iridium.Node.Operations;

/// <summary><c>iridium store verify</c>: checks the store that a node with the same settings would use.</summary>
internal sealed class VerifyCommand(NodeSettings settings, TextWriter output, TextWriter errors)
{
    /// <returns><see cref="ExitCode.Stopped"/> if damage remains.</returns>
    /// <exception cref="UserErrorException">The store cannot be read, or has no such tenant.</exception>
    public async Task<ExitCode> RunAsync(string? tenant, bool repair, CancellationToken interrupted)
    {
        StoreVerification result = null!;
        try
        {
            TextWriter progress = settings.Json ? TextWriter.Null : errors;
            using var bar = new ProgressBar(
                progress,
                ProgressBar.ErrorColumns,
                TimeProvider.System,
                "Verifying",
                "programs"
            );
            var options = new VerifyOptions
            {
                Tenant = tenant,
                Repair = repair,
                Progress = bar,
            };
            await StoreCommand.UseAsync(settings, async location =>
                result = await IridiumStore.VerifyAsync(location, options, interrupted)
            );
        }
        catch (Exception error) when (error is ProgramNotFoundException or ArgumentException)
        {
            string message = error.Message.Split(" (Parameter '")[0];
            throw new UserErrorException(message, "option --tenant", "`iridium tenants` lists them");
        }
        if (settings.Json)
            output.WriteJsonLine(result);
        else
            Print(result);
        return result.Unrepaired == 0 ? ExitCode.Ok : ExitCode.Stopped;
    }

    private void Print(StoreVerification result)
    {
        foreach (StoreFinding finding in result.Findings)
        {
            string subject = finding.Tenant is null ? "the store" : $"tenant {finding.Tenant}";
            if (finding.Subject.Length > 0)
                subject = $"{finding.Subject} of {subject}";
            output.WriteLine(TextSanitizer.Of($"{finding.Kind}, {subject}: {finding.Problem}"));
            output.WriteLine(TextSanitizer.Of(finding.IsRepaired ? "  Repaired." : $"  next: {finding.Advice}"));
        }
        long total = result.Repaired + result.Unrepaired;
        string outcome =
            total == 0
                ? "Nothing is damaged."
                : $"Findings: {result.Repaired:N0} repaired, {result.Unrepaired:N0} remaining.";
        output.WriteLine($"Checked {result.Programs:N0} {(result.Programs == 1 ? "program" : "programs")}. {outcome}");
        if (total > result.Findings.Length)
            output.WriteLine($"Only the first {result.Findings.Length:N0} are listed. --tenant checks one tenant.");
        int repairable = result.Findings.Count(finding => finding is { IsRepairable: true, IsRepaired: false });
        if (repairable > 0)
            output.WriteLine($"Run the command again with --repair to repair {repairable:N0} of them.");
    }
}
