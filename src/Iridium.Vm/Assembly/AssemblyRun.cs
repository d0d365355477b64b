using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Iridium.Vm.Image;
using Iridium.Vm.Isa;

namespace Iridium.Vm.Assembly;

/// <summary>One run of the assembler. The first pass lays out the statements, and the second emits them.</summary>
internal sealed class AssemblyRun
{
    private readonly DiagnosticList _diagnostics;
    private readonly bool _isInteractive;
    private readonly Scope _scope;
    private readonly List<Placed> _placed = [];
    private readonly List<byte> _data = [];
    private readonly List<byte> _code = [];
    private readonly List<Statement.Label> _waitingLabels = [];
    private readonly HashSet<SymbolKind> _sections = [];
    private readonly Encoder _encoder;
    private SymbolKind? _section;
    private bool _reportedMissingSection;
    private int? _requestedVersion;
    private int _dataLength;
    private int _codeLength;

    /// <summary>A statement that emits bytes, with its offset in its section.</summary>
    private sealed record Placed(Statement Statement, Instruction? Row, int Offset, bool InCode);

    public AssemblyRun(
        IReadOnlyList<Statement> statements,
        Span end,
        DiagnosticList diagnostics,
        AssemblerOptions options,
        AssemblyStart? start
    )
    {
        _diagnostics = diagnostics;
        _isInteractive = start is not null;
        _scope = new Scope(diagnostics, start?.Names);
        _encoder = new Encoder(_scope, diagnostics);
        _dataLength = start?.DataLength ?? 0;
        _codeLength = start?.CodeLength ?? 0;
        // A constant can be used before its definition, so collect them all first.
        foreach (Statement.Constant constant in statements.OfType<Statement.Constant>())
            _scope.DeclareConstant(
                constant.Name,
                constant.Value ?? new Expression.Literal(constant.Span, default),
                constant.Span
            );
        if (_isInteractive)
            _scope.CodeStart = 0;
        foreach (Statement statement in statements)
            Place(statement);
        CheckEnd(statements.Count > 0 ? statements[^1].Span : end);
        _scope.CodeStart ??= ImageFormat.HeaderBytes + _dataLength;
        int length = ImageFormat.HeaderBytes + _dataLength + _codeLength;
        if (length > options.Limits.ImageBytes && _placed.Count > 0)
            Report(
                _placed[^1].Statement.Span,
                DiagnosticKind.TooLarge,
                $"the image would have {length} bytes; the limit is {options.Limits.ImageBytes}"
            );
        else
            foreach (Placed placed in _placed)
                Write(placed);
    }

    /// <summary>The bytes added to the read-only section.</summary>
    public ReadOnlySpan<byte> Data => CollectionsMarshal.AsSpan(_data);

    /// <summary>The bytes added to the code.</summary>
    public ReadOnlySpan<byte> Code => CollectionsMarshal.AsSpan(_code);

    /// <summary>The declared names.</summary>
    public Scope Names => _scope;

    /// <summary>Whether the source is a complete program.</summary>
    public bool HasBothSections => _sections.Count == 2;

    public bool Succeeded => _diagnostics.Count == 0;

    public AssemblyResult Finish()
    {
        byte[]? image = Succeeded ? ImageFormat.Compose(_encoder.Version, [.. _data], [.. _code]) : null;
        return new AssemblyResult(image, _scope.ToTable(), SortedDiagnostics(), [.. Lines()]);
    }

    public ImmutableArray<Diagnostic> SortedDiagnostics() => _diagnostics.Sorted();

    private IEnumerable<SourceLine> Lines()
    {
        foreach (Placed placed in _placed)
        {
            if (placed.Statement is Statement.Operation { Span: var span })
                yield return new SourceLine(_scope.CodeStart!.Value + placed.Offset, span.File.Name, span.Line);
        }
    }

    private void Report(Span span, DiagnosticKind kind, string message, string? hint = null) =>
        _diagnostics.Add(span, kind, message, hint);

    private void Place(Statement statement)
    {
        switch (statement)
        {
            case Statement.Constant:
                break;
            case Statement.Label label:
                PlaceLabel(label);
                break;
            case Statement.Directive { Name: ".data" or ".code" } section:
                ResolveLabels(_section ?? SymbolKind.Code);
                _section = section.Name == ".data" ? SymbolKind.Data : SymbolKind.Code;
                _sections.Add(_section.Value);
                RejectArguments(section);
                break;
            case Statement.Directive { Name: ".version" } version:
                PlaceVersion(version);
                break;
            case Statement.Directive directive:
                PlaceDirective(directive);
                break;
            case Statement.Operation operation:
                PlaceOperation(operation);
                break;
        }
    }

    private void RejectArguments(Statement.Directive directive)
    {
        if (directive.Arguments.Count > 0)
            Report(directive.Arguments[0].Span, DiagnosticKind.Operand, $"{directive.Name} takes no operands");
    }

    private bool HasSection(Span span)
    {
        if (_section is not null)
            return true;
        if (!_reportedMissingSection)
            Report(span, DiagnosticKind.NoSection, "this is outside any section", "start one with .data or .code");
        _reportedMissingSection = true;
        return false;
    }

