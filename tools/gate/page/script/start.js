// Starts the page, and then updates it regularly. This is the last of the files that form the script.

async function findMachines() {
  const { machines: list } = await callGateway('/machines');
  const names = list.map(({ machine }) => machine).filter(covers);
  for (const name of names) if (!machines.has(name)) machines.set(name, {});
  await Promise.all(names.map(countOrders));
  if (list.length === 0) {
    $('#about').textContent = 'There are no machines yet. A machine is a small file with the rules of its orders. To store one, run:';
    $('#picture').replaceChildren(element('pre', {}, `curl -T cluster/definitions/order.yaml ${location.origin}/machines`));
    setTimeout(start, 3000);
  }
  drawTabs();
}

const lastSeq = () => Math.max(0, ...[...machines.values()].map(({ counts }) => counts.applied_seq));

/* Draws the whole page, and opens the stream that delivers the latest events of the feed. */
async function start() {
  try {
    await readLogin();
    await readRights();
    $('#view-audit').hidden = !can('admin');
    document.body.classList.toggle('operator', can('operate'));
    await findMachines();
    if (!chosen.machine) foldOverview(!can('operate') || matchMedia('(max-width: 680px)').matches);
    survey();
    // During a rolling update, the cluster may not support the search for the newest order yet. In that case, no order
    // is selected.
    if (!chosen.machine && !location.hash) newest = await findNewest().catch(() => null);
    if (chosen.machine) await Promise.all([refreshList(), drawOrder(), countFiltered()]);
    else readAddress();
    if (!chosen.order) await drawOrder();
    await findViews();
  } catch (error) {
    showError(error);
    setTimeout(start, 2000);
    return;
  }
  if (document.hidden) return;
  $('#feed ol').replaceChildren();
  arrived = [];
  closeFeed();
  openFeed(Math.max(1, lastSeq() - FEED_ROWS / 3));
}

// -- The views next to the order ----------------------------------------------------------------

const VIEWS = { feed: () => Promise.resolve(), refusals: drawRefusals, resources: drawResources, consumers: drawConsumers, audit: drawAudit };
const shown = () => (Object.hasOwn(VIEWS, chosen.show) && (chosen.show !== 'audit' || can('admin')) ? chosen.show : 'feed');

function showView() {
  for (const name of Object.keys(VIEWS)) {
    $(`#${name}`).hidden = name !== shown();
    $(`#view-${name}`).setAttribute('aria-selected', String(name === shown()));
  }
  $(`#view-${shown()}`).hidden = false;
  setTabStop($('#views'));
  drawView();
}

const drawView = () => VIEWS[shown()]().catch(showError);

/* Shows the tab for resources if the cluster has resources, and the tab for consumers if it has consumers. */
async function findViews() {
  const orNothing = (error) => {
    // If the gateway answers with an error, the cluster is too old for the feature, or the user has too few rights.
    // The tab is then hidden, and no error is shown.
    if (!error.status) throw error;
    return [];
  };
  const [kinds, consumers] = await Promise.all([findKinds().catch(orNothing), callGateway('/consumers').then((page) => page.consumers, orNothing)]);
  $('#view-resources').hidden = [...kinds].length === 0;
  markConsumers(consumers);
}

// -- Controls -----------------------------------------------------------------------------------

/* A hidden page needs no events, and server-sent ones would occupy one of the six connections of a browser. */
addEventListener('visibilitychange', () => {
  if (document.hidden) closeFeed();
  else start();
});

addEventListener('hashchange', readAddress);
matchMedia('(max-width: 680px)').addEventListener('change', () => drawMachine().catch(showError));
$('#enter').onclick = goToProvider;
$('#leave').onclick = () => logOut().catch(showError);
$('#skip').onclick = (event) => {
  event.preventDefault(); // The link must not change the fragment of the URL, which stores the selection.
  $('#order-title').focus();
};
$('#new').onclick = () => confirmNewOrder().catch(showError);
$('#definition').onclick = () => showDefinition(chosen.machine).catch(showError);
$('#unfold').onclick = ({ target }) => {
  target.setAttribute('aria-expanded', String($('#map').classList.toggle('unfolded')));
  scrollToOrder();
};
$('#more').onclick = () => loadMore(ROWS).catch(showError);
$('#load-all').onclick = () => loadMore(SELECTION_MAX - loaded.length).catch(showError);
$('#reload').onclick = () => listOrders().catch(showError);
$('#selection .quiet').onclick = clearSelection;
$('#all-states').onclick = () => foldOverview(!$('#overview').classList.contains('folded'));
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
for (const tab of document.querySelectorAll('#views button')) tab.onclick = () => choose({ show: tab.dataset.key === 'feed' ? null : tab.dataset.key });
$('#refusals select').onchange = drawView;
$('#resources select').onchange = ({ target }) => {
  chosenKind = target.value;
  drawView();
};
$('#resources form').onsubmit = (event) => {
  event.preventDefault();
  drawView();
};
$('#resources .more').onclick = () => drawResources(true).catch(showError);
for (const list of ['#overview ul', '#machines', '#picture', '#reasons', '#orders ul', '#views', '#resources ul', '#consumers ul']) useArrowKeys($(list));
useFilters();

/* Repeats an action while the page is visible. */
function repeat(action, pauseMs) {
  const next = () => setTimeout(() => repeat(action, pauseMs), pauseMs);
  (document.hidden ? Promise.resolve() : action().catch(showError)).then(next);
}

readLogin().catch(showError).then(() => repeat(drawCluster, 2000)); // A 401 needs to know how to log in.
repeat(survey, SURVEY_PAUSE_MS);
setInterval(() => document.hidden || drawView(), 5000);
setInterval(() => document.hidden || findViews().catch(showError), 30000);
setInterval(() => $('#view-consumers').hidden || refreshFailures(), 10000); // A failure is not an event of the feed.
setInterval(drawFeed, 300);
setInterval(watchRate, 1000);
setInterval(refreshAges, 1000);
start();
