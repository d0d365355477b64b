# Quotes, delimiters and lines within fields; rows as dicts.
import csv
import io

text = 'name,note\r\nAnn,"likes ""tea"", and\ncake"\r\n\r\nBob\r\n'
reader = csv.reader(io.StringIO(text, newline=""))
for row in reader:
    print(reader.line_num, row)
print(list(csv.reader(["a; 'b;c'"], delimiter=";", quotechar="'", skipinitialspace=True)))
print(list(csv.reader(["1,'x'", "2.5,"], quotechar="'", quoting=csv.QUOTE_NONNUMERIC)))
for row in csv.DictReader(io.StringIO("id,size\n1,2\n3\n4,5,6")):
    print(row)
for options in ({}, {"delimiter": ";", "lineterminator": "\n"}, {"quoting": csv.QUOTE_ALL}, {"dialect": "excel-tab"},
                {"quoting": csv.QUOTE_NONE, "escapechar": "\\"}):
    out = io.StringIO()
    writer = csv.writer(out, **options)
    writer.writerow(["a;b", 'say "hi"', 1.5, None, "x,y"])
    writer.writerows([["", ""], ["line\nbreak"]])
    print(repr(out.getvalue()))
out = io.StringIO()
writer = csv.DictWriter(out, ["a", "b"], restval="-")
writer.writeheader()
writer.writerow({"b": 2})
print(out.getvalue())
for wrong in (lambda: writer.writerow({"c": 1}), lambda: csv.writer(out).writerow(5), lambda: csv.reader([], dialect="x"),
              lambda: csv.writer(out, delimiter="ab"), lambda: list(csv.reader(['"open'], strict=True))):
    try:
        wrong()
    except (ValueError, TypeError, csv.Error) as error:
        print(type(error).__name__, error)
