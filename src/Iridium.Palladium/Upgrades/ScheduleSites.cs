using Iridium.Palladium.Code;
using Iridium.Palladium.Exchange;
using Iridium.Palladium.Syntax;
using Iridium.Vm.Values;

namespace Iridium.Palladium.Upgrades;

/// <summary>
/// Finds the calls of <c>schedule</c> that a version's source contains, but that its top-level code has not made during
/// an upgrade, such as those under <c>if not upgrading():</c>. An upgrade must not remove their schedules.
/// </summary>
internal sealed class ScheduleSites(ProgramCode old, ProgramCode current, UpgradeRunner runner)
{
    private readonly HashSet<(string File, int Line)> _ranInOld = [],
        _ranInNew = [];

    /// <param name="Text">The call as it is written.</param>
    /// <param name="Function">Null if the call computes it.</param>
    /// <param name="Name">The argument <c>name</c>, if the call has one.</param>
    private sealed record Site(string Text, string? Function, Expression? Name)
    {
        public bool MaySet(MissingSchedule schedule) =>
            Name switch
            {
                null => schedule.Name is null && CallsFunctionOf(schedule),
                Expression.Constant { Value: string name } => name == schedule.Name,
                _ => CallsFunctionOf(schedule),
            };

        private bool CallsFunctionOf(MissingSchedule schedule) => Function is null || Function == schedule.Function;
    }

    private HashSet<string> SkippedInOld => field ??= [.. FindSkipped(old, _ranInOld).Select(site => site.Text)];

    private Site[] SkippedInNew => field ??= [.. FindSkipped(current, _ranInNew)];

    public void Observe(HostCallRequest request, UpgradeStep step, ValueMachine machine)
    {
        if (request is not HostCallRequest.Send { Schedule: not null } || step == UpgradeStep.Migration)
            return;
        if (machine.Introspection.TraceCalls() is [.., var line])
            (step == UpgradeStep.TopLevel ? _ranInNew : _ranInOld).Add((line.File, line.Position.Line));
    }

    /// <remarks>
    /// If the old top-level code has set the schedule again, it did so with a call that it made. A call that both
    /// versions have skipped then belongs to another schedule.
    /// </remarks>
    public bool MayStillSet(MissingSchedule schedule)
    {
        runner.Charge(SkippedInNew.Length);
        return Array.Exists(SkippedInNew, site =>
            site.MaySet(schedule) && !(schedule.WasSetAgain && SkippedInOld.Contains(site.Text))
        );
    }

    private IEnumerable<Site> FindSkipped(ProgramCode program, HashSet<(string File, int Line)> ran)
    {
        foreach (ModuleCode module in program.Modules.Take(program.Own.Modules))
        {
            if (module.IsLibrary || module.Source?.Contains("schedule", StringComparison.Ordinal) != true)
                continue;
            runner.Charge(module.Source.Length);
            SourceModule parsed = SourceModule.Read(module);
            HashSet<string> functions = [.. parsed.Tree.Body.OfType<Statement.Function>().Select(one => one.Name)];
            foreach (Expression.Call call in parsed.Names.Calls.Select(found => found.Call))
            {
                if (call.Function.LastName != "schedule" || call.Arguments is not [{ Value: var target }, ..])
                    continue;
                if (ran.Contains((module.File, parsed.Errors.Source.LineOf(call.Span.Start))))
                    continue;
                bool isVariable = target is Expression.Name variable && !functions.Contains(variable.Id);
                runner.Charge(call.Span.End - call.Span.Start);
                yield return new Site(
                    module.Source[call.Span.Start..call.Span.End],
                    isVariable ? null : target.LastName,
                    call.Arguments.FirstOrDefault(argument => argument.Name == "name")?.Value
                );
            }
        }
    }
}
