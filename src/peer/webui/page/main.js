// Where the data comes from, and what is drawn when.
const POLL = 1000;          // milliseconds between questions to a node
const POLL_IN_VAIN = 5000;  // while it does not answer
const PANELS = 200;         // between changes of lists, which nobody reads faster

const ways = new Ways();
const now = new Moment();
let panelsAt = -PANELS;
let stale = true;  // something is to be drawn
let last = 0;      // time of the last frame

function refresh() {
  stale = true;
}

function choosePeer(peer) {
  view.peer = peer;
  refresh();
}

function chooseBlock(block) {
  view.block = block;
  view.until = Infinity;
  refresh();
}

// Slowly enough to see its way.
function followBlock() {
  const block = view.block ?? ways.newest(view.channel, view.time);
  const hops = ways.of(view.channel, block);
  if (hops.length === 0) return;
  const [first, end] = [hops[0].time, hops[Math.floor((hops.length - 1) * 0.98)].time];
  chooseBlock(block);
  goTo(first);
  chooseSpeed((end - first) / 4000);
  view.until = Math.min(record.time, end + 1);
  view.playing = true;
  document.getElementById('map').scrollIntoView({block: 'nearest'});
}

function leaveBlock() {
  chooseBlock(null);
  chooseSpeed(normalSpeed());
  if (record.source.live) followLive();
}

// A run takes about half a minute.
const normalSpeed = () => record.source.live ? 1 : record.time / 30000;

function stepBlock(direction) {
  const block = (view.block ?? ways.newest(view.channel, view.time)) + direction;
  const hops = ways.of(view.channel, block);
  if (hops.length === 0) return;
  chooseBlock(block);
  goTo(hops.at(-1).time);
}

function drawFrame(time) {
  requestAnimationFrame(drawFrame);
  const moved = view.time;
  advance(Math.min(1000, time - last));
  last = time;
  if (document.hidden || (!stale && moved === view.time) || record.peers.length === 0) return;
  stale = false;
  const isForAll = time - panelsAt >= PANELS;
  now.seek(view.time);
  // Canvases first: their sizes are known until something else changes.
  map.draw(now, isForAll);
  if (isForAll) {
    drawCharts();
    drawMarks();
  }
  showTime();
  if (!isForAll) return void (stale = true);
  panelsAt = time;
  nameCharts();
  for (const show of [showVerdict, showCalls, showSummary, nameChannels, showPeers, showBlock, showTraffic, showEvents, showExpectations, showHint]) show(now);
}

function showHint(moment) {
  const peer = view.peer;
  if (peer < 0 || !record.peers[peer]) return setText('hint', 'Choose a peer to see its connections.');
  const {name, organization, id, endpoint} = record.peers[peer];
  const progress = moment.progress(view.channel, peer);
  const streams = [...moment.streams.values()].filter((row) => row[1] === peer || row[2] === peer).length;
  setText('hint', [name, organization, endpoint !== name && endpoint, id, moment.state(peer),
                   progress && `height ${formatCount(progress.height)}`, progress?.judged > 0 && `validated ${formatCount(progress.judged)}`,
                   streams > 0 && `${streams} connections`].filter(Boolean).join(' \u00b7 '));
}

function showSource() {
  const {title, live, seed, version} = record.source;
  document.title = `${title} \u2013 Grapevine`;
  setText('source', live ? `What ${title} knows of its network` : `Simulation of ${title}, seed ${seed}`);
  document.getElementById('source').title = version && `grapevine ${version}`;
  const channels = document.getElementById('channel');
  if (channels.length !== record.channels.length) {
    channels.replaceChildren(...record.channels.map((textContent, value) => make('option', {value: String(value), textContent})));
    if (view.channel >= record.channels.length) view.channel = 0;
    channels.value = String(view.channel);
  }
  document.getElementById('channel-label').hidden = record.channels.length < 2;
}

const kindsOfPeers = () => [...new Set(record.peers.map((peer) => peer.kind))].sort().join();

// The web UI of a development network names its channel and its peer in the fragment.
function chooseFromAddress() {
  const named = new URLSearchParams(location.hash.split('?')[1]);
  if (named.has('channel')) view.channel = Math.max(0, record.channels.indexOf(named.get('channel')));
  if (named.has('peer')) view.peer = record.peers.findIndex((peer) => peer?.name === named.get('peer'));
}

