// Syntax colors and the editor. Source code is untrusted, so it only ever becomes text nodes.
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

  /** Makes a transparent textarea look like a code editor, by painting its text behind it. */
  function edit(area, onChange) {
    const view = area.previousElementSibling;
    const create = (tag, className, textContent) => Object.assign(document.createElement(tag), { className, textContent });
    const draw = () => {
      view.replaceChildren(...area.value.split('\n').map((_, index) => {
        const line = create('div', 'line', '');
        line.append(create('span', 'number', index + 1), create('code', '', ''));
        return line;
      }));
      paint(area.value, [...view.querySelectorAll('code')]);
    };
    // Unlike setRangeText, this command keeps the undo history.
    const insert = (event, text) => { event.preventDefault(); document.execCommand('insertText', false, text); };
    let isLeaving = false;
    area.addEventListener('input', () => { draw(); onChange(); });
    area.addEventListener('keydown', event => {
      const before = area.value.slice(0, area.selectionStart).split('\n').pop();
      if (event.key === 'Tab' && !event.shiftKey && !isLeaving) insert(event, '    ');
      if (event.key === 'Enter') insert(event, '\n' + before.match(/^ */)[0] + (before.trimEnd().endsWith(':') ? '    ' : ''));
      isLeaving = event.key === 'Escape';
    });
    draw();
    const line = Number(area.dataset.line);
    if (!line) return;
    const offset = area.value.split('\n').slice(0, line).join('\n').length;
    area.setSelectionRange(offset, offset);
    area.focus({ preventScroll: true });
    view.children[line - 1]?.classList.add('current');
    view.children[line - 1]?.scrollIntoView({ block: 'center' });
  }

  return { highlight, edit };
})();
