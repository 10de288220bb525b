// The map: organisations as districts, peers as signs, streams between them. What a sign means shows in its shape, not
// in its colour alone.
const ORDERERS = 'Ordering service';
const LABEL = 18;          // height of a district's name
const MAX_STREAMS = 1000;  // of more only the chosen peer's are drawn: all would be a fog
const FLIGHT = 0.35;       // of the time that a hop took, its dot is seen under way

function districtsOf(peers) {
  const districts = new Map();
  peers.forEach((peer, index) => {
    const name = peer.kind === 'orderer' ? ORDERERS : peer.organization || 'Unknown';
    if (!districts.has(name)) districts.set(name, []);
    districts.get(name).push(index);
  });
  return [...districts].sort((a, b) => (a[0] === ORDERERS) - (b[0] === ORDERERS) || a[0].localeCompare(b[0], 'en', {numeric: true}));
}

// A small organisation needs less room, but not nothing.
const shareOf = (count, most) => Math.max(0.4, Math.sqrt(count / most));

// Districts in so many lines, filled evenly.
function linesOf(districts, count) {
  const total = districts.reduce((sum, district) => sum + district.share, 0);
  const lines = Array.from({length: count}, () => ({districts: [], share: 0}));
  let before = 0;
  for (const district of districts) {
    const line = lines[Math.min(count - 1, Math.floor((before + district.share / 2) / total * count))];
    line.districts.push(district);
    line.share += district.share;
    before += district.share;
  }
  return lines.filter((line) => line.share > 0);
}

// Chooses the number of lines that gives the largest districts.
function bestLines(districts, width, height) {
  let best = {size: -1, lines: []};
  for (let count = 1; count <= districts.length; count++) {
    const lines = linesOf(districts, count);
    const size = Math.min(width / Math.max(...lines.map((line) => line.share)), 1.3 * (height / lines.length - LABEL));
    if (size > best.size) best = {size, lines};
  }
  return best.lines;
}

function layOut(width, height) {
  const layout = {places: [], isNamed: [], districts: [], radius: 12};
  const groups = districtsOf(record.peers);
  const most = Math.max(...groups.map(([, peers]) => peers.length));
  const lines = bestLines(groups.map(([name, peers]) => ({name, peers, share: shareOf(peers.length, most)})), width, height);
  const lineHeight = height / lines.length;
  lines.forEach((line, i) => {
    let left = 0;
    for (const {name, peers, share} of line.districts) {
      const cell = width * share / line.share;
      const high = ((lineHeight - LABEL) / 2 - 6) * Math.sqrt(share);
      const wide = Math.min(cell / 2 - 6, 1.7 * high);
      const district = {name, x: left + cell / 2, y: i * lineHeight + LABEL + (lineHeight - LABEL) / 2, wide, high};
      const longest = Math.max(...peers.map((peer) => shortName(peer).length));
      const isRoomy = Math.sqrt(Math.PI * wide * high / peers.length) > 10 * longest;
      left += cell;
      layout.districts.push(district);
      layout.radius = Math.min(layout.radius, 0.3 * Math.sqrt(Math.PI * wide * high / Math.max(4, peers.length)));
      peers.forEach((peer, n) => {
        layout.places[peer] = placeIn(district, n, peers.length);
        layout.isNamed[peer] = isRoomy;
      });
    }
  });
  layout.radius = Math.max(2.5, layout.radius);
  return layout;
}

// A ring for a few, a sunflower for many.
function placeIn({x, y, wide, high}, n, count) {
  const far = count === 1 ? 0 : count <= 8 ? 0.64 : 0.88 * Math.sqrt((n + 0.5) / count);
  const angle = count <= 8 ? 2 * Math.PI * n / count - (count === 2 ? Math.PI : Math.PI / 2) : n * 2.39996;
  return [x + far * wide * Math.cos(angle), y + far * high * Math.sin(angle)];
}

function traceSign(context, kind, x, y, r) {
  context.beginPath();
  if (kind === 'orderer') {
    context.moveTo(x, y - 1.25 * r);
    for (const [dx, dy] of [[1.25, 0], [0, 1.25], [-1.25, 0]]) context.lineTo(x + dx * r, y + dy * r);
    context.closePath();
  } else if (kind === 'fabric') {
    context.rect(x - 0.9 * r, y - 0.9 * r, 1.8 * r, 1.8 * r);
  } else {
    context.arc(x, y, r, 0, 2 * Math.PI);
  }
}

const isGone = (state) => state === 'dead' || state === 'stopped' || state === 'unreachable';

