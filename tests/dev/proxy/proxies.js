// Runs nginx or HAProxy before gRPC servers, with the settings of docs/reference/proxies.md. Both end TLS and begin it anew.
'use strict';
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const net = require('node:net');
const os = require('node:os');
const path = require('node:path');

// A route has the `socket` and `address` at which the proxy accepts clients, the server's `port`, the server's folder
// `tls`, and the number of `calls` after which a connection is retired.

// Returns a listening socket. The proxy inherits it, so no other program can take its port.
async function listen(...where) {
  const socket = net.createServer().listen(...where);
  await once(socket, 'listening');
  return socket;
}

// The route's socket is descriptor 3 of a proxy, and one for commands is descriptor 4.
const nginx = {
  name: 'nginx',
  configuration: (folder, { address, port, tls, calls }) => `
    daemon off; pid ${folder}/pid; error_log stderr notice;
    events {}
    http {
      access_log off;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${folder}/${use};`).join(' ')}
      upstream only { server 127.0.0.1:${port}; keepalive 32; }
      server {
        listen ${address} ssl http2;
        ssl_certificate ${tls}/server.crt; ssl_certificate_key ${tls}/server.key;
        keepalive_requests ${calls};
        client_max_body_size 0; client_body_timeout 1d;
        location / {
          grpc_pass grpcs://only; grpc_next_upstream off;
          grpc_ssl_verify on; grpc_ssl_name localhost; grpc_ssl_trusted_certificate ${tls}/ca.crt;
          grpc_buffer_size 64k; grpc_read_timeout 1d; grpc_send_timeout 1d;
        }
      }
    }`,
  arguments: ['-e', 'stderr', '-c'],
  started: /start worker process \d+/,
  reload: (proxy) => proxy.process.kill('SIGHUP'),
  reloaded: /gracefully shutting down/,
};

// HAProxy 2.6 cannot limit the calls of a connection, so only its reloads retire them. It sends no ALPN to the server.
const haproxy = {
  name: 'haproxy',
  configuration: (folder, { port, tls }) => `
    global
      maxconn 200
      tune.bufsize 65536
    listen only
      mode http
      retries 0
      timeout connect 5m
      timeout client 1d
      timeout server 1d
      bind fd@3 ssl crt ${folder}/both.pem alpn h2
      server only 127.0.0.1:${port} ssl proto h2 ca-file ${tls}/ca.crt\n`,
  arguments: ['-W', '-db', '-S', 'fd@4', '-f'],
  started: /Loading success/,
  // A signal would be lost for a moment after each start. The reload ends this connection in one way or another.
  reload: (proxy) => net.connect(proxy.commands).on('error', () => {}).resume().write('reload\n'),
  reloaded: /Loading success/,
};

class Proxy {
  // The proxy is stopped when the test ends.
  static async start(test, kind, route) {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), kind.name));
    const proxy = Object.assign(new Proxy(), { kind, output: '', taken: 0, reloads: 0, commands: `${folder}/commands` });
    fs.writeFileSync(`${folder}/both.pem`, ['crt', 'key'].map((end) => fs.readFileSync(`${route.tls}/server.${end}`)).join(''));
    fs.writeFileSync(`${folder}/configuration`, kind.configuration(folder, route));
    const sockets = [route.socket, await listen(`${folder}/socket`)];
    fs.renameSync(`${folder}/socket`, proxy.commands); // Closing the socket here would remove its file.
    proxy.process = spawn(kind.name, [...kind.arguments, `${folder}/configuration`], {
      env: { ...process.env, NGINX: '3;' },
      stdio: ['ignore', 'ignore', 'pipe', ...sockets.map((socket) => socket._handle.fd)],
    });
    for (const socket of sockets) socket.close();
    proxy.closed = once(proxy.process, 'close');
    proxy.process.stderr.on('data', (text) => (proxy.output += text));
    test.after(() => proxy.stop());
    await proxy.says(kind.started);
    return proxy;
  }

  async says(pattern) {
    for (let isClosed = false; !pattern.test(this.output.slice(this.taken)); ) {
      if (isClosed) throw new Error(`${this.kind.name} has ended without ${pattern}:\n${this.output}`);
      await Promise.race([once(this.process.stderr, 'data'), this.closed.then(() => (isClosed = true))]);
    }
  }

  async reload() {
    this.taken = this.output.length;
    this.kind.reload(this);
    await this.says(this.kind.reloaded);
    ++this.reloads;
  }

  async stop() {
    this.process.kill('SIGTERM');
    await this.closed;
  }
}

module.exports = { Proxy, haproxy, listen, nginx };