function take(answer) {
  const follows = view.playing && isAtEnd();
  const generation = record.generation;
  const started = record.source.started;
  const kinds = kindsOfPeers();
  takeAnswer(answer);
  ways.update();
  if (generation !== record.generation && started !== record.source.started) {
    Object.assign(view, {time: 0, block: null, peer: -1, until: Infinity});
    peerRows.length = 0;
  }
  if (record.source.live && (follows || generation === 0)) view.time = record.time;
  if (kinds !== kindsOfPeers()) drawLegend();
  if (generation === 0) chooseFromAddress();
  showSource();
  refresh();
}

// --- a node ---

function showStatus(text, isTrouble = false) {
  setText('status', text);
  document.getElementById('status').className = isTrouble ? 'trouble' : '';
  if (view.silent !== isTrouble) refresh();
  view.silent = isTrouble;
}

async function ask(cursor) {
  // A development network that listens beyond loopback has its token in the page's address.
  const address = `network.json?since=${encodeURIComponent(cursor)}${location.search.replace('?', '&')}`;
  const response = await fetch(address, {signal: AbortSignal.timeout(8000), cache: 'no-store'});
  if (response.status === 401) throw new Error('The peer shows its network only to clients with a certificate that it trusts', {cause: response});
  if (!response.ok) throw new Error(`The peer answers with status ${response.status}`, {cause: response});
  return response.json();
}

async function watch() {
  let cursor = '';
  let silentSince = null;
  let live = 'Live';
  for (;;) {
    let pause = POLL;
    try {
      const answer = await ask(cursor);
      cursor = answer.next;
      if (record.generation > 0 && answer.source.started !== record.source.started) {
        live = `Live; what was before ${new Date(answer.source.started).toLocaleTimeString('en-GB')} is forgotten`;
      }
      take(answer);
      silentSince = null;
      showStatus(live);
    } catch (error) {
      silentSince ??= new Date().toLocaleTimeString('en-GB');
      const reason = error.cause instanceof Response ? error.message : 'The peer does not answer';
      showStatus(`${reason} (since ${silentSince}; trying again)`, true);
      pause = POLL_IN_VAIN;
    }
    await new Promise((resolve) => { setTimeout(resolve, pause); });
  }
}

// --- people ---

function prepareKeys() {
  document.addEventListener('keydown', (event) => {
    if (event.altKey || event.ctrlKey || event.metaKey || event.target.closest('input, select')) return;
    const onButton = event.target.closest('button') !== null;
    const actions = {' ': onButton ? null : togglePlay, ArrowLeft: () => step(-1), ArrowRight: () => step(1),
                     Escape: () => view.block !== null ? leaveBlock() : choosePeer(-1)};
    if (!actions[event.key]) return;
    event.preventDefault();
    actions[event.key]();
  });
}

function prepare() {
  const on = (id, type, handle) => document.getElementById(id).addEventListener(type, handle);
  preparePeers();
  prepareTime();
  prepareKeys();
  readColours();
  on('map', 'click', (event) => choosePeer(map.at(event.offsetX, event.offsetY)));
  on('channel', 'change', ({target}) => { view.channel = Number(target.value); chooseBlock(null); });
  on('serious', 'change', refresh);
  on('block-play', 'click', followBlock);
  on('block-leave', 'click', leaveBlock);
  on('block-before', 'click', () => stepBlock(-1));
  on('block-after', 'click', () => stepBlock(1));
  on('block', 'change', ({target}) => { if (/^\d+$/.test(target.value)) chooseBlock(Number(target.value)); });
  on('block-form', 'submit', (event) => event.preventDefault());
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => { readColours(); drawLegend(); refresh(); });
  new ResizeObserver(refresh).observe(document.body);
  document.addEventListener('visibilitychange', refresh);
}

prepare();
const embedded = document.getElementById('record').textContent;
if (embedded.startsWith('{')) {
  take(JSON.parse(embedded));
  chooseSpeed(normalSpeed());
} else {
  showStatus('Asking the peer\u2026');
  watch();
  // A development network has this page at /network, and its ledger at /.
  document.getElementById('ledger').hidden = !location.pathname.endsWith('/network');
  Object.assign(document.getElementById('ledger'), {search: location.search, hash: location.hash});
}
requestAnimationFrame(drawFrame);
