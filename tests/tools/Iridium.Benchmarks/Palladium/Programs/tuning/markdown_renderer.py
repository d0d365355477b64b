"""Converts Markdown to HTML, with a table of contents and a plain-text summary."""
import html
import random
import re
import textwrap

DOCUMENTS = 600
WORDS = "the a node store program call timer retry limit of to and is when every cluster snapshot <id> R&D replay".split()


def slugify(title):
    return re.sub(r"[^a-z0-9]+", "-", title.lower()).strip("-")


def render_inline(text):
    out = []
    open_tags = []
    i = 0
    while i < len(text):
        char = text[i]
        if char == "`" and (end := text.find("`", i + 1)) != -1:
            out.append("<code>" + html.escape(text[i + 1:end]) + "</code>")
            i = end + 1
        elif char == "*":
            tag, width = ("strong", 2) if text.startswith("**", i) else ("em", 1)
            if open_tags and open_tags[-1] == tag:
                out.append(f"</{open_tags.pop()}>")
            else:
                open_tags.append(tag)
                out.append(f"<{tag}>")
            i += width
        elif char == "[" and (link := re.match(r"\[([^\]]+)\]\(([^)]+)\)", text[i:])):
            out.append('<a href="%s">%s</a>' % (link.group(2), render_inline(link.group(1))))
            i += link.end()
        else:
            out.append(html.escape(char) if char in "<>&" else char)
            i += 1
    return "".join(out)


def render(source):
    output, contents = [], []
    for block in source.strip().split("\n\n"):
        lines = block.splitlines()
        first = lines[0]
        if first.startswith("#"):
            level = len(first) - len(first.lstrip("#"))
            title = first[level:].strip()
            contents.append((level, title))
            output.append(f'<h{level} id="{slugify(title)}">{render_inline(title)}</h{level}>')
        elif all(line.startswith("- ") for line in lines):
            output.append("<ul>" + "".join(f"<li>{render_inline(line[2:])}</li>" for line in lines) + "</ul>")
        elif first.startswith("|"):
            table = ""
            for line in lines:
                cells = [cell.strip() for cell in line.strip("|").split("|")]
                table += "<tr>" + "".join("<td>{}</td>".format(render_inline(cell)) for cell in cells) + "</tr>"
            output.append(f"<table>{table}</table>")
        else:
            output.append("<p>" + render_inline(" ".join(line.strip() for line in lines)) + "</p>")
    return "\n".join(output), contents


def sentence(rng, length):
    styles = ["{}"] * 16 + ["*{}*", "**{}**", "`{}`", "[{}](/docs/page)"]
    return " ".join(rng.choice(styles).format(word) for word in rng.choices(WORDS, k=length)).capitalize()


def write_document(rng):
    blocks = []
    for _ in range(6):
        blocks.append("#" * rng.randint(1, 3) + " " + sentence(rng, 4))
        blocks.append("\n".join(sentence(rng, 14) + "." for _ in range(rng.randint(2, 6))))
        if rng.random() < 0.5:
            blocks.append("\n".join("- " + sentence(rng, 6) for _ in range(4)))
        else:
            blocks.append("\n".join("| " + " | ".join(sentence(rng, 2) for _ in range(3)) + " |" for _ in range(4)))
    return "\n\n".join(blocks)


def main():
    rng = random.Random(15)
    size = headings = 0
    for _ in range(DOCUMENTS):
        page, contents = render(write_document(rng))
        summary = textwrap.fill(re.sub(r"<[^>]+>", "", page)[:400], width=72)
        size += len(page) + len(summary)
        headings += len(contents)
    print(size, headings)
    print(summary)


if __name__ == "__main__":
    main()
