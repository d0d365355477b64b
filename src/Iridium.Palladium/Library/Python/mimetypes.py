# The table is built in. There are no system files that add to it.
import os.path

inited = True
suffix_map = {".svgz": ".svg.gz", ".tgz": ".tar.gz", ".taz": ".tar.gz", ".tz": ".tar.gz", ".tbz2": ".tar.bz2", ".txz": ".tar.xz"}
encodings_map = {".gz": "gzip", ".Z": "compress", ".bz2": "bzip2", ".xz": "xz", ".br": "br"}


def _table(text):
    return {f".{extension}": kind for kind, *extensions in map(str.split, text.split(",")) for extension in extensions}


types_map = _table("""
    application/json json, application/manifest+json webmanifest, application/msword doc dot, application/octet-stream bin a dll exe o obj so,
    application/pdf pdf, application/postscript ps ai eps, application/vnd.ms-excel xls xlb, application/vnd.ms-powerpoint ppt pot pps,
    application/wasm wasm, application/x-hdf5 h5, application/x-latex latex, application/x-pkcs12 p12 pfx, application/x-sh sh,
    application/x-tar tar, application/x-tex tex, application/xml xsl rdf wsdl, application/zip zip, audio/aac aac, audio/basic au snd,
    audio/mpeg mp3 mp2, audio/opus opus, audio/x-aiff aif aifc aiff, audio/x-wav wav, image/avif avif, image/bmp bmp, image/gif gif,
    image/heic heic, image/heif heif, image/jpeg jpg jpe jpeg, image/png png, image/svg+xml svg, image/tiff tiff tif,
    image/vnd.microsoft.icon ico, image/webp webp, message/rfc822 eml mht mhtml, text/css css, text/csv csv, text/html html htm,
    text/javascript js mjs, text/markdown md markdown, text/plain txt bat c h pl srt, text/rtf rtf, text/tab-separated-values tsv,
    text/vtt vtt, text/x-python py, text/x-rst rst, text/x-vcard vcf, text/xml xml, video/mp4 mp4, video/mpeg mpeg mpe mpg,
    video/quicktime mov qt, video/webm webm, video/x-msvideo avi""")
common_types = _table("application/rtf rtf, audio/midi midi mid, image/jpg jpg, image/pict pict pct pic, text/xul xul")


def init(files=None):
    for name in files or ():
        if os.path.isfile(name):
            types_map.update(read_mime_types(name))


def read_mime_types(file):
    try:
        with open(file, encoding="utf-8") as lines:
            rows = [line.partition("#")[0].split() for line in lines]
    except OSError:
        return None
    return types_map | {f".{extension}": row[0] for row in rows for extension in row[1:]}


def add_type(type, ext, strict=True):
    (types_map if strict else common_types)[ext] = type


def guess_type(url, strict=True):
    from urllib.parse import urlparse
    url = os.fspath(url)
    parts = urlparse(url)
    if parts.scheme == "data":
        header, comma, _ = parts.path.partition(",")
        kind = header.partition(";")[0]
        return (kind if "/" in kind and "=" not in kind else "text/plain") if comma else None, None
    return guess_file_type(parts.path if len(parts.scheme) > 1 else url, strict=strict)


def guess_file_type(path, *, strict=True):
    base, extension = os.path.splitext(os.fsdecode(path))
    if extension.lower() in suffix_map:
        base, extension = os.path.splitext(base + suffix_map[extension.lower()])
    if encoding := encodings_map.get(extension):
        extension = os.path.splitext(base)[1]
    return types_map.get(extension.lower()) or (None if strict else common_types.get(extension.lower())), encoding


def guess_all_extensions(type, strict=True):
    rows = [*types_map.items(), *([] if strict else common_types.items())]
    return list({extension: None for extension, kind in rows if kind == type.lower()})


def guess_extension(type, strict=True):
    return next(iter(guess_all_extensions(type, strict)), None)
