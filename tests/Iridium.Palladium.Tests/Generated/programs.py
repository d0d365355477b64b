"""Random programs, each with what CPython prints: one JSON object a line. Needs CPython 3.13 on Linux or macOS.

    python programs.py --seed 1 --count 400 > programs.jsonl        the stored set
    python programs.py FILE...                                      the same for programs that exist"""
import argparse
import io
import json
import os
import pathlib
import sys
import types

import sources


def run(name, source):
    """Returns a program's output, and the type of any uncaught exception."""
    module = sys.modules["__main__"] = types.ModuleType("__main__")
    module.__file__ = name
    sys.argv = [name]
    sys.stdin = io.StringIO()
    sys.stdout = output = io.StringIO()
    sys.stderr = io.StringIO()
    try:
        exec(compile(source, name, "exec"), module.__dict__)
    except SystemExit:
        pass
    except BaseException as error:
        output.write(f"uncaught {type(error).__name__}\n")
    sys.stdout, sys.stderr = sys.__stdout__, sys.__stderr__
    return output.getvalue()


def record(name, source):
    print(json.dumps({"name": name, "source": source, "output": run(name, source)}), flush=True)


def main():
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("--seed", type=int, default=1)
    options.add_argument("--count", type=int, default=400)
    options.add_argument("files", nargs="*", type=pathlib.Path)
    chosen = options.parse_args()
    for file in chosen.files:
        # A separate process isolates a program's side effects. Generated programs have none that last.
        if not os.fork():
            record(str(file), file.read_text("utf-8"))
            os._exit(0)
        os.wait()
    if not chosen.files:
        for seed in range(chosen.seed, chosen.seed + chosen.count):
            record(f"seed {seed}", sources.make(seed))


main()
