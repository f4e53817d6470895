// Starts the page, and then updates it regularly. This is the last of the files that form the script.

async function findMachines() {
  const { machines: list } = await callGateway('/machines');
  const names = list.map(({ machine }) => machine).filter(covers);
  for (const name of names) if (!machines.has(name)) machines.set(name, {});
  await Promise.all(names.map(countOrders));
  drawCounts();
}

const lastSeq = () => Math.max(0, ...[...machines.values()].map(({ counts }) => counts.applied_seq));

/* Draws the whole page, and opens the stream that delivers the latest events of the feed. */
async function start() {
  try {
    await readLogin();
    await readRights();
    document.body.classList.toggle('operator', can('operate'));
    if (can('read')) await findMachines();
    // During a rolling update, the cluster may not support the search for the newest order yet.
    if (!chosen.machine && !location.hash) newest = await findNewest().catch(() => null);
    addEventListener('hashchange', readAddress);
    if (shown) await Promise.all([refreshList(), drawOrder(), countFiltered()]);
    readAddress();
  } catch (error) {
    Object.assign($('#starting'), { className: 'note', textContent: error.status === 401 ? 'Log in to see orders.' : 'This page could not be loaded. It retries automatically.' });
    showError(error);
    setTimeout(start, 2000);
    return;
  }
  if (document.hidden || !can('read')) return;
  if (machines.size === 0) setTimeout(start, 3000);
  $('#feed tbody').replaceChildren();
  arrived = [];
  closeFeed();
  openFeed(Math.max(1, lastSeq() - FEED_ROWS / 3));
}

// -- Controls -----------------------------------------------------------------------------------

/* A hidden page needs no events, and server-sent ones would occupy one of the six connections of a browser. */
addEventListener('visibilitychange', () => {
  if (document.hidden) closeFeed();
  else start();
});

window.history.scrollRestoration = 'manual'; // The browser would scroll before the list is visible again.
matchMedia('(max-width: 680px)').addEventListener('change', redrawMachine);
$('#enter').onclick = goToProvider;
$('#leave').onclick = () => logOut().catch(showError);
$('#skip').onclick = (event) => {
  event.preventDefault(); // The link must not change the fragment of the URL, which stores the selection.
  pageTitle()?.focus();
};
// A redraw may have replaced the button that opened the dialog.
$('#ask').addEventListener('close', () => document.activeElement.closest('header, main') || pageTitle()?.focus({ preventScroll: true }));
$('#new').onclick = () => confirmNewOrder().catch(showError);
$('#definition').onclick = () => showDefinition(chosen.machine).catch(showError);
$('#more').onclick = () => {
  $('#rows tr:last-child a')?.focus({ preventScroll: true });
  loadMore(ROWS).catch(showError);
};
$('#load-all').onclick = () => {
  focusList();
  loadMore(SELECTION_MAX - loaded.length).catch(showError);
};
$('#reload').onclick = () => {
  focusList();
  listOrders().catch(showError);
};
$('#selection .quiet').onclick = clearSelection;
$('#export').onclick = () => exportOrders().catch(showError);
$('#listing').onmouseleave = () => outdated && relist();
$('#find').onsubmit = (event) => {
  event.preventDefault();
  const text = event.target.elements.text.value.trim();
  if (text) findOrders(text).catch(showError);
};
$('#pause').onclick = () => {
  paused = !paused;
  $('#pause').setAttribute('aria-pressed', String(paused));
  $('#pause').textContent = paused ? 'Resume' : 'Pause';
};
$('#refusals select').onchange = ({ target }) => choose({ of: target.value });
for (const list of ['#problems', '#live', '#machines', '#picture', '#reasons', '#rows', '#resources tbody', '#consumers tbody']) useArrowKeys($(list));
useResourceControls();
useFilters();

/* Repeats an action while the page is visible. */
function repeat(action, pauseMs) {
  const next = () => setTimeout(() => repeat(action, pauseMs), pauseMs);
  (document.hidden ? Promise.resolve() : action().catch(showError)).then(next);
}

readLogin().catch(showError).then(() => repeat(drawCluster, 2000)); // A 401 needs to know how to log in.
setInterval(drawFeed, 300);
setInterval(watchRate, 1000);
setInterval(refreshAges, 1000);
start();
