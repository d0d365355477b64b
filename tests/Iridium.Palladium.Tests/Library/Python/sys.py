# Information about the interpreter, and exiting.
import sys

print(sys.version_info[:2], sys.version_info >= (3, 8), sys.version_info.major, sys.maxsize, sys.float_info.max)
print(len(sys.argv), "once", file=sys.stdout)
sys.stdout.write("written\n")
print("unseen", file=sys.stderr)
try:
    1 / 0
except ZeroDivisionError as error:
    print(sys.exc_info()[0], sys.exc_info()[1] is error, sys.exception() is error)
print(sys.exc_info())
for status in ((), (3,), ("text",)):
    try:
        sys.exit(*status)
    except SystemExit as end:
        print(repr(end.code))
