// The server renders every page. This script loads them again without losing the user's place, and submits forms.

/** Translates a text, and fills in its placeholders. The server finds each text here, so it must be one literal. */
const t = (text, ...values) => (JSON.parse(document.documentElement.dataset.texts)[text] ?? text).replace(/\{(\d+)\}/g, (_, index) => values[index]);

(() => {
  const root = document.documentElement;
  // The invariant culture has no name, and a clock of 24 hours. A browser knows no sort order, as in de-DE_phoneb.
  const locale = root.dataset.culture.split('_')[0] || 'en-u-hc-h23';
  const main = () => document.querySelector('main');
  // A browser can deny its storage to a frame in another site.
  const storage = (() => { try { return localStorage; } catch { return null; } })();
  root.dataset.theme = storage?.getItem('iridium-theme') ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');

  function parse(html) {
    const page = new DOMParser().parseFromString(html, 'text/html');
    decorate(page);
    return page;
  }

  function decorate(page) {
    python.highlight(page);
    const words = new Intl.RelativeTimeFormat(locale, { style: locale.startsWith('en') ? 'narrow' : 'short' });
    for (const log of page.querySelectorAll('.log')) {
      const date = new Date(log.dataset.at);
      log.dataset.time = date.toLocaleTimeString('en-GB');
      log.title = date.toLocaleString();
    }
    for (const time of page.querySelectorAll('time[data-clock]')) {
      const date = new Date(time.dateTime), day = date.toDateString() === new Date().toDateString() ? {} : { month: 'short', day: 'numeric' };
      time.textContent = date.toLocaleString(locale, { ...day, hour: '2-digit', minute: '2-digit' });
    }
    for (const time of page.querySelectorAll('time:not([data-clock])')) {
      const date = new Date(time.dateTime), seconds = (date - Date.now()) / 1000;
      const [unit, size] = [['day', 86400], ['hour', 3600], ['minute', 60], ['second', 1]].find(([, size]) => Math.abs(seconds) >= size) ?? [];
      time.textContent = unit ? words.format((seconds > 0 ? Math.round : Math.trunc)(seconds / size), unit) : t('now');
      time.title = date.toLocaleString(locale);
    }
  }

  /** Makes the children of one element like those of another. What the user has typed, opened or focused stays. */
  function morph(from, to) {
    const wanted = [...to.childNodes];
    wanted.forEach((next, index) => {
      const node = from.childNodes[index];
      if (!node) from.append(next);
      else if (node.nodeName !== next.nodeName || node.dataset?.path !== next.dataset?.path) node.replaceWith(next);
      else if (node.nodeType !== Node.ELEMENT_NODE) { if (node.nodeValue !== next.nodeValue) node.nodeValue = next.nodeValue; }
      else if (!(node.hasAttribute('data-keep') && next.hasAttribute('data-keep'))) morphElement(node, next);
    });
    while (from.childNodes.length > wanted.length) from.lastChild.remove();
  }

  function morphElement(node, next) {
    for (const { name } of [...node.attributes]) if (name !== 'open' && !next.hasAttribute(name)) node.removeAttribute(name);
    for (const { name, value } of next.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
    if (node.type === 'range') node.value = next.getAttribute('value');
    // Options can come and go, and the user's choice must not shift with them.
    const chosen = node.tagName === 'SELECT' ? node.value : null;
    morph(node, next);
    if (chosen !== null && [...node.options].some(option => option.value === chosen)) node.value = chosen;
  }

  async function request(url, options, read = response => response.text()) {
    try {
      const response = await fetch(url, options);
      const html = await read(response);
      document.getElementById('offline').hidden = true;
      return { response, page: parse(html) };
    } catch {
      document.getElementById('offline').hidden = !!options?.signal?.aborted;
      return {};
    }
  }

  let latest = 0, isLoading = false;

  /** Shows a page in place of this one. */
  async function show(url, { remember = false, reveal = false } = {}) {
    const ticket = ++latest;
    isLoading = true;
    const { response, page } = await request(url);
    if (ticket !== latest) return;
    isLoading = false;
    if (!page) return;
    // The host has sent the user to its login page.
    if (response.redirected) return location.reload();
    document.getElementById('offline').hidden = !!page.querySelector('main');
    if (!page.querySelector('main')) return;
    const address = new URL(response.headers.get('Content-Location') ?? url, location.href).href;
    if (address !== location.href) history[remember ? 'pushState' : 'replaceState'](null, '', address);
    morphElement(main(), page.querySelector('main'));
    showChosenFields();
    if (reveal) revealLine();
    // A list that the user has paged through stays as it is.
    await Promise.all([...document.querySelectorAll('details[open][data-source]')].filter(node => reveal || !(node.paged || 'once' in node.dataset)).map(loadChildren));
    await loadParts();
  }

  /** Loads the parts of a page that can take long, one after another. One that takes a replay is loaded only once. */
  async function loadParts() {
    for (const part of document.querySelectorAll('[data-part]')) {
      if (part.isTaken || !part.isConnected) continue;
      part.isTaken = true;
      const { response, page } = await request(part.dataset.part);
      if (response?.ok) morph(part, page.body);
      part.isTaken = !!response?.ok && 'once' in part.dataset;
    }
  }

  /** Shows the period since the latest moment that had a time of day, in the browser's time zone. */
  function showSince(form) {
    const date = new Date(), url = new URL(form.dataset.since, location.href);
    date.setHours(...form.querySelector('input').value.split(':').map(Number), 0, 0);
    if (date > Date.now()) date.setDate(date.getDate() - 1);
    url.searchParams.set('since', date.toISOString());
    location.assign(url);
  }

  function revealLine() {
    const line = document.querySelector('.debugger .current, .line.removed, .line.added') ?? document.querySelector('.line:has(.marks a)'), box = line?.parentElement;
    if (line && (line.offsetTop < box.scrollTop + 40 || line.offsetTop > box.scrollTop + box.clientHeight - 60)) {
      // Scroll by whole lines, so that the first one is not cut in half.
      box.scrollTop = line.offsetTop - line.offsetHeight * Math.floor(box.clientHeight / 2 / line.offsetHeight);
    }
  }

  async function loadChildren(details) {
    const source = details.dataset.source, { page } = await request(source);
    if (page && source === details.dataset.source) morph(details.querySelector('ul'), page.body);
  }

  // Steps run one after another, each from the place that the one before reached.
  let steps = Promise.resolve(), pendingSteps = 0;
  function step(link) {
    if (pendingSteps > 3) return;
    root.dataset.busy = ++pendingSteps;
    steps = steps.then(() => show(link.href, { remember: true, reveal: true })).finally(() => { root.dataset.busy = --pendingSteps; });
  }

  const post = (url, form) => request(url, { method: 'POST', headers: { 'Iridium-Dashboard': '1' }, body: new URLSearchParams(new FormData(form)) });

  /** Posts a form whose reply begins with comments about its progress. The panel shows that, and can cancel the request. */
  async function postWithProgress(url, form, panel) {
    const stop = new AbortController(), bar = panel.querySelector('progress');
    panel.querySelector('button').onclick = () => stop.abort();
    bar.removeAttribute('value');
    panel.hidden = false;
    const headers = { 'Iridium-Dashboard': '1', 'Iridium-Progress': '1' };
    const reply = await request(url, { method: 'POST', headers, body: new URLSearchParams(new FormData(form)), signal: stop.signal }, async response => {
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let html = '';
      for (let part; !(part = await reader.read()).done;) {
        html += part.value;
        const [, done, total] = html.match(/^(?:<!--(\d+)\/(\d+)-->)+/) ?? [];
        if (total > 0) bar.value = done / total;
      }
      return html;
    });
    panel.hidden = true;
    return reply;
  }

  function confirmed(question) {
    const dialog = document.getElementById('confirm');
    document.getElementById('question').textContent = question;
    dialog.returnValue = '';
    dialog.showModal();
    return new Promise(resolve => dialog.addEventListener('close', () => resolve(dialog.returnValue === 'yes'), { once: true }));
  }

  async function submit(form, button) {
    // The page can refresh while the dialog is open, so the request is fixed first.
    const url = button?.getAttribute('formaction') ?? form.getAttribute('action');
    if (form.dataset.confirm && !await confirmed(form.dataset.confirm)) return;
    if (form.isBusy) return;
    form.isBusy = true;
    button?.setAttribute('aria-busy', 'true');
    const panel = document.getElementById(button?.dataset.progress);
    const { response, page } = await (panel ? postWithProgress(url, form, panel) : post(url, form));
    form.isBusy = false;
    button?.removeAttribute('aria-busy');
    if (!page) return;
    if ('reload' in form.dataset) return location.reload();
    if (response.headers.has('Content-Location')) {
      form.dispatchEvent(new Event('leave'));
      return location.assign(response.headers.get('Content-Location'));
    }
    const name = button?.dataset.target ?? form.dataset.target;
    const target = name ? document.getElementById(name) : form.querySelector('.reply'), sheet = target.closest('dialog');
    if (!sheet) document.querySelector('.sheet').close();
    target.replaceChildren(...page.body.childNodes);
    if (sheet && !sheet.open) return sheet.showModal();
    if (response.ok && 'reset' in form.dataset) form.reset();
    // Good news goes by itself. A problem stays until it is clicked.
    const done = target.querySelector('.toast > .good');
    if (done) setTimeout(() => done.remove(), 8000);
    if (main().dataset.live === 'true') await show(location.href);
  }

  /** Shows the fields of a form that belong to what is chosen in it. */
  function showChosenFields() {
    for (const field of document.querySelectorAll('[data-for]')) {
      field.hidden = !field.dataset.for.split(' ').includes(field.closest('form').querySelector('[data-choice]').value);
    }
  }

  async function copy(button) {
    // A browser denies the clipboard to a page without HTTPS, and to a frame that has no permission.
    try {
      await navigator.clipboard.writeText(button.dataset.copy);
      button.classList.add('copied');
    } catch {
      prompt(t('Copy this text:'), button.dataset.copy);
    }
  }

  const addressOf = form => `${form.getAttribute('action')}?${new URLSearchParams([...new FormData(form)].filter(([, value]) => value))}`;

  function filter(form) {
    if (form.checkValidity()) show(addressOf(form));
  }

  function debounce(action, delay) {
    let timer;
    return (...values) => { clearTimeout(timer); timer = setTimeout(action, delay, ...values); };
  }

  /** A slow page is refreshed less often, so that an open tab never keeps a node busy. */
  async function refresh() {
    const began = performance.now();
    const isSelecting = !getSelection().isCollapsed || document.activeElement?.tagName === 'SELECT' || document.querySelector('.select :checked');
    // A refresh of the old address would overtake the page that the user has asked for.
    if (main().dataset.live === 'true' && !document.hidden && !isSelecting && !pendingSteps && !isLoading && !document.querySelector('dialog[open]'))
      await show(location.href);
    refreshAfter(Math.min(15000, Math.max(2000, 5 * (performance.now() - began))));
  }

  function refreshAfter(delay) {
    setTimeout(refresh, document.querySelector('[data-loading]') ? Math.min(500, delay) : delay);
  }

  const filterSoon = debounce(filter, 150);
  document.addEventListener('input', ({ target }) => {
    if ('choice' in target.dataset) showChosenFields();
    else if (target.form?.hasAttribute('data-filter') && !('manual' in target.dataset)) filterSoon(target.form);
    // A preview is only valid for the call that it was made for.
    else if (target.form?.hasAttribute('data-batch-call')) document.getElementById('preview')?.remove();
    else if ('selectAll' in target.dataset) for (const box of document.querySelectorAll('.select [name]')) box.checked = target.checked;
  });
  document.addEventListener('change', ({ target }) => { if (target.dataset.seek) step({ href: `${target.dataset.seek}&at=${target.value}` }); });
  document.addEventListener('toggle', ({ target }) => { if (target.open && target.dataset.source) loadChildren(target); }, true);
  window.addEventListener('popstate', () => show(location.href, { reveal: true }));

  document.addEventListener('submit', event => {
    const form = event.target;
    if (form.dataset.since) showSince(form);
    else if ('filter' in form.dataset) location.assign(addressOf(form));
    else if (form.method === 'post') submit(form, event.submitter);
    else return;
    event.preventDefault();
  });

  document.addEventListener('click', async event => {
    const link = event.target.closest('a[data-soft], .debugger a.rewind'), more = event.target.closest('[data-more]');
    if (link && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
      event.preventDefault();
      step(link);
    } else if (more) {
      const { page } = await request(more.dataset.more), details = more.closest('details');
      if (details) details.paged = true;
      else main().dataset.live = false;
      if (page) more.parentElement.replaceWith(...page.body.childNodes);
    } else if (event.target.closest('[data-copy]')) {
      await copy(event.target.closest('[data-copy]'));
    } else if (event.target.closest('.toast') && getSelection().isCollapsed) {
      event.target.closest('.toast').replaceChildren();
    } else if (event.target.closest('[data-theme-toggle]')) {
      root.dataset.theme = root.dataset.theme === 'dark' ? 'light' : 'dark';
      storage?.setItem('iridium-theme', root.dataset.theme);
    }
  });

  document.addEventListener('keydown', event => {
    if (event.target.closest('input, textarea, select') || event.ctrlKey || event.metaKey || event.altKey) return;
    const link = [...document.querySelectorAll('[data-key]')].find(one => one.dataset.key.toLowerCase() === event.key.toLowerCase());
    if (!link) return;
    event.preventDefault();
    step(link);
  });

  document.addEventListener('DOMContentLoaded', () => {
    decorate(document);
    showChosenFields();
    revealLine();
    // The address of a command, such as "the latest failure", becomes that of the place that it led to.
    const place = document.querySelector('[data-place]');
    if (place) history.replaceState(null, '', place.dataset.place);
    loadParts();
    refreshAfter(2000);
  });
})();
