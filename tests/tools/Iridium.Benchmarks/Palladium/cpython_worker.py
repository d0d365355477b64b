"""CPython's side of the benchmark. Without arguments it describes the build; with a script and a clock it times calls."""
import contextlib
import io
import json
import platform
import sys
import sysconfig
import time
import types


def describe():
    flags = sysconfig.get_config_var("CONFIG_ARGS") or ""
    found = "+".join(name for name, flag in [("PGO", "--enable-optimizations"), ("LTO", "--with-lto")] if flag in flags)
    print(sys.executable)
    print(platform.python_version(), found or "no PGO")
    print(" ".join(sys.version.split()) + ", built with " + (found or "neither PGO nor LTO, so the ratios flatter Iridium"))


def serve(path, clock):
    module = sys.modules["workload"] = types.ModuleType("workload")
    with open(path, encoding="utf-8") as file:
        exec(compile(file.read(), path, "exec"), vars(module))
    for line in sys.stdin:
        function, *arguments = json.loads(line)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            start = clock()
            getattr(module, function)(*arguments)
            seconds = clock() - start
        print(json.dumps({"Seconds": seconds, "Output": output.getvalue()}), flush=True)


if len(sys.argv) == 1:
    describe()
else:
    serve(sys.argv[1], time.process_time if sys.argv[2] == "cpu" else time.perf_counter)
