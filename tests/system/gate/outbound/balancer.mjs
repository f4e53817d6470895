// balancer.mjs CERTIFICATE KEY ORIGIN: a load balancer that accepts HTTP/2 over TLS, and forwards
// requests to ORIGIN. It prints its port. It adds the header x-connection, with a number for each
// connection. Requests for /hang get no response. A line on its input makes the open connections
// stop responding, as in a failover. The balancer confirms this with a line.
import fs from "node:fs";
import http from "node:http";
import http2 from "node:http2";
import net from "node:net";

const [cert, key] = process.argv.slice(2, 4).map((path) => fs.readFileSync(path));
const origin = process.argv[4];
const open = [];

function forward(request, response) {
  if (request.url === "/hang") {
    return;
  }
  const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => name[0] !== ":"));
  Object.assign(headers, { "x-connection": request.socket.remotePort });
  const inner = http.request(origin + request.url, { method: request.method, headers, agent: false });
  inner.on("response", (answer) => answer.pipe(response.writeHead(answer.statusCode)));
  inner.on("error", () => response.destroy());
  request.pipe(inner);
}

const server = http2.createSecureServer({ cert, key }, forward);
server.listen(0, "127.0.0.1", () => {
  const front = net.createServer((client) => {
    const inner = net.connect(server.address().port, "127.0.0.1");
    for (const socket of [client, inner]) {
      socket.on("error", () => {});
    }
    client.pipe(inner).pipe(client);
    open.push([client, inner]);
  });
  front.listen(0, "127.0.0.1", () => console.log(front.address().port));
});

process.stdin.on("data", () => {
  for (const [client, inner] of open.splice(0)) {
    client.unpipe(inner);
    inner.unpipe(client);
  }
  console.log("failed over");
});
process.stdin.on("end", () => process.exit());
