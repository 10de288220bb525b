// The way of each block: who had it when, and from whom. A running node hears that from other nodes; of Fabric's peers it
// knows the heights that they tell, seconds later.
const MAX_BLOCKS_AT_ONCE = 100;  // of a peer that catches up: the newest
const MAX_LIVE_HOPS = 100000;    // of all blocks; of more the newest
const TOLD_AFTER = 5000;         // milliseconds until all nodes have told when they got a block

class Ways {
  constructor() {
    this.clear();
  }

  clear() {
    this.generation = record.generation;
    this.arrivals = 0;
    this.progress = 0;
    this.heights = new Map();
    this.tellers = new Set();  // peers that tell when they got a block
    this.count = 0;            // of hops
    this.channels = [];        // by channel: number -> hops in order of time
  }

  update() {
    const {live} = record.source;
    if (this.generation !== record.generation) this.clear();
    for (; this.arrivals < record.arrivals.length; this.arrivals++) {
      const [time, peer, channel, block, from, way] = record.arrivals[this.arrivals];
      this.tellers.add(peer);
      // A Fabric peer that has passed the block on had it by then, however much later it tells its height.
      if (live && from >= 0 && record.peers[from]?.kind !== 'orderer') {
        this.add(channel, block, {time, peer: from, from: -1, way: 0, isTold: false, hasPassedOn: true});
      }
      this.add(channel, block, {time, peer, from, way, isTold: true});
    }
    if (live) [record.arrivals, this.arrivals] = [[], 0];
    for (; live && this.progress < record.progress.length; this.progress++) {
      const [time, peer, channel, height] = record.progress[this.progress];
      const key = peer * 0x10000 + channel;
      const before = this.heights.get(key);
      this.heights.set(key, height);
      if (before === undefined || peer === 0 || this.tellers.has(peer)) continue;
      for (let block = Math.max(before, height - MAX_BLOCKS_AT_ONCE); block < height; block++) {
        this.add(channel, block, {time, peer, from: -1, way: 0, isTold: false});
      }
    }
    if (live && this.count > MAX_LIVE_HOPS) this.forget();
  }

  // The oldest tenth of each channel.
  forget() {
    for (const blocks of this.channels) {
      let left = Math.ceil((blocks?.size ?? 0) / 10);
      for (const [block, hops] of blocks ?? []) {
        if (left-- === 0) break;
        this.count -= hops.length;
        blocks.delete(block);
      }
    }
  }

  add(channel, block, hop) {
    const blocks = this.channels[channel] ??= new Map();
    let hops = blocks.get(block);
    if (!hops) blocks.set(block, hops = []);
    if (record.source.live) {
      const known = hops.findIndex((other) => other.peer === hop.peer);
      if (known >= 0 && (hops[known].isTold || (!hop.isTold && hops[known].time <= hop.time))) return;
      if (known >= 0) this.count -= hops.splice(known, 1).length;
    }
    let place = hops.length;
    while (place > 0 && hops[place - 1].time > hop.time) place--;
    hops.splice(place, 0, hop);
    this.count++;
  }

  // Empty if nothing is known of it.
  of(channel, block) {
    return this.channels[channel]?.get(block) ?? [];
  }

  // The last one whose way is known; -1: none.
  newest(channel, time) {
    const {live} = record.source;
    let [newest, hardlyKnown] = [-1, -1];
    for (const [block, hops] of this.channels[channel] ?? []) {
      if (hops[0].time > time) continue;
      // What a node has not got itself may not even exist.
      if (live && (hops[0].time > time - TOLD_AFTER || !hops.some((hop) => hop.peer === 0))) {
        hardlyKnown = Math.max(hardlyKnown, block);
      } else {
        newest = Math.max(newest, block);
      }
    }
    return newest < 0 ? hardlyKnown : newest;
  }

  // How long blocks took to reach half of their peers, and nearly all: [time of the block, half, nearly all].
  latencies(channel, from, to) {
    const latencies = [];
    const {live} = record.source;
    for (const hops of this.channels[channel]?.values() ?? []) {
      const first = hops[0].time;
      if (hops.length < 2 || first < from || first > to) continue;
      if (live && (first < TOLD_AFTER || first > record.time - TOLD_AFTER)) continue;  // not everybody has told
      latencies.push([first, hops[hops.length >> 1].time - first, hops[Math.floor((hops.length - 1) * 0.95)].time - first]);
    }
    return latencies.sort((a, b) => a[0] - b[0]);
  }
}
