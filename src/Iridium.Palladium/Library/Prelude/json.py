def json_load_with_hooks(reader, object_hook, parse_float, parse_int, parse_constant, object_pairs_hook):
    hook = reader.run()
    while hook:
        if hook == 1:
            outcome = object_hook(reader.value)
        elif hook == 2:
            outcome = object_pairs_hook(reader.value)
        elif hook == 4:
            outcome = parse_float(reader.value)
        elif hook == 8:
            outcome = parse_int(reader.value)
        else:
            outcome = parse_constant(reader.value)
        reader.give(outcome)
        hook = reader.run()
    return reader.value


def json_load_by_class(source, decoder, options):
    return decoder(**options).decode(source)


def json_dump_with_default(writer, default):
    while writer.run():
        writer.give(json_plain(writer.value, default))
    return writer.finish()


def json_dump_rest(writer):
    writer.give(json_plain(writer.value, None))
    return json_dump_with_default(writer, None)


def json_plain(value, default):
    if issubclass(type(value), dict):
        return dict(value.items())
    if issubclass(type(value), (list, tuple)):
        return [item for item in value]
    if default is None:
        raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")
    return default(value)


def json_dump_by_class(value, encoder, options):
    return encoder(**options).encode(value)
