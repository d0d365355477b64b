import argparse
import sys

sys.stderr = sys.stdout
parser = argparse.ArgumentParser(prog="shop", description="Sells   things.", epilog="Bye.")
parser.add_argument("-v", "--verbose", action="count", default=0)
parser.add_argument("-n", "--number", type=int, default="3", help="how many (default: %(default)s) " * 3)
parser.add_argument("--tag", action="append", choices=["a", "b"])
parser.add_argument("--size", nargs=2, type=float, metavar=("W", "H"))
parser.add_argument("--gift", action=argparse.BooleanOptionalAction)
parser.add_argument("--version", action="version", version="%(prog)s 1.0")
either = parser.add_mutually_exclusive_group()
either.add_argument("--fast", action="store_true")
either.add_argument("--slow", nargs="?", const=1)
buy = parser.add_subparsers(dest="command").add_parser("buy", help="buys")
buy.add_argument("items", nargs="+")
buy.add_argument("place")
buy.add_argument("--for", required=True, dest="customer")
for line in ["", "-h", "--version", "-vvn5 --tag a --ta=b --size -1 2 --no-gift", "buy --for ada tea milk -- -home",
             "buy", "-n x", "--tag c", "--size 1", "--fast --slow", "--s", "--other"]:
    try:
        print(parser.parse_args(line.split()))
    except SystemExit as end:
        print("exit", end.code)
