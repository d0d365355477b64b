def _replaced(data, replacements):
    for old, new in replacements.items():
        data = data.replace(old, new)
    return data


def escape(data, entities={}):
    return _replaced(_replaced(data, {"&": "&amp;", ">": "&gt;", "<": "&lt;"}), entities)


def unescape(data, entities={}):
    return _replaced(_replaced(data, {"&lt;": "<", "&gt;": ">"}), entities).replace("&amp;", "&")


def quoteattr(data, entities={}):
    data = escape(data, {**entities, "\n": "&#10;", "\r": "&#13;", "\t": "&#9;"})
    return f"'{data}'" if '"' in data and "'" not in data else '"' + data.replace('"', "&quot;") + '"'