// look: {kind, state, full, leader, chosen}; full: has what it should have.
function drawSign(context, x, y, r, look) {
  const gone = isGone(look.state);
  traceSign(context, look.kind, x, y, r);
  context.setLineDash(look.state === 'unknown' || look.state === 'unreachable' ? [r / 3, r / 3] : []);
  context.lineWidth = Math.max(1.5, r / 5);
  context.fillStyle = look.full && !gone && look.state !== 'unknown' ? ink.accent : ink.panel;
  context.strokeStyle = gone ? ink.bad : look.state === 'unknown' ? ink.muted : look.full ? ink.accent : ink.behind;
  context.fill();
  context.stroke();
  context.setLineDash([]);
  if (gone && look.state !== 'unreachable') {
    const arm = 0.5 * r;
    context.beginPath();
    context.moveTo(x - arm, y - (look.state === 'dead' ? arm : 0));
    context.lineTo(x + arm, y + (look.state === 'dead' ? arm : 0));
    if (look.state === 'dead') context.moveTo(x + arm, y - arm), context.lineTo(x - arm, y + arm);
    context.stroke();
  }
  if (look.leader) traceSign(context, look.kind, x, y, r + Math.max(3, r / 3)), ring(context, ink.accent, Math.max(1.5, r / 6));
  if (look.chosen) traceSign(context, look.kind, x, y, r + Math.max(6, r / 1.5)), ring(context, ink.ink, 2);
}

function ring(context, colour, width) {
  context.strokeStyle = colour;
  context.lineWidth = width;
  context.stroke();
}

const map = {
  canvas: document.getElementById('map'),
  layout: null,
  key: '',
  background: new Layer(),

  // Connections are drawn anew only with `isForAll`: there may be thousands.
  draw(moment, isForAll) {
    paint(this.canvas, (context, width, height) => {
      const key = `${width} ${height} ${record.generation} ${record.peers.length}`;
      const isNew = key !== this.key;
      if (isNew) [this.key, this.layout] = [key, layOut(width, height)];
      const hops = view.block === null ? null : ways.of(view.channel, view.block).filter((hop) => hop.time <= moment.time);
      if (isNew || isForAll) this.streams = `${key} ${moment.streamChanges} ${view.peer} ${hops !== null}`;
      this.background.show(context, this.streams, (layer) => {
        this.drawDistricts(layer);
        this.drawStreams(layer, moment, hops !== null);
        this.nameDistricts(layer, width);
      });
      if (hops) this.drawHops(context, moment.time);
      this.drawPeers(context, moment, hops && new Set(hops.map((hop) => hop.peer)));
    });
  },

  drawDistricts(context) {
    context.fillStyle = ink.soft;
    for (const {x, y, wide, high} of this.layout.districts) {
      context.beginPath();
      context.ellipse(x, y, wide, high, 0, 0, 2 * Math.PI);
      context.fill();
    }
  },

  nameDistricts(context, width) {
    for (const {name, x, y, high} of this.layout.districts) {
      const half = 3.7 * name.length;  // of the name, nearly
      const middle = Math.max(half, Math.min(width - half, x));
      write(context, name, middle, y - high - 5, {align: 'center', size: 12, colour: ink.ink, weight: '600'});
    }
  },

  drawStreams(context, moment, faint) {
    const chosen = new Path2D();
    const others = new Path2D();
    const isFoggy = moment.streams.size > MAX_STREAMS;
    for (const [, one, other] of moment.streams.values()) {
      const isChosen = one === view.peer || other === view.peer;
      if (isChosen || !isFoggy) this.trace(isChosen ? chosen : others, one, other);
    }
    context.lineWidth = 1;
    context.strokeStyle = ink.muted;
    context.globalAlpha = faint ? 0.1 : Math.min(0.45, 3 / Math.sqrt(moment.streams.size + 1));
    context.stroke(others);
    context.globalAlpha = faint ? 0.25 : 0.9;
    context.stroke(chosen);
    context.globalAlpha = 1;
  },

  // A little bent, so that lines do not hide one another.
  trace(path, one, other) {
    const [a, b] = [this.layout.places[one], this.layout.places[other]];
    if (!a || !b) return;
    const [x, y] = this.between(a, b, 0.5);
    path.moveTo(...a);
    path.quadraticCurveTo(2 * x - (a[0] + b[0]) / 2, 2 * y - (a[1] + b[1]) / 2, ...b);
  },

  between([ax, ay], [bx, by], part) {
    const bend = 0.3 * part * (1 - part);
    return [ax + (bx - ax) * part - (by - ay) * bend, ay + (by - ay) * part + (bx - ax) * bend];
  },

  // The way of the chosen block: lines that it has gone, dots under way.
  drawHops(context, time) {
    const all = ways.of(view.channel, view.block);
    const had = new Map(all.map((hop) => [hop.peer, hop.time]));
    const dashes = {push: [], pull: [6, 4], 'state transfer': [2, 4]};
    for (const hop of all) {
      const [from, to] = [this.layout.places[hop.from], this.layout.places[hop.peer]];
      if (!from || !to) continue;
      // Clocks of different machines agree to a part of a millisecond only.
      const begin = Math.min(hop.time, Math.max(had.get(hop.from) ?? -Infinity, hop.time - Math.max(1, (hop.time - all[0].time) * FLIGHT)));
      if (time < begin) continue;
      const line = new Path2D();
      this.trace(line, hop.from, hop.peer);
      context.setLineDash(dashes[record.ways[hop.way]] ?? []);
      context.lineWidth = record.ways[hop.way] === 'orderer' ? 3 : 1.5;
      context.strokeStyle = ink.accent;
      context.globalAlpha = time < hop.time ? 0.25 : 0.8;
      context.stroke(line);
      context.globalAlpha = 1;
      context.setLineDash([]);
      if (time >= hop.time) continue;
      const [x, y] = this.between(from, to, (time - begin) / (hop.time - begin));
      context.beginPath();
      context.arc(x, y, 3.5, 0, 2 * Math.PI);
      context.fillStyle = ink.accent;
      context.fill();
    }
  },

  drawPeers(context, moment, reached) {
    const {places, isNamed, radius} = this.layout;
    const expected = moment.expected(view.channel);
    const looks = record.peers.map((_, index) => lookOf(moment, index, expected, reached));
    looks.forEach((look, index) => drawSign(context, ...places[index], radius, look));
    looks.forEach((look, index) => {
      const [x, y] = places[index];
      const below = y + radius + 13 + (look.chosen ? radius / 1.5 : look.leader ? 3 : 0);
      if (look.behind > 0 && radius >= 4 && !reached) {
        write(context, `\u2212${formatCount(look.behind)}`, x, below, {align: 'center', colour: ink.behind, weight: '600'});
      } else if (isNamed[index] || look.chosen) {
        write(context, shortName(index), x, below, {align: 'center'});
      }
    });
  },

  // The peer at a place on the canvas, or the next one within a finger's width; -1: none.
  at(x, y) {
    let found = -1;
    let best = 22 ** 2;
    this.layout?.places.forEach(([px, py], index) => {
      const distance = (px - x) ** 2 + (py - y) ** 2;
      if (distance < best) [found, best] = [index, distance];
    });
    return found;
  },
};

