using Iridium.Palladium;
using Iridium.Palladium.Analysis;
using Iridium.Palladium.Code;
using Iridium.Palladium.Upgrades;
using Iridium.Runtime.Backtests;
using Iridium.Runtime.Debugger;
using Iridium.Runtime.Deployments;
using Iridium.Runtime.Execution;
using Iridium.Runtime.Restores;
using Iridium.Runtime.Retries;
using Iridium.Runtime.Testing;
using Iridium.Vm.Execution;
using Iridium.Vm.Image;
using Iridium.Vm.Values;

namespace Iridium.Runtime.Workers;

/// <summary>
/// Answers the requests that concern no active program: those of deploys, plans, restores, retries and the debugger.
/// </summary>
internal sealed class RuntimeTools(ImageCache images, IEngine engine)
{
    /// <summary>One is enough to stop a deploy, and nobody reads more than this.</summary>
    private const int MaxUndefinedNames = 100;

    /// <summary>The most steps that a compilation may take then cost as much as its 8 s of CPU time.</summary>
    private const int FuelPerCompilerStep = 50;

    /// <summary>Most workers never open a history, and preparing for one would delay their first call.</summary>
    private readonly Lazy<HistorySessions> _histories = new(() => new HistorySessions(images));

    public WorkerResponse Handle(WorkerRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var copies = new CopyRunner(engine, cancellationToken);
        try
        {
            WorkerResponse response = Handle(request, copies);
            return response with { Fuel = response.Fuel + copies.Fuel };
        }
        catch (Exception failure) when (copies.Fuel > 0)
        {
            return RequestServer.FailureOf(failure, isStep: false) with { Fuel = copies.Fuel };
        }
    }

    private WorkerResponse Handle(WorkerRequest request, CopyRunner copies) =>
        request switch
        {
            Compile compile => Compile(compile, copies.Cancellation),
            Examine examine => new Examined(ImageSummary.Of(images.Verify(examine.Image))),
            ReadHandlers read => ReadHandlers(read),
            FindUndefinedNames find => FindUndefinedNames(find),
            CompareMeanings compare => CompareMeanings(compare),
            ReadAbilities read => new AbilitiesRead([.. AbilityReader.Read(images.Verify(read.Image))]),
            ReadInterface read => new InterfaceRead(WriterOf(read.Image).Describe()),
            WriteOpenApi write => new OpenApiWritten(WriterOf(write.Image).WriteOpenApi(write.Template)),
            BindArguments bind => CallBinder.Bind(
                images,
                images.Verify(bind.Image),
                bind.Function,
                bind.Json,
                bind.MaxBytes
            ),
            ReadSource read => ReadSource(images.Verify(read.Image), read.IncludesFiles),
            TryUpgrade trial => new UpgradeTrial(trial, images, copies).Run(),
            TryStart trial => UpgradeTrial.Start(trial, images, copies),
            ComputeBase(var id, var code, var limits) => new BaseComputed(
                VersionBase.Compute(new(id, code.Template, images.Find(code), RuntimeOptions.Default), limits, copies)
            ),
            FindUnshared(var id, var code, var limits) => new UnsharedFound(
                VersionBase.FindUnshared(
                    new(id, code.Template, images.Find(code), RuntimeOptions.Default),
                    limits,
                    copies
                )
            ),
            TryCall trial => new CallTrial(trial, images, copies).Run(),
            ReadAnswers read => new BacktestRunner(images, copies).Read(read),
            RunBacktest backtest => new BacktestRunner(images, copies).Run(backtest),
            TryRetry retry => new HistoryRetrier(retry, images, copies).Run(),
            RunTests tests => new DraftTestRun(tests).Run(copies),
            FindPast find => new HistoryRestorer(find.History, images, copies).FindPast(find.Point),
            RestorePast restore => new HistoryRestorer(restore.History, images, copies).Restore(restore),
            OpenHistory open => _histories.Value.Open(open, copies),
            UseHistory use => _histories.Value.Use(use, copies),
            _ => throw new InvalidOperationException($"A worker does not handle {request.GetType().Name}."),
        };

    private static Compiled Compile(Compile request, CancellationToken cancellationToken)
    {
        SourceData source = request.Source;
        Dictionary<string, PythonModule> modules = source.Modules.ToDictionary();
        string[] names = [.. modules.Keys.Order(StringComparer.Ordinal)];
        var files = new ProgramFiles(source.Bundles.Select(bundle => FileBundle.FromBytes(bundle.Bytes)));
        PythonScript script = PythonScript.Compile(
            source.Main,
            name => modules.GetValueOrDefault(name) ?? FindFolder(name),
            request.Host,
            files,
            cancellationToken
        );
        return new Compiled(script.Image, script.Errors, script.Warnings)
        {
            Connections = script.Connections,
            Fuel = FuelPerCompilerStep * script.Steps,
        };

        // A folder without __init__.py is a package too, and can be imported by itself.
        PythonModule? FindFolder(string name)
        {
            int next = Array.BinarySearch(names, $"{name}.", StringComparer.Ordinal);
            bool isFolder =
                names.ElementAtOrDefault(~next)?.StartsWith($"{name}.", StringComparison.Ordinal) == true
                && ModuleFiles.PathOf(files, name) is null
                && !LibrarySources.Has(name);
            return isFolder ? new PythonModule("", name.Replace('.', '/'), isPackage: true) : null;
        }
    }

    private static SourceRead ReadSource(VerifiedImage image, bool includesFiles) =>
        new(
            [.. PythonInterface.SourcesOf(image)],
            includesFiles ? [.. image.Files.Bundles.Select(bundle => bundle.Bytes)] : []
        );

    private HandlersRead ReadHandlers(ReadHandlers request)
    {
        if (HandlerReader.Parse(images.Verify(request.Image), "") is not { } source)
            return new HandlersRead("", null, []);
        var reader = new HandlerReader(source, request.Settings);
        string handlers = Handler.Format(reader.ReadAll());
        return new HandlersRead(handlers, reader.InvalidSchedule?.Problem, reader.InvalidSchedule?.Settings ?? []);
    }

    private NamesFound FindUndefinedNames(FindUndefinedNames request)
    {
        VerifiedImage? previous = request.Previous is null ? null : images.Verify(request.Previous);
        return new NamesFound([.. UndefinedNames.Find(images.Verify(request.Image), previous).Take(MaxUndefinedNames)]);
    }

    private MeaningsCompared CompareMeanings(CompareMeanings request)
    {
        var review = new MeaningReview(images.Verify(request.Previous).Values!, images.Verify(request.Image).Values!);
        return new MeaningsCompared([.. review.FindChanges(request.IncludesDoubts).Take(MeaningsCompared.Max)]);
    }

    private InterfaceWriter WriterOf(Blob image) => new(images.InterfaceOf(images.Verify(image)));
}
