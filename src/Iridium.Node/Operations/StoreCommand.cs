using Iridium.Actors;
using Iridium.Actors.Engine.Store;
using Iridium.Node.Hosting;
using Iridium.Node.Options;
using Iridium.Node.Terminal;
using Iridium.Node.Text;

namespace Iridium.Node.Operations;

/// <summary><c>iridium store</c>: works directly on the store that a node with the same settings would use.</summary>
internal sealed class StoreCommand(
    NodeSettings settings,
    TextWriter output,
    TextWriter errors,
    CancellationToken interrupted
)
{
    private string Location =>
        field ??= settings.Store
            ?? settings.StoreIn(DataDirectory.Open(settings, Environment.GetEnvironmentVariable).Path);

    /// <param name="printsScript">Whether to print the SQL instead of running it.</param>
    public async Task<ExitCode> MigrateAsync(bool printsScript)
    {
        try
        {
            if (printsScript)
            {
                output.Write(IridiumStore.GetMigrationScript(Location));
                return ExitCode.Ok;
            }
            await IridiumStore.MigrateAsync(Location, interrupted);
            // A configured location can contain a password.
            string schema = settings.Store is null ? $"The schema of {Location}" : "The store's schema";
            output.WriteLine($"{schema} is up to date.");
            return ExitCode.Ok;
        }
        catch (StoreUnavailableException error)
        {
            throw Unusable(error, "correct this, or give the output of --script to a database administrator");
        }
    }

    /// <exception cref="UserErrorException">The name is invalid, or the store cannot be used.</exception>
    public async Task<ExitCode> CreateTokenAsync(string name)
    {
        try
        {
            IssuedToken issued = await IridiumStore.CreateAdminTokenAsync(Location, name, interrupted);
            output.WriteLine(issued.Secret);
            Audit(tenant: null, $"create token {issued.Token.Id} ({name}) with the roles admin for all tenants");
            return ExitCode.Ok;
        }
        catch (StoreUnavailableException error)
        {
            throw Unusable(error);
        }
        catch (ArgumentException invalid)
        {
            throw new UserErrorException(invalid.Message, "iridium store token", "choose another name");
        }
    }

    /// <returns><see cref="ExitCode.Stopped"/> if damage remains.</returns>
    /// <exception cref="UserErrorException">The store cannot be read, or has no such tenant.</exception>
    public async Task<ExitCode> VerifyAsync(string? tenant, bool repair)
    {
        StoreVerification result;
        try
        {
            TextWriter log = settings.Json ? TextWriter.Null : errors;
            int? columns = ProgressBar.ErrorColumns;
            using var bar = new ProgressBar(log, columns, TimeProvider.System, "Verifying", "programs");
            var options = new VerifyOptions
            {
                Tenant = tenant,
                Repair = repair,
                Progress = bar,
            };
            result = await IridiumStore.VerifyAsync(Location, options, interrupted);
        }
        catch (StoreUnavailableException error)
        {
            throw Unusable(error);
        }
        catch (Exception error) when (error is ProgramNotFoundException or ArgumentException)
        {
            string message = error.Message.Split(" (Parameter '")[0];
            throw new UserErrorException(message, "option --tenant", "`iridium tenants` lists them");
        }
        if (result.Repaired > 0)
            Audit(tenant, $"repair the store: {result.Repaired} repaired");
        if (settings.Json)
            output.WriteJsonLine(result);
        else
            Print(result);
        return result.Unrepaired == 0 ? ExitCode.Ok : ExitCode.Stopped;
    }

    private static UserErrorException Unusable(Exception error, string advice = "correct this and try again") =>
        new(error.Message, "--store or iridium.store.location", advice, ExitCode.NotStarted);

    private void Audit(string? tenant, string change) => StoreAudit.Record(settings, errors, tenant, change);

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