    private void PlaceLabel(Statement.Label label)
    {
        if (!_isInteractive && !HasSection(label.Span))
            _scope.DeclareLabel(label.Name, SymbolKind.Code, 0, label.Span);
        else
            _waitingLabels.Add(label);
    }

    /// <summary>
    /// Assigns the pending labels their offset, which is known only at the next statement or the end of the section.
    /// </summary>
    private void ResolveLabels(SymbolKind section)
    {
        foreach (Statement.Label label in _waitingLabels)
            _scope.DeclareLabel(
                label.Name,
                section,
                section == SymbolKind.Code ? _codeLength : _dataLength,
                label.Span
            );
        _waitingLabels.Clear();
    }

    private void CheckEnd(Span end)
    {
        ResolveLabels(_section ?? SymbolKind.Code);
        if (_isInteractive || HasBothSections)
            return;
        string missing = (_sections.Contains(SymbolKind.Data), _sections.Contains(SymbolKind.Code)) switch
        {
            (false, false) => "a .data and a .code section",
            (false, true) => "a .data section",
            _ => "a .code section",
        };
        Report(
            end,
            DiagnosticKind.MissingSection,
            $"the source is missing {missing}",
            "a section can be empty, but both are required"
        );
    }

    private void PlaceVersion(Statement.Directive directive)
    {
        // Value instructions cannot be mixed with others, including those that a REPL already has.
        int newest = _isInteractive ? InstructionSet.NewestVersion : InstructionSet.ValueVersion;
        Number? requested = directive.Arguments is [{ Syntax: OperandSyntax.Number } argument]
            ? _scope.Evaluate(argument.Value, report: false)
            : null;
        if (requested is { } value && value.Fits(0, newest))
        {
            _requestedVersion = (int)value.Whole;
            _encoder.Require(_requestedVersion.Value);
        }
        else
        {
            Report(directive.Span, DiagnosticKind.Version, $".version needs a version from #0 to #{newest}");
        }
    }

    private void PlaceDirective(Statement.Directive directive)
    {
        if (!DataDirective.Names.Contains(directive.Name))
        {
            Report(
                directive.Span,
                DiagnosticKind.UnknownDirective,
                $"there is no directive '{directive.Name}'",
                Spelling.DidYouMean(_diagnostics, directive.Name, DataDirective.AllNames)
            );
            return;
        }
        if (!_isInteractive && !HasSection(directive.Span))
            return;
        bool inCode = _section == SymbolKind.Code;
        if (inCode && directive.Name != ".byte")
        {
            Report(directive.Span, DiagnosticKind.WrongSection, $"{directive.Name} belongs in the .data section");
            ResolveLabels(SymbolKind.Code);
            return;
        }
        if (_waitingLabels.Count == 0 && directive.Name is ".asciiz" or ".integer")
            Report(
                directive.Span,
                DiagnosticKind.ConstantWithoutLabel,
                "this constant has no label",
                $"for example: name: {directive.Name} …"
            );
        SymbolKind section = inCode ? SymbolKind.Code : SymbolKind.Data;
        ResolveLabels(section);
        int length = _encoder.DataLength(directive);
        if (inCode && length % InstructionSet.WordBytes != 0)
        {
            Report(
                directive.Span,
                DiagnosticKind.Operand,
                $"the number of bytes in .code must be a multiple of {InstructionSet.WordBytes}, not {length}"
            );
            length = 0;
        }
        _placed.Add(new Placed(directive, null, inCode ? _codeLength : _dataLength, inCode));
        // Far beyond the limit, the exact length no longer matters.
        if (inCode)
            _codeLength += length;
        else
            _dataLength = (int)Math.Min(int.MaxValue / 2, (long)_dataLength + length);
    }

    private void PlaceOperation(Statement.Operation operation)
    {
        if (!_isInteractive)
        {
            if (!HasSection(operation.Span))
                return;
            if (_section == SymbolKind.Data)
                Report(
                    operation.Span,
                    DiagnosticKind.WrongSection,
                    $"{operation.Row.Name} belongs in the .code section",
                    "start it with .code"
                );
        }
        ResolveLabels(SymbolKind.Code);
        Instruction row = _encoder.Choose(operation);
        bool isOfValues = row.Version == InstructionSet.ValueVersion;
        if (isOfValues != (_requestedVersion == InstructionSet.ValueVersion))
            Report(
                operation.Span,
                DiagnosticKind.Version,
                $"{row.Name} is {(isOfValues ? "a" : "no")} value instruction",
                "a source that begins with .version #2 can use only value instructions"
            );
        else if (row.Version > _requestedVersion)
            Report(
                operation.Span,
                DiagnosticKind.Version,
                $"{row.Name} requires version {row.Version}, but this source specifies version {_requestedVersion}"
            );
        _encoder.Require(row.Version);
        _placed.Add(new Placed(operation, row, _codeLength, InCode: true));
        _codeLength += _encoder.Words(operation, row) * InstructionSet.WordBytes;
    }

    private void Write(Placed placed)
    {
        switch (placed.Statement)
        {
            case Statement.Directive directive:
                _encoder.WriteData(directive, placed.InCode ? _code : _data);
                break;
            case Statement.Operation operation:
                _encoder.WriteInstruction(operation, placed.Row!, _code);
                break;
        }
    }
}
