// The time line: play, pause, step, and faults marked on it.
const SPEEDS = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30, 100];
const WINDOWS = [[300000, '5 minutes'], [3600000, 'an hour'], [Infinity, 'everything']];
const THUMB = 7;  // half of the slider's thumb, which style.css sizes

const view = {
  time: 0,
  playing: true,  // a live view that plays at the end of the time line follows what happens
  speed: 1,
  window: WINDOWS[0][0],
  until: Infinity,  // where playing stops: the end of a block's way
  silent: false,  // the node does not answer
  channel: 0,
  peer: -1,
  block: null,
};

const isAtEnd = () => view.time >= record.time;

function shownRange() {
  const {live} = record.source;
  return [live && view.window < record.time ? record.time - view.window : 0, Math.max(1, record.time)];
}

function goTo(time) {
  const [from, to] = shownRange();
  view.playing = false;
  view.until = Infinity;
  if (time < from) chooseWindow(Infinity);
  view.time = Math.min(time, to);
  refresh();
}

function togglePlay() {
  if (view.playing) return goTo(view.time);
  view.playing = true;
  if (isAtEnd() && !record.source.live) view.time = 0;
  refresh();
}

function followLive() {
  Object.assign(view, {playing: true, until: Infinity, speed: 1, time: record.time});
  refresh();
}

// To the next or last moment at which something happened: a block's hop while one is chosen, else an event, or somebody
// came or went.
function step(direction) {
  const hops = view.block === null ? null : ways.of(view.channel, view.block).map((hop) => [hop.time]);
  const times = (hops ? [hops] : [record.events, record.states]).map((rows) => {
    let place = placeAfter(rows, view.time);
    if (direction < 0) {
      place--;
      while (place >= 0 && rows[place][0] >= view.time) place--;
    }
    return rows[place]?.[0];
  }).filter((time) => time !== undefined);
  const edge = direction < 0 ? 0 : record.time;
  goTo(times.length === 0 ? edge : direction < 0 ? Math.max(...times) : Math.min(...times));
}

function advance(elapsed) {
  if (!view.playing) return;
  const {live} = record.source;
  view.time = Math.min(view.time + elapsed * view.speed, record.time);
  if (view.time >= view.until) return goTo(view.until);
  if (isAtEnd() && !live) view.playing = false;
}

function chooseSpeed(speed) {
  view.speed = SPEEDS.findLast((one) => one <= speed * 1.001) ?? SPEEDS[0];
  document.getElementById('speed').value = String(view.speed);
}

function chooseWindow(milliseconds) {
  view.window = milliseconds;
  document.getElementById('window').value = String(milliseconds);
}

function drawMarks() {
  paint(document.getElementById('marks'), (context, width, height) => {
    const [from, to] = shownRange();
    const x = (time) => THUMB + (Math.min(to, Math.max(from, time)) - from) / (to - from) * (width - 2 * THUMB);
    for (const [time, , severity, , isFault, lasts] of record.events) {
      if (time + lasts < from || (severity === 'info' && !isFault)) continue;
      context.fillStyle = severity === 'error' || isFault ? ink.bad : ink.behind;
      if (isFault) {
        context.globalAlpha = 0.25;
        context.fillRect(x(time), 0, x(time + lasts) - x(time), height);
        context.globalAlpha = 1;
      }
      context.fillRect(x(time) - 1, 0, 2, isFault ? height : height / 3);
    }
  });
}

function showTime() {
  const slider = document.getElementById('time');
  const [from, to] = shownRange();
  [slider.min, slider.max] = [from, to];
  slider.value = view.time;
  const follows = record.source.live && view.playing && isAtEnd();
  const clock = record.source.live ? formatTime(view.time) : `${formatTime(view.time, view.speed < 1)} of ${formatTime(record.time)}`;
  slider.setAttribute('aria-valuetext', clock);
  setText('clock', follows && !view.silent ? `${clock} \u00b7 live` : clock);
  setText('play', view.playing ? 'Pause' : 'Play');
  document.getElementById('follow').hidden = !record.source.live || follows;
  document.getElementById('window-label').hidden = !record.source.live;
  document.getElementById('speed-label').hidden = follows;
}

function prepareTime() {
  const options = (id, entries) => document.getElementById(id).replaceChildren(
    ...entries.map(([value, textContent]) => make('option', {value: String(value), textContent})));
  options('speed', SPEEDS.map((speed) => [speed, speed < 1 ? `1/${Math.round(1 / speed)}` : `${speed}\u00d7`]));
  options('window', WINDOWS);
  const on = (id, type, handle) => document.getElementById(id).addEventListener(type, handle);
  on('play', 'click', togglePlay);
  on('follow', 'click', () => view.block === null ? followLive() : leaveBlock());
  on('back', 'click', () => step(-1));
  on('forward', 'click', () => step(1));
  on('speed', 'change', ({target}) => chooseSpeed(Number(target.value)));
  on('window', 'change', ({target}) => { chooseWindow(Number(target.value)); refresh(); });
  on('time', 'input', ({target}) => {
    goTo(Number(target.value));
    if (record.source.live && isAtEnd()) followLive();
  });
}
