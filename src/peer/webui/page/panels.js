// Lists and tables. What others say becomes text, never markup.
const MAX_EVENTS_SHOWN = 200;
const MAX_HOPS_SHOWN = 200;

function make(tag, properties = {}, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

// Leaves the page alone when nothing changes, so that a selection stays.
function setText(element, text) {
  if (typeof element === 'string') element = document.getElementById(element);
  if (element.textContent !== text) element.textContent = text;
}

// Calls fill() only when `key` is another one than last time.
const shownKeys = new Map();
function showIfNew(id, key, fill) {
  if (shownKeys.get(id) === key) return;
  shownKeys.set(id, key);
  fill(document.getElementById(id));
}

// --- what matters most ---

function nameSome(peers) {
  const named = peers.slice(0, 3).map(fullName).join(', ');
  return peers.length > 3 ? `${named} and ${peers.length - 3} more` : named;
}

// States of the first moment began before.
function sinceText(moment, peer) {
  const since = moment.states[peer][0];
  return since <= 0 ? 'since before' : `since ${formatTime(since)}`;
}

function showSummary(moment) {
  const peers = record.peers.flatMap((peer, index) => peer.kind === 'orderer' ? [] : [index]);
  const top = moment.top(view.channel);
  const expected = moment.expected(view.channel);
  const looks = new Map(peers.map((peer) => [peer, lookOf(moment, peer, expected, null)]));
  const gone = peers.filter((peer) => isGone(moment.state(peer)));
  const behind = peers.filter((peer) => looks.get(peer).behind > 0);
  const leaders = peers.filter((peer) => looks.get(peer).leader && moment.state(peer) === 'alive');
  const missing = peers.filter((peer) => moment.progress(view.channel, peer)?.missing > 0);
  const sets = missing.reduce((sum, peer) => sum + moment.progress(view.channel, peer).missing, 0);
  const alive = peers.filter((peer) => moment.state(peer) === 'alive').length;
  const tiles = [
    ['Height', formatCount(top), ''],
    ['Peers alive', `${alive} of ${peers.length}`, ''],
    ['Out of reach', String(gone.length), gone.length === 1 ? `${fullName(gone[0])} ${sinceText(moment, gone[0])}` : nameSome(gone)],
    ['Behind', String(behind.length), nameSome(behind)],
    ['Leaders', String(leaders.length), nameSome(leaders)],
    ['Private data missing', formatCount(sets), nameSome(missing)],
  ];
  showIfNew('summary', JSON.stringify(tiles), (list) => {
    list.replaceChildren(...tiles.map(([name, value, more]) => make('div', {className: more && name !== 'Leaders' ? 'notable' : ''},
      make('dt', {textContent: name}), make('dd', {textContent: value}), make('dd', {className: 'more', textContent: more}))));
  });
}

// Only one channel is shown, so the list says which ones need a look.
function nameChannels(moment) {
  const options = document.getElementById('channel').options;
  if (options.length < 2) return;
  for (const option of options) {
    const channel = Number(option.value);
    const least = moment.expected(channel) - 1;
    const behind = (moment.channels[channel] ?? []).filter((row) => row?.[3] > 0 && row[3] < least && moment.state(row[1]) === 'alive');
    setText(option, record.channels[channel] + (behind.length > 0 ? ` (${behind.length} behind)` : ''));
  }
}

// --- peers ---

const peerColumns = [
  {name: 'Peer', order: (row) => row.name},
  {name: 'Organisation', order: (row) => row.organization, wide: true},
  {name: 'State', order: (row) => row.state},
  {name: 'Height', order: (row) => row.height, number: true},
  {name: 'Behind', order: (row) => -row.behind, number: true, sort: 'descending'},
  {name: 'Missing', order: (row) => -row.missing, number: true, sort: 'descending', title: 'Private data sets that the peer still looks for'},
];
const peerOrder = {column: 1, shown: ''};
const peerRows = [];  // by peer

function preparePeers() {
  document.getElementById('peer-columns').replaceChildren(...peerColumns.map((column, index) => {
    const button = make('button', {type: 'button', textContent: column.name, title: column.title ?? `Order by ${column.name}`});
    button.addEventListener('click', () => { peerOrder.column = index; refresh(); });
    return make('th', {className: classOf(column), scope: 'col'}, button);
  }));
}

const classOf = (column) => [column.number && 'number', column.wide && 'wide'].filter(Boolean).join(' ');

function makePeerRow(peer) {
  const choose = make('button', {type: 'button'});
  choose.addEventListener('click', () => choosePeer(view.peer === peer ? -1 : peer));
  const cells = peerColumns.map((column) => make('td', {className: classOf(column)}));
  // A narrow window has no column for the organisation.
  const organization = make('span', {className: 'narrow more'});
  cells[0].append(choose, organization);
  return {row: make('tr', {}, ...cells), cells: [choose, ...cells.slice(1), organization]};
}

function showPeers(moment) {
  const expected = moment.expected(view.channel);
  const rows = record.peers.map((peer, index) => {
    const look = lookOf(moment, index, expected, null);
    const progress = moment.progress(view.channel, index);
    const state = isGone(look.state) ? `${look.state} ${sinceText(moment, index)}`
      : look.leader ? 'leads' : look.state === 'unknown' && moment.state(index) === 'alive' ? 'not in the channel' : look.state;
    const isOrderer = peer.kind === 'orderer';
    return {index, look, state, isOrderer, name: peer.name, organization: isOrderer ? ORDERERS : peer.organization, height: progress?.height ?? -1,
            behind: look.behind, missing: progress?.missing ?? 0};
  });
  for (const {index, look, state, name, organization, height, behind, missing} of rows) {
    const shown = peerRows[index] ??= makePeerRow(index);
    const texts = [shortName(index), organization, state, height < 0 ? '' : formatCount(height), behind ? formatCount(behind) : '', missing ? formatCount(missing) : '',
                   organization];
    texts.forEach((text, i) => setText(shown.cells[i], text));
    // Only what is new: every change makes the browser lay out the table again.
    if (shown.cells[0].title !== name) shown.cells[0].title = name;
    const isChosen = String(look.chosen);
    if (shown.cells[0].getAttribute('aria-pressed') !== isChosen) shown.cells[0].setAttribute('aria-pressed', isChosen);
    const className = isGone(look.state) ? 'gone' : behind ? 'behind' : '';
    if (shown.row.className !== className) shown.row.className = className;
  }
  const {order} = peerColumns[peerOrder.column];
  rows.sort((a, b) => a.isOrderer - b.isOrderer || compare(order(a), order(b)) || compare(a.name, b.name));
  const key = `${record.generation} ${peerOrder.column} ${rows.map((row) => row.index).join()}`;
  if (key === peerOrder.shown) return;
  peerOrder.shown = key;
  document.getElementById('peers').replaceChildren(...rows.map((row) => peerRows[row.index].row));
  document.querySelectorAll('#peer-columns th').forEach((head, i) => head.setAttribute('aria-sort', i === peerOrder.column ? peerColumns[i].sort ?? 'ascending' : 'none'));
}

const collator = new Intl.Collator('en', {numeric: true});
const compare = (a, b) => typeof a === 'number' ? a - b : collator.compare(a, b);

// --- the way of a block ---

function showBlock(moment) {
  const block = view.block ?? ways.newest(view.channel, moment.time);
  const hops = block < 0 ? [] : ways.of(view.channel, block);
  const reached = hops.filter((hop) => hop.time <= moment.time).length;
  const key = [record.version, view.channel, block, reached].join();
  showIfNew('hops', key, (list) => {
    const first = hops[0]?.time ?? 0;
    setText('block-summary', hops.length === 0 ? 'Nothing is known of a block yet.'
      : `Block ${formatCount(block)}, first seen at ${formatTime(first, true)}: ${reached} of ${hops.length} peers have it` +
        `${reached === hops.length ? `, the last one ${formatDuration(hops.at(-1).time - first)} later` : ''}.`);
    list.replaceChildren(...hops.slice(0, MAX_HOPS_SHOWN).map((hop, i) => make('li', {className: i < reached ? '' : 'coming'},
      make('span', {className: 'time', textContent: `+${formatDuration(hop.time - first)}`}),
      make('span', {}, fullName(hop.peer), make('span', {className: 'more', textContent: describeWay(hop)})))));
    if (hops.length > MAX_HOPS_SHOWN) list.append(make('li', {className: 'more', textContent: `${hops.length - MAX_HOPS_SHOWN} more`}));
  });
  const input = document.getElementById('block');
  if (document.activeElement !== input) input.value = block < 0 ? '' : String(block);
  document.getElementById('block-leave').hidden = view.block === null;
}

function describeWay({from, way, isTold, hasPassedOn}) {
  if (hasPassedOn) return ' or earlier: it has passed the block on';
  if (!isTold) return ' or earlier: then it told its new height';
  const name = record.ways[way];
  if (name === 'orderer') {
    const isRelay = from >= 0 && record.peers[from].kind !== 'orderer';
    return from < 0 ? ' from the ordering service' : ` from ${shortName(from)}${isRelay ? ', in the place of an orderer' : ''}`;
  }
  return `${from >= 0 ? ` from ${shortName(from)}` : ''}${name && name !== 'unknown' ? ` by ${name}` : ''}`;
}

// --- traffic ---

const RATE_SPAN = 10000;  // milliseconds over which traffic is averaged
const earlier = new Moment();

// Gossip's "mem_req" is a membership request.
const WORDS = {msg: '', mem: 'membership', req: 'request', res: 'response', dig: 'digest', conn: 'handshake'};
const nameType = (type) => type === 'data_msg' ? 'blocks'
  : type.split(/_|(?=[A-Z])/).map((word) => WORDS[word.toLowerCase()] ?? word).join(' ').trim();

function showTraffic(moment) {
  const begin = Math.max(0, moment.time - RATE_SPAN);
  earlier.seek(begin);
  const seconds = Math.max(1, moment.time - begin) / 1000;
  const rows = record.types.map((type, index) => {
    const [, , messages, bytes] = moment.traffic[index] ?? [0, 0, 0, 0];
    const [, , messagesBefore, bytesBefore] = earlier.traffic[index] ?? [0, 0, 0, 0];
    return {type, messages: (messages - messagesBefore) / seconds, rate: (bytes - bytesBefore) / seconds, bytes};
  }).filter((row) => row.bytes > 0).sort((a, b) => b.bytes - a.bytes);
  // A node counts bytes only.
  document.getElementById('traffic-panel').classList.toggle('bytes-only', !rows.some((row) => row.messages > 0));
  const most = Math.max(1, ...rows.map((row) => row.rate));
  showIfNew('traffic', JSON.stringify(rows), (body) => body.replaceChildren(...rows.map((row) => {
    const bar = make('span', {className: 'bar'});
    bar.style.width = `${100 * row.rate / most}%`;
    return make('tr', {}, make('td', {}, nameType(row.type), bar),
      make('td', {className: 'number', textContent: row.messages.toFixed(row.messages < 10 ? 1 : 0)}),
      make('td', {className: 'number', textContent: formatBytes(row.rate)}),
      make('td', {className: 'number', textContent: formatBytes(row.bytes)}));
  })));
}

// --- events and expectations ---

// A peer that gets no blocks says so at the top, until an event repeats the beginning of the trouble's text as over.
function showSupplyTroubles(events) {
  let open = [];
  for (const [time, , severity, text] of events) {
    if (severity === 'error' && text.startsWith('delivery: ')) open.push({time, text});
    if (text.startsWith('is over: ')) open = open.filter((trouble) => !`is over: ${trouble.text}`.startsWith(text));
  }
  const banner = document.getElementById('supply');
  banner.hidden = open.length === 0;
  setText(banner, open.map(({time, text}) => `${formatTime(time)} ${text}`).join('\n'));
}

function showEvents(moment) {
  const serious = document.getElementById('serious').checked;
  const end = placeAfter(record.events, moment.time);
  showIfNew('events', [record.generation, end, serious].join(), (list) => {
    showSupplyTroubles(record.events.slice(0, end));
    const shown = [];
    for (let i = end; i-- > 0 && shown.length < MAX_EVENTS_SHOWN;) {
      const [time, peer, severity, text, isFault] = record.events[i];
      if (serious && severity === 'info' && !isFault) continue;
      const when = make('button', {type: 'button', className: 'time', textContent: formatTime(time), title: 'Go there'});
      when.addEventListener('click', () => goTo(time));
      const kind = isFault ? 'fault' : severity;
      shown.push(make('li', {className: kind}, when, make('span', {className: 'kind', textContent: kind}),
        make('span', {}, peer >= 0 && !isFault ? make('b', {textContent: `${fullName(peer)} `}) : '', text)));
    }
    list.replaceChildren(...(shown.length > 0 ? shown : [make('li', {className: 'more', textContent: 'Nothing yet.'})]));
  });
}

// Lists the failed calls of a whole simulation, whatever moment is shown.
function showCalls() {
  const prefix = 'call: ';
  showIfNew('calls', String(record.generation), (list) => {
    const calls = record.events.filter(([, , , text]) => text.startsWith(prefix));
    document.getElementById('calls-panel').hidden = calls.length === 0;
    list.replaceChildren(...calls.slice(0, MAX_EVENTS_SHOWN).map(([time, peer, , text]) => {
      const when = make('button', {type: 'button', className: 'time', textContent: formatTime(time), title: 'Go there'});
      when.addEventListener('click', () => goTo(time));
      return make('li', {}, when, ' ', peer >= 0 ? make('b', {textContent: `${fullName(peer)} `}) : '', text.slice(prefix.length));
    }));
  });
}

function showVerdict() {
  showIfNew('verdict', JSON.stringify(record.verdict), (panel) => {
    const [result = '', ...reasons] = record.verdict;
    panel.hidden = result === '';
    panel.replaceChildren(
      make('p', {}, make('b', {className: result.startsWith('PASSED') ? 'met' : 'unmet', textContent: result})),
      ...reasons.map((text) => make('p', {textContent: text})),
      ...record.notes.map((text) => make('p', {className: 'more', textContent: text})));
  });
}

function showExpectations() {
  document.getElementById('expectations-panel').hidden = record.expectations.length === 0;
  showIfNew('expectations', JSON.stringify(record.expectations), (list) => {
    list.replaceChildren(...record.expectations.map(({text, met, found}) => make('li', {className: met ? 'met' : 'unmet'},
      make('b', {textContent: met ? '\u2713 met ' : '\u2717 not met '}), text, make('span', {className: 'more', textContent: found && ` \u2014 ${found}`}))));
  });
}
