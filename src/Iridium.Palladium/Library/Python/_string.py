# The parser behind string.Formatter, as CPython exposes it.
from string import Formatter as _Formatter, _split_field as formatter_field_name_split


def formatter_parser(format_string, /):
    return _Formatter().parse(format_string)
