namespace Iridium.Palladium.Tests.Exchange;

public sealed class PythonTestsTests
{
    [Fact]
    public void Each_test_has_the_outcome_that_its_name_states()
    {
        TestOutcome[] outcomes = Run(
            """
            import asyncio, sys, unittest, pytest
            ready = False
            def setup_function():
                global ready
                ready = True
            def test_passes_set_up(): assert ready
            def test_fails_by_exit(): sys.exit(0)
            def test_fails_as_generator(): yield
            def test_fails_to_raise():
                with pytest.raises(Exception): pass
            def test_fails_to_match():
                with pytest.raises(ValueError, match="other"): int("x")
            def test_passes_near(): assert {"a": [0.1 + 0.2]} == pytest.approx({"a": [0.3]}) and 1.1 != pytest.approx(1)
            def test_passes_patched(monkeypatch, capsys):
                monkeypatch.setattr("builtins.input", lambda: "ada")
                print(input())
                assert capsys.readouterr().out == "ada\n"
            @pytest.mark.skipif(False, reason="no")
            async def test_fails_later():
                await asyncio.sleep(0)
                pytest.fail()
            @pytest.mark.skip
            def test_skips(tmp_path): 1 / 0
            @pytest.mark.xfail
            def test_skips_as_known(): 1 / 0
            @pytest.mark.parametrize("a", [])
            def test_skips_without_cases(a): pass
            class Shared:
                def test_fails_inherited(self): assert not self.items
            class TestCart(Shared):
                def setup_method(self, method): self.items = [1]
                @staticmethod
                def test_passes(): pass
            class Old(unittest.TestCase):
                def test_passes(self): self.assertIn(1, [1])
                def test_skips(self): self.skipTest("later")
                def test_fails_in_part(self):
                    with self.subTest(a=1): self.assertEqual(1, 2)
            if __name__ == "__main__":
                def test_skips_hidden(): pass
            unittest.main()
            """
        );
        Assert.Equal(17, outcomes.Length);
        Assert.All(outcomes, one => Assert.Contains(
                one.HasPassed ? "_passes"
                    : one.HasFailed ? "_fails"
                    : "_skips",
                one.Name
            ));
    }

    [Fact]
    public void Fixtures_come_in_the_order_of_pytest_and_record_logs_and_warnings() =>
        Assert.Equal(
            ["TestAll::test_a[1_0] True", "TestAll::test_a[1_1] True", "test_quiet False"],
            Run(
                    """
                    import logging, warnings, pytest
                    order = []
                    @pytest.fixture(scope="module")
                    def wide(): order.append("wide")
                    @pytest.fixture(autouse=True)
                    def always(): order.append("always")
                    @pytest.fixture
                    def twice(request): return 2 * request.param
                    class TestAll:
                        def setup_method(self): order.append("setup")
                        @pytest.mark.parametrize("twice", [1, 1], indirect=True)
                        def test_a(self, twice, wide, request):
                            caplog = request.getfixturevalue("caplog")
                            with caplog.at_level("INFO"), pytest.warns(UserWarning, match="old"):
                                logging.info("got %s", twice)
                                warnings.warn("too old")
                            assert caplog.messages == ["got 2"] and order == ["wide", "always", "setup"]
                    def test_quiet(): pytest.warns(UserWarning, int)
                    """
                )
                .Select(one => $"{one.Name} {one.HasPassed}")
        );

    [Fact]
    public void Fixtures_surround_each_case() =>
        Assert.Equal(
            [
                "test_a[1-x-2] 10 x\nend\n",
                "test_a[1-own] 10 y\nend\n",
                "test_a[2-x-2] 20 x\nend\n",
                "test_a[2-own] 20 y\nend\n",
            ],
            Run(
                    """
                    import pytest
                    @pytest.fixture(params=[1, 2])
                    def number(request): return request.param
                    @pytest.fixture
                    async def tenfold(number):
                        yield number * 10
                        print("end")
                    @pytest.mark.parametrize("a, b", [("x", 2), pytest.param("y", 0, id="own")])
                    def test_a(tenfold, a, b):
                        print(tenfold, a)
                        assert b
                    """
                )
                .Select(outcome => $"{outcome.Name} {outcome.Output}")
        );

    [Theory]
    [InlineData("def test_a(database): pass", "fixture 'database' not found")]
    [InlineData("class CartTests:\n def test_a(self): pass", "would never run")]
    [InlineData("class TestCart:\n def __init__(self): pass\n def test_a(self): pass", "cannot have __init__")]
    [InlineData("def test_a(): 1 / 0\ndef test_a(): pass", "would never run")]
    [InlineData("def test_a():\n def test_b(): 1 / 0", "would never run")]
    [InlineData("def test_a(): assert (False, 'text')", "always true")]
    [InlineData("@print\ndef test_a(): pass", "replaced it with None")]
    [InlineData("def pytest_generate_tests(metafunc): pass", "would be ignored")]
    [InlineData("def test_a(): pass\nraise SystemExit\ndef test_b(): 1 / 0", "SystemExit")]
    public void No_test_is_skipped_silently(string source, string reason) =>
        Assert.Contains(reason, Assert.ThrowsAny<PythonException>(() => Run(source)).Message);

    [Fact]
    public void Something_unsupported_fails_only_the_test_that_reaches_it()
    {
        TestOutcome[] outcomes = Run(
            """
            import pytest, subprocess, sys
            from unittest.mock import patch
            def test_a(): pytest.exit()
            def test_b(): subprocess.run("ls")
            @patch("sys.platform")
            def test_c(platform, monkeypatch):
                monkeypatch.syspath_prepend("/tmp")
                assert sys.platform is platform and sys.path == ["/tmp"]
            """
        );

        Assert.Equal([false, false, true], outcomes.Select(outcome => outcome.HasPassed));
    }

    private static TestOutcome[] Run(string source) => [.. PythonTests.Compile(source).Run()];
}
