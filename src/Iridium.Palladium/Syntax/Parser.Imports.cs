using System.Collections.Immutable;
using Iridium.Palladium.Errors;

namespace Iridium.Palladium.Syntax;

/// <summary><c>import</c> and <c>from … import</c>.</summary>
internal sealed partial class Parser
{
    private Statement.Import ParseImport()
    {
        int start = Advance();
        if (Current.Kind == TokenKind.Newline)
            Fail(ErrorMessages.ExpectedImportNames);
        var modules = ImmutableArray.CreateBuilder<ImportedModule>();
        do
        {
            int first = Start;
            string module = ParseDottedName();
            modules.Add(new ImportedModule(module, ParseAlias(), From(first)));
        } while (Take(","));
        if (At("from"))
            Fail(From(start), ErrorMessages.ImportFromSwapped);
        return new Statement.Import(modules.ToImmutable(), From(start));
    }

    private string ParseDottedName()
    {
        // Each part copies the name so far, so an unlimited name would take quadratic time.
        const int maxLength = 255;
        int start = Start;
        string name = ExpectName();
        while (Take("."))
        {
            name += "." + ExpectName();
            if (name.Length > maxLength)
                Fail(From(start), $"a module name cannot have more than {maxLength} characters");
        }
        return name;
    }

    private string? ParseAlias() => Take("as") ? ExpectName() : null;

    private Statement.ImportFrom ParseImportFrom()
    {
        int start = Advance();
        int level = 0;
        while (At(".") || At("..."))
        {
            level += Current.Text.Length;
            _at++;
        }
        string module = level > 0 && At("import") ? "" : ParseDottedName();
        Expect("import");
        if (Current.Kind == TokenKind.Newline)
            Fail(ErrorMessages.ExpectedImportNames);
        if (Take("*"))
            return new Statement.ImportFrom(module, level, [], From(start));
        bool parenthesized = Take("(");
        var names = ImmutableArray.CreateBuilder<ImportedName>();
        do
        {
            int first = Start;
            if (parenthesized && names.Count > 0 && At(")"))
                break;
            if (!parenthesized && names.Count > 0 && Current.Kind == TokenKind.Newline)
                Fail(ErrorMessages.TrailingImportComma);
            string name = ExpectName();
            names.Add(new ImportedName(name, ParseAlias(), From(first)));
        } while (Take(","));
        if (parenthesized)
            Expect(")");
        return new Statement.ImportFrom(module, level, names.ToImmutable(), From(start));
    }
}
