import contextlib
import io
import unittest


class Cart(unittest.TestCase):
    @classmethod
    def setUpClass(cls): print("class")

    def setUp(self): self.addCleanup(print, "cleanup")
    def tearDown(self): print("after", self._testMethodName)
    def test_error(self): raise SystemExit(0)

    @unittest.skip("later")
    def test_skipped(self): print("never")

    @unittest.expectedFailure
    def test_known(self): self.fail()

    def test_parts(self):
        for number in range(3):
            with self.subTest(number=number):
                self.assertEqual(number, 1)

    def test_texts(self):
        for name, *arguments in [
            ("Equal", 1, 2, "why"), ("NotEqual", 1, 1), ("True", ()), ("False", 1), ("Is", 1, None), ("IsNot", None, None),
            ("IsNone", 1), ("IsNotNone", None), ("In", 1, []), ("NotIn", 1, [1]), ("Less", 1, 1), ("LessEqual", 2, 1),
            ("Greater", 1, 1), ("GreaterEqual", 1, 2), ("IsInstance", 1, str), ("NotIsInstance", 1, int), ("AlmostEqual", 1, 1.5),
            ("NotAlmostEqual", 1, 1), ("CountEqual", "aab", "ba"), ("Regex", "a", "b"), ("NotRegex", "a", "."),
            ("Raises", KeyError, int), ("RaisesRegex", ValueError, "z", int, "x"),
        ]:
            with self.assertRaises(AssertionError) as raised:
                getattr(self, "assert" + name)(*arguments)
            print(raised.exception)


class Waits(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self): self.number = 1
    async def test_number(self): self.assertEqual(self.number, 2)


try:
    with contextlib.redirect_stderr(io.StringIO()) as report:
        unittest.main(argv=["cart"])
except SystemExit as end:
    lines = report.getvalue().splitlines()
    print(end.code, lines[0], *[line for line in lines if line.startswith(("FAIL", "ERROR"))], sep="\n")
