"""Merges, validates, compares and patches nested configuration documents."""
import copy
import hashlib
import json
import random

REVISIONS = 1500
SCHEMA = {"type": "object", "required": ["name", "services"], "properties": {
    "name": {"type": "string"},
    "services": {"type": "array", "items": {"type": "object", "required": ["image", "replicas"], "properties": {
        "replicas": {"type": "integer", "minimum": 1}, "image": {"type": "string"},
        "ports": {"type": "array", "items": {"type": "integer", "minimum": 1024}}, "env": {"type": "object"}}}}}}
TYPES = {"object": dict, "array": list, "string": str, "integer": int}


def validate(value, schema, path="$"):
    if not isinstance(value, TYPES[schema["type"]]):
        yield f"{path}: expected {schema['type']}"
        return
    if "minimum" in schema and value < schema["minimum"]:
        yield f"{path}: {value} is below {schema['minimum']}"
    for key in schema.get("required", ()):
        if key not in value:
            yield f"{path}: {key} is missing"
    for key, child in schema.get("properties", {}).items():
        if key in value:
            yield from validate(value[key], child, f"{path}.{key}")
    if "items" in schema:
        for index, item in enumerate(value):
            yield from validate(item, schema["items"], f"{path}[{index}]")


def merge(base, override):
    result = dict(base)
    for key, value in override.items():
        result[key] = merge(base[key], value) if isinstance(value, dict) and isinstance(base.get(key), dict) else value
    return result


def diff(old, new, path=""):
    if isinstance(old, dict) and isinstance(new, dict):
        changes = [{"op": "remove", "path": f"{path}/{key}"} for key in sorted(old.keys() - new.keys())]
        for key, value in new.items():
            if key in old:
                changes += diff(old[key], value, f"{path}/{key}")
            else:
                changes.append({"op": "add", "path": f"{path}/{key}", "value": value})
        return changes
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [change for i, (a, b) in enumerate(zip(old, new)) for change in diff(a, b, f"{path}/{i}")]
    return [] if old == new else [{"op": "replace", "path": path, "value": new}]


def patch(document, changes):
    for change in changes:
        *parents, last = [int(part) if part.isdigit() else part for part in change["path"].split("/")[1:]]
        target = document
        for part in parents:
            target = target[part]
        if change["op"] == "remove":
            del target[last]
        else:
            target[last] = change["value"]
    return document


def main():
    rng = random.Random(10)
    current = {"name": "shop", "services": [
        {"image": f"shop/service{n}:1", "replicas": 2, "ports": [8000 + n, 9000 + n], "env": {"LOG": "info", "REGION": "eu"},
         "limits": {"cpu": 0.5, "memory": "256Mi"}} for n in range(14)]}
    changed = rejected = 0
    digest = hashlib.sha256()
    for revision in range(REVISIONS):
        draft = copy.deepcopy(current)
        for index in rng.sample(range(14), 3):
            service = draft["services"][index] = merge(draft["services"][index], {
                "replicas": rng.randint(0, 20), "env": {f"FLAG_{rng.randrange(6)}": str(revision)}, "limits": {"cpu": rng.randint(1, 8) / 4}})
            service["env"].pop(f"FLAG_{rng.randrange(6)}", None)
        if list(validate(draft, SCHEMA)):
            rejected += 1
            continue
        changes = json.loads(json.dumps(diff(current, draft)))
        current = patch(current, changes)
        assert current == draft
        changed += len(changes)
        digest.update(json.dumps(current, sort_keys=True, separators=(",", ":")).encode())
    print(changed, "changes,", rejected, "rejected,", digest.hexdigest()[:16])
    print(json.dumps(current["services"][0], indent=2))


if __name__ == "__main__":
    main()
