namespace Iridium.Palladium.Errors;

/// <summary>
/// The compiler's error messages. Where Python 3.13 has a message for a mistake, it is used verbatim so that users
/// recognize it and can search for it.
/// </summary>
internal static class ErrorMessages
{
    public const string InvalidSyntax = "invalid syntax";

    // Characters and lines.
    public const string NullCharacter = "source code cannot contain null bytes";
    public const string UnexpectedIndent = "unexpected indent";
    public const string UnexpectedUnindent = "unexpected unindent";
    public const string Unindent = "unindent does not match any outer indentation level";
    public const string TabsAndSpaces = "inconsistent use of tabs and spaces in indentation";
    public const string TooManyIndents = "too many levels of indentation";
    public const string AfterContinuation = "unexpected character after line continuation character";
    public const string EndAfterContinuation = "unexpected EOF while parsing";
    public const string TooManyBrackets = "too many nested parentheses";

    public static string NestingLimit(int limit) => $"the limit is {limit} nested levels";

    public const string TooDeep = "too deeply nested: assign parts of this expression to variables";
    public const string TooComplex = "this expression is too large: assign parts of it to variables";

    public static string TooManyVariables(string function) =>
        $"too many variables in {function}: split the function, or keep them in a list or dict";

    public static string InvalidCharacter(int character) =>
        Invisible.IsGraphic(character)
            ? $"invalid character '{char.ConvertFromUtf32(character)}' (U+{character:X4})"
            : $"invalid non-printable character U+{character:X4}";

    public static string NeverClosed(char bracket) => $"'{bracket}' was never closed";

    /// <summary>Whether an error can be a consequence of an earlier one that broke the block structure.</summary>
    public static bool MayFollow(string message) =>
        message is Unindent or UnexpectedIndent or UnexpectedUnindent or ExpectedExcept or InvalidSyntax
        || message.StartsWith("unmatched", StringComparison.Ordinal);

    /// <summary>Whether a source with this error might become valid with more lines.</summary>
    public static bool IndicatesIncompleteInput(string message) =>
        message is EndAfterContinuation or ExpectedExcept
        || message.EndsWith("was never closed", StringComparison.Ordinal)
        || message.StartsWith("expected an indented block", StringComparison.Ordinal)
        || message.StartsWith("unterminated triple-quoted", StringComparison.Ordinal);

    public static string Unmatched(char bracket) => $"unmatched '{bracket}'";

    public static string Mismatched(char closing, char opening, int? line) =>
        $"closing parenthesis '{closing}' does not match opening parenthesis '{opening}'"
        + (line is null ? "" : $" on line {line}");

    // Numbers.
    public const string LeadingZeros =
        "leading zeros in decimal integer literals are not permitted; " + "use an 0o prefix for octal integers";

    public static string InvalidLiteral(string kind) => $"invalid {kind} literal";

    public static string InvalidDigit(char digit, string kind) => $"invalid digit '{digit}' in {kind} literal";

    public static string TooManyDigits(int limit, int digits) =>
        $"Exceeds the limit ({limit} digits) for integer string conversion: value has {digits} digits";

    // Strings.
    public const string BytesNotAscii = "bytes can only contain ASCII literal characters";
    public const string MixedBytes = "cannot mix bytes and nonbytes literals";

    public static string Unterminated(string kind, int line) =>
        $"unterminated {kind} literal (detected at line {line})";

    public static string BadEscape(int start, int end, string why) =>
        $"(unicode error) 'unicodeescape' codec can't decode bytes in position {start}-{end}: {why}";

    public static string BadBytesEscape(int position) => $"(value error) invalid \\x escape at position {position}";

    // f-strings.
    public const string FormatExpectsBrace = "f-string: expecting '}'";
    public const string FormatSingleBrace = "f-string: single '}' is not allowed";
    public const string FormatExpectsExpression = "f-string: expecting a valid expression after '{'";
    public const string FormatExpectsAny = "f-string: expecting '=', or '!', or ':', or '}'";
    public const string FormatExpectsAfterEquals = "f-string: expecting '!', or ':', or '}'";
    public const string FormatExpectsAfterConversion = "f-string: expecting ':' or '}'";
    public const string FormatExpectsSpecification = "f-string: expecting '}', or format specs";
    public const string FormatNoConversion = "f-string: missing conversion character";
    public const string FormatBadConversion = "f-string: invalid conversion character";
    public const string FormatSpacedConversion = "f-string: conversion type must come right after the exclamation mark";
    public const string FormatLambda = "f-string: lambda expressions are not allowed without parentheses";
    public const string FormatTooDeep = "f-string: expressions nested too deeply";

