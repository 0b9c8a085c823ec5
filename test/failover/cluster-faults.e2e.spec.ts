// The behaviour that clients see while a gateway dies and while processes stop. The tests run in order on one cluster.
import { withRaw } from '../client-cases/target.js';
import type { HyperCacheCluster } from '../support/hypercache.js';
import { encoded, RawConnection, type Printable } from '../support/raw-connection.js';
import type { ServiceProcess } from '../support/service-process.js';
import { until } from '../support/until.js';
import { fileNeeds } from '../support/prerequisites.js';
import { expectAllKeysWork, KEYS, pipelined, startFaultCluster } from './cluster-fault-checks.js';
import { testHotReads } from './hot-read-cases.js';

fileNeeds('nats-server');

let cluster: HyperCacheCluster;

beforeAll(async () => {
  cluster = await startFaultCluster();
}, 120_000);
afterAll(() => cluster?.stop());

const port = (gateway = 0): number => cluster.gateways[gateway].ports.respPort;

testHotReads(() => cluster);

describe('a gateway that is killed', () => {
  it('leaves the other one serving, and restarts on its port', async () => {
    const held = await RawConnection.open(port(0));
    await cluster.gateways[0].kill();
    expect(await held.untilEnd()).toBe('');
    held.close();
    await expectAllKeysWork(port(1));
    const formerPort = port(0);
    await cluster.gateways[0].start();
    expect(port(0)).toBe(formerPort);
    await expectAllKeysWork(port(0));
  });
});

describe('SIGTERM', () => {
  it('makes a gateway become unready, answer the requests in flight and exit with 0', async () => {
    const gateway = cluster.add('gateway', 'gateway-3');
    await gateway.start();
    const raw = await RawConnection.open(gateway.ports.respPort);
    const keys = KEYS.slice(0, 40);
    expect(new Set(await pipelined(raw, keys.map((key) => ['SET', key, 'before'])))).toEqual(new Set(['OK'])); // oxfmt-ignore
    const frozen = cluster.storageNodes[0];
    frozen.signal('SIGSTOP');
    raw.write(Buffer.concat(keys.map((key) => encoded(['APPEND', key, '!']))));
    const observer = await RawConnection.open(gateway.ports.respPort);
    await until('operations are in flight', async () => {
      const info = String(await observer.run('INFO', 'hypercache'));
      return Number(/operations_in_flight:(\d+)/.exec(info)?.[1]) > 0;
    });
    observer.close();
    gateway.signal('SIGTERM');
    await until('the gateway is not ready', async () => (await gateway.admin('/readyz')).status === 503);
    frozen.signal('SIGCONT');
    const replies: Printable[] = [];
    for (let i = 0; i < keys.length; i++) replies.push(await raw.next());
    expect(new Set(replies)).toEqual(new Set([7]));
    expect(await raw.untilEnd()).toBe('');
    raw.close();
    expect(await gateway.whenExited()).toEqual({ code: 0, signal: null });
  });

  it('makes a busy gateway answer every command that it executes', async () => {
    const [gateway] = cluster.gateways;
    const raw = await RawConnection.open(gateway.ports.respPort);
    const count = 5_000;
    raw.write(Buffer.concat(Array.from({ length: count }, () => encoded(['INCR', 'answered']))));
    await raw.next();
    const exit = gateway.terminate();
    const rest = await raw.untilEnd();
    raw.close();
    expect(await exit).toEqual({ code: 0, signal: null });
    const answers = rest.split('\r\n').filter((line) => line !== '');
    for (const [index, answer] of answers.entries()) expect(answer).toBe(`:${index + 2}`);
    const last = answers.at(-1) ?? ':1';
    expect(await withRaw(port(1), (other) => other.run('GET', 'answered'))).toBe(last.slice(1));
  });

  it('ends storage nodes and the coordinator with 0 while a client works', async () => {
    const raw = await RawConnection.open(port(1));
    for (const service of [...cluster.storageNodes, cluster.coordinator]) {
      const exit = service.terminate();
      raw.write(Buffer.concat(KEYS.map((key) => encoded(['GET', key]))));
      for (let i = 0; i < KEYS.length; i++) await raw.next();
      expect(await exit).toEqual({ code: 0, signal: null });
      expect(failureLines(service)).toEqual([]);
    }
    raw.close();
    expect(await cluster.gateways[1].terminate()).toEqual({ code: 0, signal: null });
  });
});

const failureLines = (service: ServiceProcess): string[] =>
  service.log().filter(({ level }) => level === 'ERROR').map(({ message }) => message); // oxfmt-ignore
