// The editor page. It has the draft in Monaco's models, saves it in the store, and adds it to each form that is marked data-draft.
(async () => {
  const element = id => document.getElementById(id);
  const settings = element('workspace').dataset, isEditable = settings.editable === 'true';
  const nameField = document.querySelector('[name=deployment]'), mainText = document.querySelector('[data-main]');
  const version = new URL(settings.page, location).searchParams.get('version');

  // Monaco's own entry point would load all its languages, so its parts are put together here.
  self.MonacoEnvironment = { getWorker: () => new Worker(`${settings.monaco}/${settings.worker}.js`) };
  require.config({ paths: { vs: settings.monaco } });
  const [monaco, grammar] = await new Promise((resolve, reject) =>
    require([`vs/${settings.api}`, `vs/${settings.grammar}`], (...parts) => resolve(parts), reject));
  self.monaco = monaco;
  monaco.languages.register({ id: 'python' });
  monaco.languages.setLanguageConfiguration('python', grammar.conf);
  monaco.languages.setMonarchTokensProvider('python', grammar.language);

  /** The open files by their paths. That of the main module is empty. A new file has no original. */
  const files = new Map(), removed = new Set();
  let current, changesView, hasDeployed = false;

  const options = {
    automaticLayout: true, readOnly: !isEditable, minimap: { enabled: false }, scrollBeyondLastLine: false, fixedOverflowWidgets: true,
    fontFamily: getComputedStyle(document.documentElement).getPropertyValue('--mono'), fontSize: 13, lineHeight: 22, padding: { top: 8 },
    lineNumbersMinChars: 4, stickyScroll: { enabled: false }, scrollbar: { alwaysConsumeMouseWheel: false }, overviewRulerBorder: false,
    hideCursorInOverviewRuler: true, acceptSuggestionOnEnter: 'smart', editContext: false, ariaLabel: t('Source code'),
  };

  /** Monaco takes only hexadecimal colors, so the page's are painted and read back. */
  function colorOf(variable) {
    const probe = document.body.appendChild(document.createElement('canvas')), canvas = probe.getContext('2d');
    probe.style.color = `var(--${variable})`;
    canvas.fillStyle = getComputedStyle(probe).color;
    canvas.fillRect(0, 0, 1, 1);
    probe.remove();
    return `#${[...canvas.getImageData(0, 0, 1, 1).data.slice(0, 3)].map(part => part.toString(16).padStart(2, '0')).join('')}`;
  }

  function applyTheme() {
    const tokens = { '': 'text', delimiter: 'text', keyword: 'accent', string: 'good', number: 'warn', comment: 'muted', tag: 'blue' };
    const colors = {
      'editor.background': 'card', 'editor.foreground': 'text', 'editor.lineHighlightBackground': 'soft', 'editor.lineHighlightBorder': 'soft',
      'editorLineNumber.foreground': 'muted', 'editorLineNumber.activeForeground': 'text', 'editorLineNumber.dimmedForeground': 'muted',
      'editorWidget.background': 'card', 'editorWidget.border': 'border', 'focusBorder': 'accent', 'list.highlightForeground': 'accent',
      'list.activeSelectionBackground': 'accent-soft', 'list.activeSelectionForeground': 'text', 'list.focusHighlightForeground': 'accent',
      'list.activeSelectionIconForeground': 'text', 'editorError.foreground': 'bad', 'editorWarning.foreground': 'warn',
      'editorBracketHighlight.foreground1': 'text', 'editorBracketHighlight.foreground2': 'text', 'editorBracketHighlight.foreground3': 'text',
      'diffEditor.insertedLineBackground': 'good-soft', 'diffEditor.removedLineBackground': 'bad-soft',
    };
    monaco.editor.defineTheme('dashboard', {
      base: document.documentElement.dataset.theme === 'dark' ? 'vs-dark' : 'vs',
      inherit: false,
      rules: Object.entries(tokens).map(([token, variable]) => ({ token, foreground: colorOf(variable) })),
      colors: Object.fromEntries(Object.entries(colors).map(([name, variable]) => [name, colorOf(variable)])),
    });
    monaco.editor.setTheme('dashboard');
  }

  const labelOf = path => path || (nameField?.value ? `${nameField.value}.py` : mainText.dataset.main);
  const isChanged = file => file.model.getValue() !== file.original;

  function add(path, original) {
    const model = monaco.editor.createModel(original ?? '', 'python');
    model.updateOptions({ insertSpaces: true, tabSize: 4 });
    model.onDidChangeContent(onChange);
    files.set(path, { path, model, original });
    return files.get(path);
  }

  /** Returns a file, which is loaded if the version has it, and created otherwise. */
  async function load(path) {
    if (files.has(path)) return files.get(path);
    const response = await fetch(`${settings.page}&file=${encodeURIComponent(path)}`);
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    if (!page.querySelector('[data-main]')) throw new Error(`${path} could not be loaded.`);
    return files.get(path) ?? add(path, [...page.querySelectorAll('[data-file]')].find(text => text.dataset.file === path)?.value ?? null);
  }

  function show(file, lineNumber, column) {
    if (current) current.view = editor.saveViewState();
    current = file;
    editor.setModel(file.model);
    editor.restoreViewState(file.view);
    if (changesView) showChanges();
    drawTabs();
    if (!lineNumber) return;
    const view = element('changes').hidden ? editor : changesView.getModifiedEditor();
    view.setPosition({ lineNumber, column });
    view.revealLineInCenter(lineNumber);
    view.focus();
  }

  function showChanges() {
    current.originalModel ??= monaco.editor.createModel(current.original ?? '', 'python');
    changesView.setModel({ original: current.originalModel, modified: current.model });
    // Monaco clears the labels of a diff's two sides whenever its layout changes.
    for (const side of element('changes').querySelectorAll('textarea')) side.setAttribute('aria-labelledby', 'show-changes');
  }

  function drawTabs() {
    const hadFocus = element('tabs').contains(document.activeElement);
    element('tabs').replaceChildren(...[...files.values()].map(file => {
      const tab = Object.assign(document.createElement('button'), { textContent: labelOf(file.path), ariaCurrent: `${file === current}` });
      if (isChanged(file)) Object.assign(tab, { className: 'changed', title: t('Changed') });
      tab.addEventListener('click', () => show(file));
      return tab;
    }));
    if (hadFocus) element('tabs').querySelector('[aria-current=true]').focus();
    if (isEditable) element('remove-file').hidden = current.path === '';
  }

  const changedFiles = () => [...files.values()].filter(isChanged);
  const hasDraft = () => !hasDeployed && (removed.size > 0 || changedFiles().length > 0);

  function addDraft(form) {
    for (const { path, model } of changedFiles().filter(file => file.path)) form.set(`file:${path}`, model.getValue());
    for (const path of removed) form.append('removed', path);
    if (version === '0' || isChanged(files.get(''))) form.set('source', files.get('').model.getValue());
    if (nameField) form.set('deployment', nameField.value);
    return form;
  }

  const noteField = document.querySelector('[name=note]');
  const bodyOfDraft = () => { const body = addDraft(new URLSearchParams()); body.set('note', noteField.value); return body; };
  let saveTimer, savedBody, saves = Promise.resolve(), canSave = true;

  /** Saves take turns, because each needs the revision of the one before. */
  function saveSoon() {
    element('saved').dataset.pending = '';
    clearTimeout(saveTimer);
    saveTimer = setTimeout(() => { saves = saves.then(() => save()); }, 500);
  }

  async function save(keepalive = false) {
    const body = bodyOfDraft(), { name = '', revision = '' } = element('saved').dataset;
    if (hasDeployed || `${body}` === savedBody || (!hasDraft() && !name)) return delete element('saved').dataset.pending;
    if (nameField?.value === '') return showUnsaved(create('p', { className: 'muted' }, t('Give it a name, so that your draft can be saved.')));
    const address = `${settings.save}&${new URLSearchParams({ saved: name, revision, unchanged: hasDraft() ? '' : 'true' })}`;
    const response = await fetch(address, { method: 'POST', headers: { 'Iridium-Dashboard': '1' }, body, keepalive }).catch(() => null);
    const reply = new DOMParser().parseFromString(await response?.text().catch(() => '') ?? '', 'text/html'), saved = reply.getElementById('saved');
    if (!saved) return showUnsaved(create('p', { className: 'error' }, t('Your latest changes are not saved.')), ...reply.querySelectorAll('.notice'));
    element('saved').replaceWith(saved);
    savedBody = `${body}`;
    showUnsaved();
    if (`${bodyOfDraft()}` !== savedBody) saveSoon();
    // A reload must find the draft of a deployment that has only now got its name.
    if (nameField && saved.dataset.editor) history.replaceState(null, '', saved.dataset.editor);
  }

  function showUnsaved(...reasons) {
    canSave = reasons.length === 0;
    element('unsaved').replaceChildren(...reasons);
    element('saved').hidden = !canSave;
  }

  async function restore(draft) {
    noteField.value = draft.note ?? '';
    for (const [path, text] of draft.texts) (await load(path)).model.setValue(text);
    draft.removed.forEach(remove);
  }

  function remove(path) {
    const file = files.get(path);
    if (file?.original !== null) removed.add(path);
    files.delete(path);
    if (file === current) show(files.get(''));
    onChange();
  }

  let checkTimer, latestCheck = 0;

  function onChange() {
    // A plan, a trial and the tests say nothing about another source.
    element('planning')?.querySelector('button').click();
    for (const id of ['plan', 'trial', 'tests']) element(id)?.replaceChildren();
    drawTabs();
    if (savedBody !== undefined) saveSoon();
    latestCheck++;
    clearTimeout(checkTimer);
    checkTimer = setTimeout(check, 300);
  }

  async function check() {
    const ticket = latestCheck;
    const request = { method: 'POST', headers: { 'Iridium-Dashboard': '1' }, body: addDraft(new URLSearchParams()) };
    const html = await fetch(settings.check, request).then(response => response.text(), () => null);
    element('offline').hidden = html !== null;
    if (html === null || ticket !== latestCheck) return;
    element('problems').replaceChildren(...new DOMParser().parseFromString(html, 'text/html').body.childNodes);
    const problems = [...document.querySelectorAll('[data-problem]')];
    for (const { path, model } of files.values()) {
      monaco.editor.setModelMarkers(model, 'compiler', problems.filter(problem => problem.dataset.problem === path).map(markerOf));
    }
  }

  const markerOf = ({ dataset: { line, column, length }, classList, lastElementChild }) => ({
    startLineNumber: +line, endLineNumber: +line, startColumn: +column, endColumn: +column + +length,
    message: lastElementChild.textContent, severity: monaco.MarkerSeverity[classList.contains('bad') ? 'Error' : 'Warning'],
  });

  /** Applies edits as one step that can be undone, and leaves the cursor where the last one ends. */
  function insert(edits, stepsBack = 0) {
    editor.pushUndoStop();
    editor.executeEdits('reference', edits, undo => {
      const end = undo.map(({ range }) => range.getEndPosition()).sort(monaco.Position.compare).at(-1).delta(0, -stepsBack);
      return [monaco.Selection.fromPositions(end)];
    });
    editor.pushUndoStop();
    editor.revealPosition(editor.getPosition());
    editor.focus();
  }

  const create = (tag, properties, ...children) => {
    const node = Object.assign(document.createElement(tag), properties);
    node.append(...children);
    return node;
  };

  /** Fills the list of events with their fields, and adds the product's functions. Both come from the stubs. */
  function drawReference(stubs) {
    for (const item of document.querySelectorAll('[data-event]')) {
      const type = item.dataset.event;
      item.querySelector('dl').append(...completion.fieldsOf(type, stubs).flatMap(({ signature, documentation }) =>
        [create('dt', {}, create('code', {}, `event.data.${signature}`)), create('dd', {}, documentation ?? '')]));
      item.querySelector('button')?.addEventListener('click', () => {
        const model = current.model, end = model.getFullModelRange().collapseToEnd();
        const text = `${end.startColumn > 1 ? '\n' : ''}\n\n@on(${JSON.stringify(type)})\ndef on_${type.replace(/\W/g, '_')}(event):\n    print(event.data)`;
        insert([...completion.importOf(monaco, model, 'iridium', 'on'), { range: end, text }]);
      });
    }
    for (const { module, name, signature, documentation } of completion.functionsOf(stubs)) {
      const call = () => insert([...completion.importOf(monaco, current.model, module, name), { range: editor.getSelection(), text: `${name}()` }], 1);
      const about = create('div', { className: 'about' }, create('p', {}, documentation), create('pre', {}, `from ${module} import ${name}\n${signature}`));
      if (isEditable) about.append(create('button', { className: 'small', type: 'button', onclick: call }, t('Insert at the cursor')));
      const summary = create('summary', { className: 'clip' }, create('code', {}, name), ' ', create('span', { className: 'muted' }, documentation.split('\n')[0]));
      element('functions').append(create('details', { className: 'function' }, summary, about));
      element('functions').hidden = false;
    }
  }

  function startEditing() {
    for (const form of document.querySelectorAll('form[data-draft]')) {
      form.addEventListener('formdata', ({ formData }) => addDraft(formData));
      form.addEventListener('leave', () => { hasDeployed = true; });
    }
    // Only a change saves, or opening a draft would base it on a version that its author has not seen.
    savedBody = `${bodyOfDraft()}`;
    noteField.addEventListener('input', saveSoon);
    addEventListener('pagehide', () => save(true));
    addEventListener('beforeunload', event => { if (hasDraft() && !canSave) event.preventDefault(); });
    nameField?.addEventListener('input', onChange);
    element('remove-file').onclick = () => remove(current.path);
    element('new-file').onclick = () => { element('naming').firstElementChild.reset(); element('naming').showModal(); };
    element('cancel-naming').onclick = () => element('naming').close();
    element('naming').onsubmit = async ({ target }) => {
      const path = target.elements.path.value, file = await load(path === labelOf('') ? '' : path);
      removed.delete(path);
      show(file, 1, 1);
      onChange();
    };
    element('show-changes').onclick = ({ target }) => {
      const isShown = element('changes').hidden;
      element('changes').hidden = !isShown;
      element('code').hidden = isShown;
      target.ariaPressed = `${isShown}`;
      changesView ??= monaco.editor.createDiffEditor(element('changes'), { ...options, renderOverviewRuler: false, lineDecorationsWidth: 20 });
      showChanges();
    };
    element('problems').onclick = async ({ target }) => {
      const { problem, line, column } = target.closest('button')?.parentElement.dataset ?? {};
      if (line) show(await load(problem), +line, +column);
    };
    check();
  }

  applyTheme();
  new MutationObserver(applyTheme).observe(document.documentElement, { attributeFilter: ['data-theme'] });
  // Monaco closes a bracket only if the lines above it are tokenized, and leaves that work until the browser is idle.
  monaco.editor.onDidCreateEditor(view => view.onKeyDown(() => view.getModel().tokenization.forceTokenization(view.getPosition().lineNumber)));
  const editor = monaco.editor.create(element('code'), { ...options, model: null });
  const stubs = [...document.querySelectorAll('[data-stub]')].map(text => [text.dataset.stub, text.value]);
  completion.register(monaco, () => new Map([...stubs, ...[...files.values()].map(file => [labelOf(file.path), file.model.getValue()])]));
  drawReference(new Map(stubs));
  add('', mainText.value);
  for (const text of document.querySelectorAll('[data-file]')) add(text.dataset.file, text.value);
  show(files.get(settings.opened), +settings.line, Number.MAX_SAFE_INTEGER);
  element('other-files')?.addEventListener('change', async ({ target }) => {
    const path = target.value;
    target.value = '';
    show(await load(path));
    if (removed.delete(path)) onChange();
  });
  if (element('restored')) await restore(JSON.parse(element('restored').dataset.stored));
  if (isEditable) startEditing();
})();
