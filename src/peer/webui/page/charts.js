// Heights, latencies and traffic over time.
const MARGIN = {left: 46, right: 8, top: 8, bottom: 16};

// lines: {points: [[time, value], ...], colour, width, dash}; band: [[time, low, high], ...]; text: how a value reads.
function drawChart(canvas, {from, to, lines, band = [], logarithmic = false, text}) {
  paint(canvas, (context, width, height) => {
    const values = [...lines.flatMap((line) => line.points.map((point) => point[1])), ...band.flatMap((point) => point.slice(1))]
      .filter(Number.isFinite);
    if (values.length === 0) return write(context, 'Nothing yet', width / 2, height / 2, {align: 'center'});
    const scale = logarithmic ? (value) => Math.log10(Math.max(0.1, value)) : (value) => value;
    const [low, high] = boundsOf(values, scale, logarithmic);
    const x = (time) => MARGIN.left + (time - from) / Math.max(1, to - from) * (width - MARGIN.left - MARGIN.right);
    const y = (value) => height - MARGIN.bottom - (scale(value) - low) / (high - low) * (height - MARGIN.top - MARGIN.bottom);
    drawAxes(context, {width, height, from, to, low, high, logarithmic, y, text});
    context.save();
    context.beginPath();
    context.rect(MARGIN.left, 0, width - MARGIN.left - MARGIN.right, height);
    context.clip();
    if (band.length > 1) {
      context.beginPath();
      for (const [time, , most] of band) context.lineTo(x(time), y(most));
      for (const [time, least] of band.toReversed()) context.lineTo(x(time), y(least));
      context.fillStyle = ink.accent;
      context.globalAlpha = 0.18;
      context.fill();
      context.globalAlpha = 1;
    }
    for (const line of lines) {
      context.beginPath();
      for (const [time, value] of line.points) context.lineTo(x(time), y(value));
      context.strokeStyle = line.colour;
      context.lineWidth = line.width ?? 1.5;
      context.setLineDash(line.dash ?? []);
      context.stroke();
    }
    context.setLineDash([]);
    context.fillStyle = ink.ink;
    context.fillRect(x(view.time) - 0.5, MARGIN.top, 1, height - MARGIN.top - MARGIN.bottom);
    context.restore();
  });
}

function boundsOf(values, scale, logarithmic) {
  let low = Infinity;
  let high = -Infinity;
  for (const value of values) {
    low = Math.min(low, scale(value));
    high = Math.max(high, scale(value));
  }
  if (logarithmic) return [Math.floor(low), Math.max(Math.floor(low) + 1, Math.ceil(high))];
  return high > low ? [low, high] : [Math.max(0, low - 1), high + 1];
}

function drawAxes(context, {width, height, from, to, low, high, logarithmic, y, text}) {
  const ticks = logarithmic ? Array.from({length: high - low + 1}, (_, i) => 10 ** (low + i)) : [low, (low + high) / 2, high];
  context.fillStyle = ink.line;
  for (const tick of ticks) {
    context.fillRect(MARGIN.left, Math.round(y(tick)), width - MARGIN.left - MARGIN.right, 1);
    write(context, text(tick), MARGIN.left - 6, y(tick) + 4, {align: 'right'});
    context.fillStyle = ink.line;
  }
  write(context, formatTime(from), MARGIN.left, height - 2);
  write(context, formatTime(to), width - MARGIN.right, height - 2, {align: 'right'});
}

// What the charts show of a range of time; made anew only when something of it is another.
const past = {
  key: '',
  moment: new Moment(),

  read(from, to) {
    const key = [record.version, view.channel, view.peer, from, to].join();
    if (key === this.key) return this;
    this.key = key;
    [this.heights, this.chosen, this.rates] = [[], [], []];
    this.latencies = ways.latencies(view.channel, from, to);
    const columns = 240;
    let before = null;
    for (let column = 0; column <= columns; column++) {
      const time = from + (to - from) * column / columns;
      const moment = this.moment.seek(time);
      this.readHeights(moment, time);
      const bytes = moment.traffic.reduce((sum, row) => sum + (row ? row[3] : 0), 0);
      if (before && time - before.time < 1000) continue;  // messages come in bursts
      if (before) this.rates.push([time, (bytes - before.bytes) * 1000 / (time - before.time)]);
      before = {time, bytes};
    }
    return this;
  },

  readHeights(moment, time) {
    let low = Infinity;
    let high = 0;
    for (const row of moment.channels[view.channel] ?? []) {
      if (!row || moment.state(row[1]) !== 'alive') continue;
      low = Math.min(low, row[3]);
      high = Math.max(high, row[3]);
    }
    if (high > 0) this.heights.push([time, low, high]);
    const chosen = moment.progress(view.channel, view.peer);
    if (chosen) this.chosen.push([time, chosen.height]);
  },
};

function drawCharts() {
  const [from, to] = shownRange();
  const {heights, chosen, rates, latencies} = past.read(from, to);
  const chosenLine = {points: chosen, colour: ink.behind, width: 2};
  drawChart(document.getElementById('heights'), {
    from, to, band: heights, text: formatCount,
    lines: [{points: heights.map(([time, , high]) => [time, high]), colour: ink.accent}, chosenLine],
  });
  drawChart(document.getElementById('latencies'), {
    from, to, logarithmic: true, text: formatDuration,
    lines: [{points: latencies.map(([time, , most]) => [time, most]), colour: ink.behind, dash: [4, 3]},
            {points: latencies.map(([time, half]) => [time, half]), colour: ink.accent}],
  });
  drawChart(document.getElementById('rates'), {from, to, text: (value) => `${formatBytes(value)}`, lines: [{points: rates, colour: ink.accent}]});
}

function nameCharts() {
  const chosen = view.peer >= 0 ? `; thick: ${shortName(view.peer)}` : '';
  setText('heights-title', `Height: from the last peer to the first${chosen}`);
  setText('latencies-title', 'Until half of the peers had a block; dashes: 95 %');
  setText('rates-title', record.source.live ? 'Bytes per second, sent and received here' : 'Bytes per second, all peers');
}
