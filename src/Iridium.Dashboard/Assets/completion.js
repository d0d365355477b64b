// Completion, signatures and tooltips for Python. They come from the definitions in the stubs and in the draft's files.
const completion = (() => {
  const builtIns = ('abs all any bool bytes callable chr dict dir divmod enumerate filter float format frozenset getattr hasattr input int isinstance '
    + 'iter len list map max min next open ord print range repr reversed round set setattr sorted str sum super tuple type zip '
    + 'Exception KeyError RuntimeError TimeoutError TypeError ValueError').split(' ');

  /** Replaces comments and the contents of strings by spaces, so that what is left is code, at the same offsets. */
  const blank = text => text.replace(/#.*|"""[^]*?(?:"""|$)|'''[^]*?(?:'''|$)|"(?:\\.|[^"\\\n])*"?|'(?:\\.|[^'\\\n])*'?/g,
    found => (found[0] === '#' ? ' ' : '"') + found.slice(1).replace(/[^\n]/g, ' '));

  /** Returns the offsets at which a character stands outside all brackets, up to a bracket that was not opened. */
  function* outsideBrackets(code, start, wanted) {
    for (let at = start, depth = 0; at < code.length && depth >= 0; at++) {
      if (depth === 0 && wanted.includes(code[at])) yield at;
      depth += '([{'.includes(code[at]) - ')]}'.includes(code[at]);
    }
  }

  /** Reads a def or class whose name ends at an offset. */
  function readDefinition(text, code, start, name, kind, isMethod) {
    const end = outsideBrackets(code, start, ':').next().value ?? start;
    const parameters = [];
    let from = start + 1;
    for (const at of kind === 'Class' || code[start] !== '(' ? [] : outsideBrackets(code, from, ',)')) {
      parameters.push(text.slice(from, at).trim().replace(/\s+/g, ' '));
      from = at + 1;
    }
    const shown = parameters.slice(isMethod ? 1 : 0).filter(Boolean);
    const signature = kind === 'Class' ? `class ${name}` : `${name}(${shown.join(', ')})${text.slice(from, end).replace(/\s+/g, ' ')}`;
    const [, , documentation = ''] = /^\s*("""|'''|"|')([^]*?)\1/.exec(text.slice(end + 1)) ?? [];
    return { name, kind, signature, parameters: shown, documentation: documentation.replace(/\n +/g, '\n').trim(), members: new Map() };
  }

  /** Returns the functions, classes and variables of a module by their names. */
  function definitionsOf(text) {
    const code = blank(text), found = new Map();
    let owner = null;
    for (const match of code.matchAll(/^( {4})?(?:(?:async +)?(def|class) +(\w+)|(\w+)(?= *(?::|=[^=])))/gm)) {
      const [whole, indent, keyword, defined, assigned] = match, name = defined ?? assigned;
      if ((indent && !owner) || python.keywords.includes(name)) continue;
      const kind = keyword === 'class' ? 'Class' : keyword ? 'Function' : 'Variable';
      const definition = keyword
        ? readDefinition(text, code, match.index + whole.length, name, kind, !!indent)
        : { name, kind, signature: text.slice(match.index, match.index + 100).split('\n')[0].trim(), members: new Map(),
          documentation: /^.*\n\s*"""([^]*?)"""/.exec(text.slice(match.index, match.index + 2000))?.[1].replace(/\n +/g, '\n').trim() };
      (indent ? owner.members : found).set(name, definition);
      if (!indent) owner = kind === 'Class' ? definition : null;
    }
    return found;
  }

  const moduleNameOf = path => path.replace(/(\/__init__)?\.pyi?$/, '').replaceAll('/', '.');

  /** Returns a module as a definition, with its submodules among its members. */
  function moduleOf(name, files) {
    const text = [...files].find(([path]) => moduleNameOf(path) === name)?.[1];
    const members = text === undefined ? new Map() : definitionsOf(text);
    for (const other of [...files.keys()].map(moduleNameOf).filter(one => one.startsWith(`${name}.`))) {
      const part = other.slice(name.length + 1).split('.')[0];
      members.set(part, { ...moduleOf(`${name}.${part}`, files), name: part });
    }
    return { name, kind: 'Module', signature: `module ${name}`, members };
  }

  /** Returns what a module defines and imports, by the names that it has there. */
  function scopeOf(text, files) {
    const scope = new Map();
    for (const [, source, list] of blank(text).matchAll(/^ *(?:from +([\w.]+) +)?import +(\([^)]*\)|.*)/gm)) {
      const members = source && moduleOf(source, files).members;
      for (const [, name, alias] of list.matchAll(/([\w.]+)(?: +as +(\w+))?/g)) {
        const bound = alias ?? name.split('.')[0];
        const definition = members ? members.get(name) : moduleOf(alias ? name : bound, files);
        scope.set(bound, { kind: 'Variable', signature: `${source}.${name}`, members: new Map(), ...definition, name: bound });
      }
    }
    return new Map([...scope, ...definitionsOf(text)]);
  }

  /** Returns a variable with the members of the class that a type hint names, such as `Ticket | None`. */
  const typed = (variable, hint, classes) => ({ ...variable, classes, members: classes.get(/^\w*/.exec(hint)[0])?.members ?? new Map() });

  /** Returns the parameter of the handler in which some code ends, as an event whose data has the host's declared type. */
  function eventOf(before, files) {
    const start = [...before.matchAll(/^(?:@.*\n)*(?:async +)?def +\w+\( *(\w*)/gm)].at(-1);
    const [, pattern] = /^@(?:iridium\.)?on\( *["']([^"']+)/m.exec(start?.[0] ?? '') ?? [];
    if (!pattern || !start[1]) return [];
    const declared = [...[...files.values()].join('\n').matchAll(/^# event (\S+) has the data (.*)/gm)];
    const hints = new Set(declared.filter(([, type]) => pattern.endsWith('*') ? type.startsWith(pattern.slice(0, -1)) : type === pattern).map(one => one[2]));
    const members = new Map(moduleOf('iridium', files).members.get('Event')?.members), hint = [...hints].join(' | ');
    const data = { name: 'data', kind: 'Variable', signature: `data: ${hint || 'Any'}` };
    members.set('data', typed(data, hints.size === 1 ? hint : '', moduleOf('host', files).members));
    return [[start[1], { name: start[1], kind: 'Variable', signature: `${start[1]}: Event`, members }]];
  }

  /** Returns the fields of a declared event's data. */
  function fieldsOf(type, stubs) {
    const [[, event]] = eventOf(`@on("${type}")\ndef handle(event`, stubs);
    return [...event.members.get('data').members.values()].filter(member => member.kind === 'Variable' && !member.name.startsWith('_'));
  }

  /** Returns the functions that the product offers, each with its module. */
  const functionsOf = files => [...files].filter(([path]) => path.endsWith('.pyi') && !path.startsWith('iridium')).flatMap(([path, text]) =>
    [...definitionsOf(text).values()].filter(one => one.kind === 'Function' && !one.name.startsWith('_')).map(one => ({ ...one, module: moduleNameOf(path) })));

  /** Returns the edits that import a name after the first imports of a file, or after its docstring; none if it has the name. */
  function importOf(monaco, model, module, name) {
    const text = model.getValue(), code = blank(text);
    if (scopeOf(text, new Map()).has(name)) return [];
    const edit = (offset, added) => [{ range: monaco.Range.fromPositions(model.getPositionAt(offset)), text: added }];
    const [head] = /^(?:[ \n]*"[ \n]*\n)?(?:[ \n]*^(?:from +[\w.]+ +)?import +(?:\([^)]*\)|.*).*\n)*/m.exec(code);
    const same = [...head.matchAll(/^from +([\w.]+) +import +\w[\w, ]*?(?= *$)/gm)].find(match => match[1] === module);
    if (same) return edit(same.index + same[0].length, `, ${name}`);
    return edit(head.trimEnd() === '"' || !head ? /^(?:\s*("""|''')[^]*?\1.*\n)?/.exec(text)[0].length : head.length, `from ${module} import ${name}\n`);
  }

  /** The fields of the host's classes lead on to the classes that their hints name. */
  const memberOf = (outer, name) => {
    const member = outer?.members.get(name);
    return member?.kind === 'Variable' && outer.classes ? typed(member, member.signature.split(/: */)[1] ?? '', outer.classes) : member;
  };

  const resolve = (dotted, scope) => dotted.split('.').reduce(memberOf, { members: scope });

  /** Returns the definitions that can continue a text at an offset. */
  function candidatesFor(text, offset, files) {
    const before = text.slice(0, offset), line = before.slice(before.lastIndexOf('\n') + 1);
    const exported = owner => [...owner?.members.values() ?? []].filter(member => !member.name.startsWith('_'));
    const [, source] = /^\s*from\s+([\w.]+)\s+import\s/.exec(line) ?? [];
    if (source) return exported(moduleOf(source, files));
    const [isImport, parent] = /^\s*(?:from|import)\s+(?:([\w.]+)\.)?\w*$/.exec(line) ?? [];
    if (parent) return exported(moduleOf(parent, files)).filter(member => member.kind === 'Module');
    if (isImport) return [...new Set([...files.keys()].map(path => moduleNameOf(path).split('.')[0]))].map(name => ({ name, kind: 'Module' }));
    const scope = new Map([...scopeOf(text, files), ...eventOf(before, files)]);
    const [isAttribute, owner] = /([\w.]*)\.\w*$/.exec(line) ?? [];
    if (isAttribute) return exported(resolve(owner, scope));
    const begun = /\w*$/.exec(line)[0], words = (blank(text).match(/\b[A-Za-z_]\w*/g) ?? []).filter(word => word !== begun);
    const plain = (names, kind) => names.map(name => [name, { name, kind }]);
    // A function that is offered with its module is imported when it is chosen.
    const common = exported(moduleOf('iridium', files)).filter(one => ['on', 'setting'].includes(one.name)).map(one => ({ ...one, module: 'iridium' }));
    const offered = [...functionsOf(files), ...common].filter(one => !scope.has(one.name));
    return [...offered, ...new Map([...plain(words.filter(word => !offered.some(one => one.name === word)), 'Text'), ...plain(builtIns, 'Function'), ...plain(python.keywords, 'Keyword'), ...scope]).values()];
  }

  /** Returns the name of the innermost call that is open at the end of some code, and its arguments so far. */
  function openCallOf(code) {
    for (let at = code.length - 1, depth = 0; at >= 0; at--) {
      depth += ')]}'.includes(code[at]) - '([{'.includes(code[at]);
      if (depth >= 0) continue;
      depth = 0;
      const [name] = code[at] === '(' && /[\w.]+$/.exec(code.slice(Math.max(0, at - 200), at)) || [];
      if (!name) continue;
      const commas = [...outsideBrackets(code, at + 1, ',')];
      return { name, position: commas.length, keyword: /^\s*(\w+)\s*=(?!=)/.exec(code.slice((commas.at(-1) ?? at) + 1))?.[1] };
    }
  }

  function activeParameterOf(parameters, { position, keyword }) {
    if (keyword) return parameters.findIndex(parameter => parameter.match(/\w*/)[0] === keyword);
    const rest = parameters.findIndex(parameter => /^\*\w/.test(parameter));
    return rest >= 0 ? Math.min(rest, position) : position;
  }

  /** @param filesOf Returns the text of each stub and open file by its path. */
  function register(monaco, filesOf) {
    const { languages } = monaco;
    languages.registerCompletionItemProvider('python', {
      triggerCharacters: ['.'],
      provideCompletionItems(model, { lineNumber, column }) {
        const word = model.getWordUntilPosition({ lineNumber, column });
        const range = new monaco.Range(lineNumber, word.startColumn, lineNumber, word.endColumn);
        const candidates = candidatesFor(model.getValue(), model.getOffsetAt({ lineNumber, column }), filesOf());
        return {
          suggestions: candidates.map(({ name, kind, signature, documentation, module }) => ({
            label: name, insertText: name, kind: languages.CompletionItemKind[kind], detail: signature, documentation, range,
            additionalTextEdits: module && importOf(monaco, model, module, name),
          })),
        };
      },
    });
    languages.registerSignatureHelpProvider('python', {
      signatureHelpTriggerCharacters: ['(', ','],
      provideSignatureHelp(model, position) {
        const text = model.getValue(), call = openCallOf(blank(text.slice(0, model.getOffsetAt(position))));
        const callee = call && resolve(call.name, scopeOf(text, filesOf()));
        const definition = callee?.members.get('__init__') ?? callee;
        if (definition?.kind !== 'Function') return null;
        const parameters = definition.parameters.filter(parameter => !['/', '*'].includes(parameter));
        const signature = { label: definition.signature, documentation: definition.documentation, parameters: parameters.map(label => ({ label })) };
        return { value: { signatures: [signature], activeSignature: 0, activeParameter: activeParameterOf(parameters, call) }, dispose() {} };
      },
    });
    languages.registerHoverProvider('python', {
      provideHover(model, position) {
        const word = model.getWordAtPosition(position);
        const dotted = word && /[\w.]*$/.exec(model.getLineContent(position.lineNumber).slice(0, word.endColumn - 1))[0];
        const definition = dotted && resolve(dotted, scopeOf(model.getValue(), filesOf()));
        if (!definition) return null;
        // The text is untrusted, so none of it may be read as Markdown.
        const documentation = (definition.documentation ?? '').replace(/[!-/:-@[-`{-~]/g, '\\$&');
        return { contents: [{ value: `    ${definition.signature}` }, { value: documentation }] };
      },
    });
  }

  return { register, fieldsOf, functionsOf, importOf };
})();