// What the sign of a peer shows. `reached`: who has the chosen block; null: none is chosen.
function lookOf(moment, index, expected, reached) {
  const progress = moment.progress(view.channel, index);
  const {kind} = record.peers[index];
  const state = moment.state(index);
  const behind = progress && state === 'alive' ? expected - progress.height : 0;
  const full = kind === 'orderer' || (reached ? reached.has(index) : progress !== undefined && behind <= 1);
  return {kind, state: state === 'alive' && !progress && kind !== 'orderer' ? 'unknown' : state, full,
          behind: behind > 1 ? behind : 0, leader: state === 'alive' && progress !== undefined && progress.leader, chosen: index === view.peer};
}

function drawLegend() {
  const signs = [
    ['up to date', {kind: 'node', state: 'alive', full: true}],
    ['leader', {kind: 'node', state: 'alive', full: true, leader: true}],
    ['behind', {kind: 'node', state: 'alive', full: false}],
    ...(record.source.live ? ['dead'] : ['stopped', 'unreachable']).map((state) => [state, {kind: 'node', state}]),
    ['not in the channel', {kind: 'node', state: 'unknown'}],
    ['Fabric peer or older Grapevine peer', {kind: 'fabric', state: 'alive', full: true}],
    ['orderer', {kind: 'orderer', state: 'alive', full: true}],
  ];
  const seen = new Set(record.peers.map((peer) => peer.kind));
  document.getElementById('legend').replaceChildren(...signs.filter(([, look]) => seen.has(look.kind) || look.kind === 'node').map(([text, look]) => {
    const canvas = document.createElement('canvas');
    const item = make('li', {}, canvas, text);
    requestAnimationFrame(() => paint(canvas, (context, width, height) => drawSign(context, width / 2, height / 2, 5, look)));
    return item;
  }));
}
