// Numbers, times and names as people read them.
const counts = new Intl.NumberFormat('en-US', {maximumFractionDigits: 0});
const formatCount = (number) => counts.format(number);

function formatBytes(bytes) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let unit = 0;
  for (; bytes >= 1000 && unit < units.length - 1; unit++) bytes /= 1000;
  return `${bytes.toFixed(unit > 0 && bytes < 10 ? 1 : 0)} ${units[unit]}`;
}

function formatDuration(milliseconds) {
  if (milliseconds < 10) return `${milliseconds.toFixed(1)} ms`;
  if (milliseconds < 1000) return `${milliseconds.toFixed(0)} ms`;
  const seconds = milliseconds / 1000;
  if (seconds < 60) return `${seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds / 60) % 60} min`;
}

// Simulated time counts from the start of the run; a live network has the clock on the wall.
function formatTime(time, exact = false) {
  if (record.source.live) return new Date(record.source.started + time).toLocaleTimeString('en-GB');
  const seconds = Math.max(0, time) / 1000;
  const rest = (seconds % 60).toFixed(exact ? 3 : 1).padStart(exact ? 6 : 4, '0');
  return `${Math.floor(seconds / 60)}:${rest}`;
}

// "peer0.org1.example.com:7051" is peer0, and "127.0.0.1:7051" is :7051, but the only orderer is just that.
function shortName(peer) {
  const name = record.peers[peer]?.name ?? '?';
  const port = name.match(/^(?:[\d.]+|\[.*\]|localhost)(:\d+)$/);
  if (!port) return name.split(/[.:]/)[0];
  const isOrderer = ({kind}) => kind === 'orderer';
  return isOrderer(record.peers[peer]) && record.peers.filter(isOrderer).length === 1 ? 'orderer' : port[1];
}

// Returns a name that also tells peers of different organisations apart.
function fullName(peer) {
  const {organization} = record.peers[peer] ?? {};
  return organization ? `${shortName(peer)} (${organization})` : shortName(peer);
}