    public static string FormatUnmatched(char bracket) => $"f-string: unmatched '{bracket}'";

    public static string FormatNoExpression(string before) => $"f-string: valid expression required before '{before}'";

    public static string FormatUnknownConversion(string name) =>
        $"f-string: invalid conversion character '{name}': expected 's', 'r', or 'a'";

    // Blocks.
    public const string ExpectedColon = "expected ':'";
    public const string ExpectedExcept = "expected 'except' or 'finally' block";
    public const string ExpectedExceptionTypes = "expected one or more exception types";
    public const string MixedExcept = "cannot have both 'except' and 'except*' on the same 'try'";
    public const string UnparenthesizedExceptions = "multiple exception types must be parenthesized";
    public const string BareExceptNotLast = "default 'except:' must be last";

    public static string ExpectedBlock(string statement, int line) =>
        $"expected an indented block after {statement} on line {line}";

    // Statements.
    public const string ExpectedImportNames = "Expected one or more names after 'import'";
    public const string TrailingImportComma = "trailing comma not allowed without surrounding parentheses";
    public const string ImportFromSwapped = "Did you mean to use 'from ... import ...' instead?";
    public const string ImportStarInside = "import * only allowed at module level";
    public const string ExpectedParenthesis = "expected '('";

    public static string MissingParentheses(string function) =>
        $"Missing parentheses in call to '{function}'. Did you mean {function}(...)?";

    // Targets.
    public const string EqualsForComparison = "invalid syntax. Maybe you meant '==' or ':=' instead of '='?";
    public const string StarredTarget = "starred assignment target must be in a list or tuple";
    public const string ManyStarredTargets = "multiple starred expressions in assignment";
    public const string YieldTarget = "assignment to yield expression not possible";
    public const string AnnotationTarget = "illegal target for annotation";

    public static string CannotAssign(string what) => $"cannot assign to {what}";

    public static string CannotAssignHere(string what) =>
        $"cannot assign to {what} here. Maybe you meant '==' instead of '='?";

    public static string CannotDelete(string what) => $"cannot delete {what}";

    public static string CannotAugment(string what) => $"'{what}' is an illegal expression for augmented assignment";

    public static string CannotWalrus(string what) => $"cannot use assignment expressions with {what}";

    public static string OnlySingleTarget(string what) => $"only single target (not {what}) can be annotated";

    // Expressions.
    public const string ForgotComma = "invalid syntax. Perhaps you forgot a comma?";
    public const string EmptyStar = "Invalid star expression";
    public const string ExpectedIn = "'in' expected after for-loop variables";
    public const string ExpectedElse = "expected 'else' after 'if' expression";
    public const string StarredHere = "can't use starred expression here";
    public const string StarredGroup = "cannot use starred expression here";
    public const string DoubleStarredGroup = "cannot use double starred expression here";
    public const string StarredComprehension = "iterable unpacking cannot be used in comprehension";
    public const string DictUnpackingComprehension = "dict unpacking cannot be used in dict comprehension";
    public const string ComprehensionTarget = "did you forget parentheses around the comprehension target?";
    public const string ExpectedDictValue = "expression expected after dictionary key and ':'";
    public const string ExpectedDictColon = "':' expected after dictionary key";
    public const string StarredDictValue = "cannot use a starred expression in a dictionary value";

    // Arguments and parameters.
    public const string GeneratorNeedsParentheses = "Generator expression must be parenthesized";
    public const string PositionalAfterKeyword = "positional argument follows keyword argument";
    public const string PositionalAfterUnpacking = "positional argument follows keyword argument unpacking";
    public const string StarAfterUnpacking = "iterable argument unpacking follows keyword argument unpacking";
    public const string ExpectedArgumentValue = "expected argument value expression";
    public const string ArgumentAssignment = "expression cannot contain assignment, perhaps you meant \"==\"?";
    public const string AssignToUnpacking = "cannot assign to iterable argument unpacking";
    public const string AssignToKeywordUnpacking = "cannot assign to keyword argument unpacking";
    public const string ExpectedDefault = "expected default value expression";
    public const string DefaultOrder = "parameter without a default follows parameter with a default";
    public const string SlashFirst = "at least one argument must precede /";
    public const string SlashTwice = "/ may appear only once";
    public const string SlashAfterStar = "/ must be ahead of *";
    public const string StarTwice = "* argument may appear only once";
    public const string StarWithoutNames = "named arguments must follow bare *";
    public const string StarDefault = "var-positional argument cannot have default value";
    public const string DoubleStarDefault = "var-keyword argument cannot have default value";
    public const string AfterDoubleStar = "arguments cannot follow var-keyword argument";
    public const string ParameterParentheses = "Function parameters cannot be parenthesized";
    public const string LambdaParentheses = "Lambda expression parameters cannot be parenthesized";

