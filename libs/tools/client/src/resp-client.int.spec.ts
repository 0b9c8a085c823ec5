import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { RespClient } from './resp-client.js';

const bulk = (text) => `$${text.length}\r\n${text}\r\n`;

it('names a node that stays busy once, and none that was busy only for a moment', async () => {
  const reports = ['storage-1=script,gateway-1=garbage', 'storage-1=script', 'storage-1=records,storage-2=expiry'];
  let waiting;
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (request) => {
      if (!request.includes('CLUSTER')) waiting = socket;
      else if (reports.length > 0) socket.write(bulk(`hypercache_busy_nodes:${reports.shift()}\r\n`));
      else waiting.write(':7\r\n');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const notices = [];
  const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const client = new RespClient(address, undefined, (notice) => notices.push(notice));
  try {
    await client.open({});
    expect(await client.run('DBSIZE')).toBe(7);
    expect(notices).toEqual(['Waiting for storage-1, which is busy with long work (script).']);
  } finally {
    client.close();
    server.close();
  }
}, 60_000);
