# Messages for failed test assertions: both operands, and where they differ.


def failed_comparison(left, sign, right, message=None):
    lines = [f"{cut_text(repr(left))} {sign} {cut_text(repr(right))}"]
    if message is not None:
        lines.insert(0, str(message))
    if sign == "==":
        lines.extend(["  " + line for line in differences(left, right)[:10]])
    return AssertionError("\n".join(lines))


def cut_text(text):
    return text if len(text) <= 200 else text[:120] + " ... " + text[-60:]


def differences(left, right):
    if isinstance(left, str) and isinstance(right, str):
        return text_differences(left, right)
    if isinstance(left, dict) and isinstance(right, dict):
        return keyed_differences("item", left, right)
    if isinstance(left, (set, frozenset)) and isinstance(right, (set, frozenset)):
        return [f"only left: {item!r}" for item in left - right] + [f"only right: {item!r}" for item in right - left]
    if isinstance(left, (list, tuple)) and isinstance(right, (list, tuple)):
        return keyed_differences("item", dict(enumerate(left)), dict(enumerate(right)))
    if type(left) is type(right) and hasattr(left, "__dataclass_fields__"):
        return keyed_differences("field", vars(left), vars(right))
    return []


def keyed_differences(noun, left, right):
    lines = []
    for key in [*left, *[key for key in right if key not in left]]:
        if key not in right:
            lines.append(f"{noun} {key!r}, only left: {cut_text(repr(left[key]))}")
        elif key not in left:
            lines.append(f"{noun} {key!r}, only right: {cut_text(repr(right[key]))}")
        elif left[key] != right[key]:
            lines.append(f"{noun} {key!r}: {cut_text(repr(left[key]))} != {cut_text(repr(right[key]))}")
    return lines


def text_differences(left, right):
    before, after = left.split("\n"), right.split("\n")
    if len(before) == len(after) == 1:
        same = 0
        while same < min(len(left), len(right)) and left[same] == right[same]:
            same += 1
        return [f"they differ from character {same} on: {cut_text(repr(left[same:]))} != {cut_text(repr(right[same:]))}"]
    lines = []
    for number in range(max(len(before), len(after))):
        one = before[number] if number < len(before) else None
        other = after[number] if number < len(after) else None
        if one != other:
            lines.append(f"line {number + 1}: {'nothing' if one is None else repr(one)} != {'nothing' if other is None else repr(other)}")
    return lines
