// The official TypeScript client against a node's URL, and against `iridium mcp` with server-everything. See scripts/mcp-test.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StdioClientTransport } from '@modelcontextprotocol/sdk/client/stdio.js';
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';
import { ElicitRequestSchema } from '@modelcontextprotocol/sdk/types.js';

const [url, iridium] = process.argv.slice(2);
const asked = [];

async function connect(transport) {
  const client = new Client({ name: 'test', version: '1' }, { capabilities: { elicitation: {} } });
  client.setRequestHandler(ElicitRequestSchema, ({ params }) => {
    asked.push(params.message);
    return { action: params.message.includes('13') ? 'decline' : 'accept' };
  });
  // Anything on standard output that is not a message is an error.
  if (transport instanceof StdioClientTransport)
    client.onerror = error => { throw error; };
  await client.connect(transport);
  return client;
}

const run = async (client, code) => (await client.callTool({ name: 'python', arguments: { code } })).content[0].text;

// The client checks a result against the schema that the list has given it.
const http = await connect(new StreamableHTTPClientTransport(new URL(url)));
await http.listTools();
const sum = await http.callTool({ name: 'test_add', arguments: { first: { x: 1, y: 2 }, second: { x: 3, y: 4 } } });
assert.deepEqual(sum.structuredContent, { result: { x: 4, y: 6 } });
assert.equal(await run(http, 'sum(range(10))'), '45');
await http.close();

const everything = {
  command: 'sh',
  args: ['-c', 'echo $$ >everything.pid; exec mcp-server-everything'],
  requireApproval: ['get-sum'],
};
writeFileSync('servers.json', JSON.stringify({ mcpServers: { everything }, iridium: { limits: { 'host-call-timeout': '8s' } } }));
const start = () => connect(new StdioClientTransport({
  command: iridium,
  args: ['mcp', '--config', 'servers.json', '--data-root-dir', 'stdio', '--http-port', '0'],
  env: { ...process.env, NODE_SECRET: 'hidden' },
}));

let stdio = await start();
// A cell waits for a server that is starting. A list goes on without its tools.
assert.equal(await run(stdio, 'kept = echo(message="hi")\nkept'), "'Echo: hi'");
assert.match((await stdio.listTools()).tools[0].description, /def get_structured_content\(/);
assert.equal(await run(stdio, '"temperature" in get_structured_content(location="Chicago")'), 'True');
assert.equal(await run(stdio, '"NODE_SECRET" in get_env()'), 'False');
assert.match(await run(stdio, 'get_sum(a=2, b=3)'), /is 5/);
assert.match(await run(stdio, 'get_sum(a=13, b=3)'), /HostRejected/);
assert.equal(asked.length, 2);

// A server that hangs and then dies gives an exception, and is started again.
const server = Number(readFileSync('everything.pid'));
process.kill(server, 'SIGSTOP');
assert.match(await run(stdio, 'echo(message="hangs")'), /HostTimeout/);
process.kill(server, 'SIGKILL');
for (let attempt = 0; await run(stdio, 'echo(message="again")') !== "'Echo: again'"; attempt++)
  assert.ok(attempt < 5, 'The server was not started again.');
await stdio.close();

stdio = await start();
assert.equal(await run(stdio, 'kept'), "'Echo: hi'");
await stdio.close();
console.log('done');
