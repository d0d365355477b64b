// The client that the conformance suite tests: `iridium mcp` with the suite's server, whose tools a cell calls. See scripts/mcp-test.
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StdioClientTransport } from '@modelcontextprotocol/sdk/client/stdio.js';

const [iridium, url] = process.argv.slice(2);
const cells = { tools_call: 'add_numbers(a=2, b=3)', 'sse-retry': 'test_reconnection()' };
const folder = mkdtempSync('wrapper-');
writeFileSync(`${folder}/servers.json`, JSON.stringify({ mcpServers: { suite: { url } } }));

const client = new Client({ name: 'test', version: '1' });
await client.connect(new StdioClientTransport({
  command: iridium,
  args: ['mcp', '--config', `${folder}/servers.json`, '--data-root-dir', folder, '--http-port', '0'],
  env: process.env,
}));
const code = cells[process.env.MCP_CONFORMANCE_SCENARIO] ?? 'search_tools("")';
const result = await client.callTool({ name: 'python', arguments: { code } });
await client.close();
assert.doesNotMatch(result.content[0].text, /Error|unavailable/);
