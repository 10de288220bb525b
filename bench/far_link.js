// A TCP proxy on loopback that delays what it carries. It has no limit of bandwidth, and no slow start.
'use strict';
const { once } = require('node:events');
const net = require('node:net');
const { setTimeout: delay } = require('node:timers/promises');

const HANDSHAKES = 2; // A new connection costs the round trips of TCP and TLS.
const REQUEST_BYTES = 500; // A request has a certificate, and the other frames of HTTP/2 are smaller.

// `rounds` is the length of the longest chain of handshakes and requests in which each was sent after an answer to the one before.
async function startFarLink(port, milliseconds) {
  const link = { rounds: 0, bytes: 0 };
  const server = net.createServer({ noDelay: true }, async (near) => {
    let round = link.rounds + HANDSHAKES;
    const far = net.connect({ host: '127.0.0.1', port, noDelay: true });
    for (const [one, other] of [[near, far], [far, near]]) one.on('error', () => {}).on('close', () => other.destroy());
    await delay(HANDSHAKES * milliseconds);
    link.rounds = Math.max(link.rounds, round);
    near.on('data', async (data) => {
      const begun = data.length > REQUEST_BYTES ? link.rounds + 1 : 0;
      await delay(milliseconds / 2);
      round = Math.max(round, begun);
      far.write(data);
    });
    far.on('data', async (data) => {
      const answered = round;
      await delay(milliseconds / 2);
      link.rounds = Math.max(link.rounds, answered);
      link.bytes += data.length;
      near.write(data);
    });
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return Object.assign(link, { address: `127.0.0.1:${server.address().port}` });
}

module.exports = { startFarLink };
