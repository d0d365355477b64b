using Iridium.Palladium.Upgrades;
using Iridium.Vm.Image;

namespace Iridium.Palladium.Tests.Upgrades;

/// <summary>Which names are so certainly undefined that they reject a deploy.</summary>
public sealed class UndefinedNameTests
{
    private const string Reader = "def f(): return missing";

    [Theory]
    [InlineData(Reader)]
    [InlineData("class A:\n    missing = 1\n    def f(self): return missing")]
    [InlineData("class A:\n    def f(self): self.missing = 1; return missing")]
    [InlineData("def f():\n    global missing\n    return missing")]
    [InlineData("def f():\n    try: return missing.total\n    except Exception: return 0")]
    [InlineData($"try: unicode\nexcept NameError: pass\n{Reader}")]
    [InlineData($"def g(item): return vars(item), locals()\n{Reader}")]
    [InlineData("import helper", Reader)]
    [InlineData("from helper import f\nmissing = 1", Reader)]
    public void A_name_that_nothing_binds_is_undefined(string main, string helper = "") =>
        Assert.Equal(["name 'missing' is not defined"], Find(Compile(main, helper)));

    [Theory]
    [InlineData($"def g():\n    global missing\n    missing = 1\n{Reader}")]
    [InlineData($"def g():\n    global missing\n    import json as missing\n{Reader}")]
    [InlineData($"from helper import *\n{Reader}", "missing = 1")]
    [InlineData("from math import *\ndef f(): return sqrt(2)")]
    [InlineData($"try: import numpy as missing\nexcept ImportError: pass\n{Reader}")]
    [InlineData($"import sys\nif len(sys.argv) > 5: import json as missing\n{Reader}")]
    [InlineData($"try: missing; HAS = True\nexcept NameError: HAS = False\n{Reader} if HAS else 0")]
    [InlineData("import contextlib\ndef f():\n    with contextlib.suppress(NameError): missing")]
    [InlineData("def f():\n    try: return get_ipython()\n    except Exception: return None")]
    [InlineData("import sys\ndef f():\n    if sys.version_info[0] < 3: return unicode")]
    [InlineData($"globals()['missing'] = 1\n{Reader}")]
    [InlineData("def f(item: Missing) -> list[Missing]: pass\ntype Alias = Missing")]
    [InlineData("from __future__ import annotations\nclass A:\n    item: Missing\nlast: Missing = None")]
    [InlineData("def f(): return ExceptionGroup('a', [ValueError()]), __name__")]
    [InlineData("import helper\nhelper.missing = 1", Reader)]
    [InlineData("import helper as h\nh.missing = 1", Reader)]
    [InlineData("import helper as h\ndef g(): h.missing = 1", Reader)]
    [InlineData("import helper\nsetattr(helper, 'miss' + 'ing', 1)", Reader)]
    public void A_name_that_may_be_bound_or_is_never_evaluated_is_not_reported(string main, string helper = "") =>
        Assert.Empty(Find(Compile(main, helper)));

    [Fact]
    public void A_name_in_a_package_counts_only_if_an_edit_has_introduced_it()
    {
        VerifiedImage vendored = Compile("import helper", Reader, isPackage: true);
        VerifiedImage edited = Compile("import helper", $"{Reader}\ndef g(): return typo", isPackage: true);

        Assert.Empty(Find(vendored));
        Assert.Empty(Find(vendored, previous: Compile("", "")));
        Assert.Equal(["name 'typo' is not defined"], Find(edited, previous: vendored));
    }

    private static IEnumerable<string> Find(VerifiedImage version, VerifiedImage? previous = null) =>
        UndefinedNames.Find(version, previous).Select(error => error.Message);

    private static VerifiedImage Compile(string main, string helper, bool isPackage = false)
    {
        var module = new PythonModule(helper, isPackage ? "helper/__init__.py" : "helper.py", isPackage);
        return PythonScript.Compile(main, "app.py", name => name == "helper" ? module : null).Verified;
    }
}
