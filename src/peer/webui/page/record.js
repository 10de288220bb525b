'use strict';

const HEARD_AFTER = 10000;  // milliseconds: two of a peer's state infos, and their way

// What the page knows: rows as record_json.cc writes them, each list in order of time. The other side bounds them: when
// it has thinned out what is old, it sends everything again.
const ROWS = ['states', 'progress', 'streams', 'traffic', 'arrivals', 'events'];

const record = {
  generation: 0,  // another one: everything was replaced
  version: 0,     // another one: something has changed
  time: 0,        // of the newest thing known, in milliseconds since the start
  source: {title: '', live: true, started: 0, version: '', seed: '0'},
  peers: [], channels: [], types: [], stateNames: [], ways: [], expectations: [], verdict: [], notes: [],
  states: [], progress: [], streams: [], traffic: [], arrivals: [], events: [],
};

function takeAnswer(answer) {
  if (answer.whole) {
    record.generation++;
    record.peers = [];
    for (const name of ROWS) record[name] = answer[name];
  } else {
    for (const name of ROWS) for (const row of answer[name]) record[name].push(row);
  }
  for (const peer of answer.peers) record.peers[peer.index] = peer;
  for (const name of ['time', 'source', 'channels', 'types', 'stateNames', 'ways', 'expectations']) {
    record[name] = answer[name];
  }
  record.verdict = answer.verdict ?? [];
  record.notes = answer.notes ?? [];
  record.version++;
}

// The first place in rows that is later than `time`.
function placeAfter(rows, time) {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (rows[middle][0] <= time) low = middle + 1; else high = middle;
  }
  return low;
}

// How everything was at a moment. Going on costs what has changed meanwhile; going back begins anew.
class Moment {
  constructor() {
    this.clear();
  }

  clear() {
    this.generation = record.generation;
    this.time = -1;
    this.places = {states: 0, progress: 0, streams: 0, traffic: 0};
    this.states = [];    // by peer: [since, peer, state]
    this.channels = [];  // by channel and peer: [since, peer, channel, height, judged, missing, leader]
    this.tops = [];      // by channel: [since, height] of the peer that is furthest
    this.streams = new Map();
    this.streamChanges = 0;
    this.traffic = [];   // by type: [since, type, messages, bytes]
  }

  seek(time) {
    if (this.generation !== record.generation || time < this.time) this.clear();
    this.time = time;
    this.apply('states', (row) => { this.states[row[1]] = row; });
    this.apply('progress', (row) => {
      (this.channels[row[2]] ??= [])[row[1]] = row;
      const tops = this.tops[row[2]] ??= [];
      if (row[3] > (tops.at(-1)?.[1] ?? 0)) tops.push([row[0], row[3]]);
    });
    this.apply('streams', (row) => {
      const key = row[1] * 0x100000 + row[2];
      this.streamChanges++;
      if (row[3]) this.streams.set(key, row); else this.streams.delete(key);
    });
    this.apply('traffic', (row) => { this.traffic[row[1]] = row; });
    return this;
  }

  apply(name, use) {
    const rows = record[name];
    let place = this.places[name];
    while (place < rows.length && rows[place][0] <= this.time) use(rows[place++]);
    this.places[name] = place;
  }

  state(peer) {
    return record.stateNames[this.states[peer]?.[2] ?? 0];
  }

  // Undefined: the peer is not in the channel.
  progress(channel, peer) {
    const row = this.channels[channel]?.[peer];
    return row?.[3] > 0 ? {height: row[3], judged: row[4], missing: row[5], leader: row[6] === 1} : undefined;
  }

  // The height of the peer that is furthest.
  top(channel) {
    return this.tops[channel]?.at(-1)?.[1] ?? 0;
  }

  // The height that a peer has if it is not behind. A live source hears of others' heights seconds later.
  expected(channel) {
    if (!record.source.live) return this.top(channel);
    const tops = this.tops[channel] ?? [];
    return tops[placeAfter(tops, this.time - HEARD_AFTER) - 1]?.[1] ?? 0;
  }
}
