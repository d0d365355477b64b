// Syntax colors. Source code is untrusted, so it only ever becomes text nodes.
const python = (() => {
  const keywords = 'and|as|assert|async|await|break|class|continue|def|del|elif|else|except|finally|for|from|global|if|import|in|is|lambda|nonlocal|not|or|pass|raise|return|try|while|with|yield';
  const tokens = new RegExp([
    /(#.*)/.source,
    /(\b[rbfRBF]{1,2}(?=["']))?("""[^]*?(?:"""|$)|'''[^]*?(?:'''|$)|"(?:\\.|[^"\\\n])*"?|'(?:\\.|[^'\\\n])*'?)/.source,
    `\\b(${keywords})\\b`,
    /\b(\d[\w.]*|True|False|None)\b/.source,
    /(@?\b[A-Za-z_]\w*(?=\()|@\w+)/.source,
  ].join('|'), 'g');
  const classes = ['', 'comment', 'string', 'string', 'keyword', 'constant', 'callee'];

  /** Fills one element per line of the text. */
  function paint(text, lines) {
    let line = 0, at = 0;
    const add = (part, style) => part.split('\n').forEach((piece, index) => {
      if (index > 0) line++;
      if (piece) lines[line].append(style ? Object.assign(document.createElement('span'), { className: style, textContent: piece }) : piece);
    });
    lines.forEach(one => one.replaceChildren());
    for (const match of text.matchAll(tokens)) {
      add(text.slice(at, match.index));
      add(match[0], classes[match.findIndex((group, index) => index > 0 && group)]);
      at = match.index + match[0].length;
    }
    add(text.slice(at));
  }

  function highlight(root) {
    for (const source of root.querySelectorAll('[data-python]')) {
      const lines = [...source.querySelectorAll('code')];
      paint(lines.map(line => line.textContent).join('\n'), lines);
    }
  }

  return { highlight, keywords: keywords.split('|') };
})();