    public static string RepeatedKeyword(string name) => $"keyword argument repeated: {name}";

    public static string DuplicateParameter(string name) => $"duplicate argument '{name}' in function definition";

    // Names, and statements in the wrong place.
    public const string ReturnOutside = "'return' outside function";
    public const string YieldOutside = "'yield' outside function";
    public const string AwaitOutside = "'await' outside function";
    public const string BreakOutside = "'break' outside loop";
    public const string ContinueOutside = "'continue' not properly in loop";
    public const string YieldFromInAsync = "'yield from' inside async function";
    public const string YieldInComprehension = "'yield' inside a comprehension or generator expression";
    public const string ReturnInAsyncGenerator = "'return' with value in async generator";
    public const string AsyncComprehension = "asynchronous comprehension outside of an asynchronous function";
    public const string NonlocalInModule = "nonlocal declaration not allowed at module level";
    public const string WalrusInClass = "assignment expression within a comprehension cannot be used in a class body";
    public const string WalrusInIterable =
        "assignment expression cannot be used in a comprehension iterable expression";

    public static string WalrusOfIteration(string name) =>
        $"assignment expression cannot rebind comprehension iteration variable '{name}'";

    public const string AlwaysTrue = "assertion is always true, perhaps remove parentheses?";

    public static string NeverAwaited(string function) => $"coroutine '{function}' is never awaited";

    public static string NeverRun(string test) => $"'{test}' would never run";

    public static string NoHook(string name) =>
        $"'{name}' would be ignored: pytest hooks and plugins are not available";

    public static string NoModule(string name) => $"No module named '{name}'";

    public const string OnlyInPython =
        "Python has it, but it is not available in Iridium; implement it yourself, or use a host function";

    public const string NoOverride =
        "this override would never be called; move its code to a method that the program calls";

    public const string NoDocstrings = "only your own code has docstrings; the library's are at docs.python.org";

    public const string Encodings =
        "UTF-8, UTF-16, UTF-32 and single-byte encodings are supported; for others, use a host function";

    public static string UnsupportedApi(string owner, string member) =>
        $"{owner.Replace("builtins.", "", StringComparison.Ordinal)}.{member} is not available in Iridium";

    public static string NoEncoding(string name) => $"the encoding '{name}' is not available in Iridium";

    public static string NoImportedName(string name, string module) => $"cannot import name '{name}' from '{module}'";

    public static string NotWithinTypes(string kind, string place) =>
        $"{kind} expression cannot be used within {place}";

    public static string NotSupported(string what) => $"{what} is not supported";

    public static string InternalsUnavailable(string name) => $"'{name}' is not available";

    public static string NoModuleMember(string module, string name) => $"module '{module}' has no attribute '{name}'";

    public static string OutsideAsync(string statement) => $"'{statement}' outside async function";

    public static string NoNonlocal(string name) => $"no binding for nonlocal '{name}' found";

    public static string ParameterAndGlobal(string name, string word) => $"name '{name}' is parameter and {word}";

    public static string NonlocalAndGlobal(string name) => $"name '{name}' is nonlocal and global";

    public static string AnnotatedGlobal(string name, string word) => $"annotated name '{name}' can't be {word}";

    public static string UsedBeforeGlobal(string name, string word) =>
        $"name '{name}' is used prior to {word} declaration";

    public static string AssignedBeforeGlobal(string name, string word) =>
        $"name '{name}' is assigned to before {word} declaration";

    // Patterns.
    public const string FormatPattern = "patterns may only match literals and attribute lookups";
    public const string WildcardTarget = "cannot use '_' as a target";
    public const string PatternTarget = "invalid pattern target";
    public const string PositionalPattern = "positional patterns follow keyword patterns";
    public const string ManyStarredPatterns = "multiple starred names in sequence pattern";
    public const string WildcardNotLast = "wildcard makes remaining patterns unreachable";
    public const string DifferentBindings = "alternative patterns bind different names";
    public const string RealInComplexPattern = "real number required in complex literal";
    public const string ImaginaryInComplexPattern = "imaginary number required in complex literal";

    public static string CaptureNotLast(string name) => $"name capture '{name}' makes remaining patterns unreachable";

    public static string MultiplePatternNames(string name) => $"multiple assignments to name '{name}' in pattern";

    public static string RepeatedPatternKeyword(string name) => $"attribute name repeated in class pattern: {name}";
}
