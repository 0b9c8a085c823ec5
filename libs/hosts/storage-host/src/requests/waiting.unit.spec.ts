import { defineStorageCommand, ONE_KEY, ALL_KEYS, type StorageCommand } from '#libs/commands';
import { MemoryDisk } from '#libs/testing/disk-memory';
import { latin1Bytes } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';
import { OperationsReader } from '#libs/protocol/wire';
import { Call } from '../gateways/call.js';
import { GatewayLink } from '../gateways/gateway-link.js';
import { STORAGE_DEFAULTS, type StorageOptions } from '../context/options.js';
import { DEFAULT_STORE, MIB, StorageBench } from '../storage-bench.support.spec.js';
import { maxWaitingBytes, WaitingOperations } from './waiting-operations.js';
import { keyName } from '../stores/key-name.js';

/** A node with a command that waits until the test opens the gate, and then appends its second argument to its key. */
function bench(options: Partial<StorageOptions> = {}, disk?: Disk) {
  const gate = { isOpen: false };
  const slow = defineStorageCommand({
    id: 3998,
    name: 'slow',
    arity: -2,
    flags: ['write'],
    keys: ONE_KEY,
    notifications: { stored: 'append' },
    group: 'generic',
    since: '1.0.0',
    summary: 'Waits.',
    complexity: 'O(1)',
    keyAccess: [['RW', 'update']],
    arguments: [{ name: 'key', type: 'key' }],
    route: 'key',
    execute: (context) => {
      context.reply.simple('half a reply');
      if (!gate.isOpen) return 'wait-key';
      context.reply.length -= '+half a reply\r\n'.length;
      context.reply.simple('done');
      return 'done';
    },
  } as Parameters<typeof defineStorageCommand>[0]) as StorageCommand;
  const slowAll: StorageCommand = { ...slow, id: 3999, name: 'slowall', keys: ALL_KEYS };
  const parts = new StorageBench(4, MIB, [slow, slowAll]);
  const host = parts.node('s1', options, disk);
  parts.publishTable();
  const wake = (key: string): void => {
    gate.isOpen = true;
    const bytes = latin1Bytes(key);
    host.wake(keyName(0, 0, bytes, 0, bytes.length));
    parts.network.settle();
  };
  return { bench: parts, host, gate, gateway: parts.gateway(), wake, time: parts.time };
}

describe('operations that wait', () => {
  it('let other keys go on, and hold later ones of their key back', () => {
    const { gateway, wake } = bench();
    expect(gateway.call(['slow', 'a'], ['set', 'a', '1'], ['set', 'b', '1'], ['get', 'a'])).toEqual(['+OK\r\n']);
    expect(gateway.call(['get', 'a'], ['get', 'b'])).toEqual(['$1\r\n1\r\n']);
    gateway.replies.length = 0;
    wake('a');
    expect(gateway.replies.map(({ id, text }) => [id, text])).toEqual([
      [1, '+done\r\n'],
      [2, '+OK\r\n'],
      [4, '$1\r\n1\r\n'],
      [5, '$1\r\n1\r\n'],
    ]);
  });

  it('stay in one trace, which shows the wait', () => {
    const { gateway, wake, bench: parts } = bench();
    gateway.call(['slow', 'a'], { command: ['get', 'a'], trace: new Uint8Array(24).fill(1) });
    const steps = () => parts.telemetry.spans.map(({ name, isEnded }) => `${name.slice('storage.'.length)} ${isEnded}`);
    expect(steps()).toEqual(['operation false', 'queue true', 'execute true', 'wait false']);
    wake('a');
    expect(steps()).toEqual(['operation true', 'queue true', 'execute true', 'wait true', 'execute true']);
  });

  it('wait again where nothing has changed', () => {
    const { gateway, host, gate, wake } = bench();
    gateway.call(['slow', 'a'], ['get', 'a']);
    host.wake('0/0/a');
    expect(gateway.replies).toHaveLength(0);
    expect(gate.isOpen).toBe(false);
    wake('a');
    expect(gateway.replies.map(({ text }) => text)).toEqual(['+done\r\n', '$-1\r\n']);
    wake('a');
    expect(gateway.replies).toHaveLength(2);
  });

  it('have no copy of their partition’s filter made, which gateways would take for one with their keys', () => {
    const { gateway, bench: parts, wake } = bench();
    const key = parts.keyIn(1);
    const copies = (): string[] =>
      gateway.call(
        { command: ['hc.filtercopy', '-'], partition: 1 },
        { command: ['hc.filtercopy', '-'], partition: 2 },
      );
    gateway.call(['slow', key]);
    expect(copies()).toEqual([expect.stringMatching(/^-BUSY/), '$-1\r\n']);
    wake(key);
    expect(copies()).toEqual(['$-1\r\n', '$-1\r\n']);
  });

  it('let the filters of other stores in their partition be copied', () => {
    const { gateway, bench: parts } = bench();
    parts.stores = [DEFAULT_STORE, { ...DEFAULT_STORE, id: 1, name: 'other' }];
    parts.publishTable();
    gateway.call(['slow', parts.keyIn(1)]);
    expect(gateway.call({ command: ['hc.filtercopy', '-'], store: 1, partition: 1 })).toEqual(['$-1\r\n']);
  });

  it('hold back operations of several keys that share one of theirs', () => {
    const { gateway, bench: parts, wake } = bench();
    const [one, two] = [parts.keyIn(1), parts.keyIn(1, 100)];
    expect(gateway.call(['slow', two], ['mget', one, two])).toEqual([]);
    wake(two);
    expect(gateway.replies.map(({ text }) => text)).toEqual(['+done\r\n', '*2\r\n$-1\r\n$-1\r\n']);
  });

  it('hold back later operations of any of their keys, and what waits behind those', () => {
    const { gateway, bench: parts, wake } = bench();
    const [a, b, c, d] = [0, 100, 200, 300].map((from) => parts.keyIn(1, from));
    expect(gateway.call(['slowall', a, b], ['set', b, '1'], ['slowall', c, d], ['set', d, '2'])).toEqual([]);
    expect(gateway.call(['mget', b, d], ['set', a, '3'], ['get', c])).toEqual([]);
    wake(d);
    expect(gateway.replies.map(({ id, text }) => [id, text])).toEqual([
      [1, '+done\r\n'],
      [2, '+OK\r\n'],
      [3, '+done\r\n'],
      [4, '+OK\r\n'],
      [5, '*2\r\n$1\r\n1\r\n$1\r\n2\r\n'],
      [6, '+OK\r\n'],
      [7, '$-1\r\n'],
    ]);
  });

  it('hold all keys, however many there are', () => {
    const { gateway, wake } = bench();
    const keys = Array.from({ length: 200 }, (_, i) => `{k}${i}`);
    expect(gateway.call(['slowall', ...keys], ['get', keys[199]])).toEqual([]);
    wake(keys[0]);
    expect(gateway.replies).toHaveLength(2);
  });

  it('do not wait for longer because they have been woken', () => {
    const { gateway, host, time, wake } = bench();
    gateway.call(['slow', 'a']);
    time.advance(1500);
    host.wake('0/0/a');
    time.advance(600);
    wake('a');
    expect(gateway.replies).toHaveLength(0);
  });

  it('are sent back when the partition goes', () => {
    const { gateway, bench: parts, wake } = bench();
    parts.node('s2');
    const key = parts.keyIn(1);
    gateway.call(['slow', key], ['get', key]);
    parts.plan(1, { owner: 's2', epoch: 2 });
    parts.publishTable();
    expect(gateway.replies.map(({ text }) => text)).toEqual(['stale', 'stale']);
    wake(key);
    expect(gateway.replies).toHaveLength(2);
  });

  it('are forgotten when their gateway has given them up or gone', () => {
    const { gateway, bench: parts, wake, time, host } = bench();
    gateway.call(['slow', 'a']);
    time.advance(1500);
    gateway.call(['get', 'a']);
    time.advance(600);
    wake('a');
    expect(gateway.replies.map(({ text }) => text)).toEqual(['$-1\r\n']);
    const other = bench();
    other.gateway.call(['slow', 'a']);
    other.time.advance(2100);
    other.wake('a');
    expect(other.gateway.replies).toHaveLength(0);
    const third = bench();
    third.gateway.call(['slow', 'a']);
    third.bench.gateway('s1', 2).call(['get', 'b']);
    third.wake('a');
    expect(third.gateway.replies).toHaveLength(0);
    expect(parts.hosts.get('s1')).toBe(host);
  });

  it('go on when those before them have been given up, and hold nothing back any more', () => {
    const { gateway, time } = bench();
    gateway.call(['slowall', 'a', 'b']);
    time.advance(1_500);
    expect(gateway.call(['get', 'b'], ['slow', 'b'], ['set', 'b', '1'])).toEqual([]);
    time.advance(600);
    expect(gateway.replies.map(({ text }) => text)).toEqual(['$-1\r\n']);
    time.advance(1_500);
    expect(gateway.call(['get', 'b'])).toEqual(['$-1\r\n']);
  });

  it('are refused for what waits to be durable as they are woken, not for what waited with the last frame', () => {
    const disk = new MemoryDisk({ runLater: (turn) => turn() });
    const persistence = { sync: 'everysec', segmentBytes: MIB, checkpointBytes: 64 * MIB } as const;
    const { gateway, host, wake } = bench({ persistence }, disk);
    let isFull = false;
    Object.defineProperty(host.persistence?.log, 'isFull', { get: () => isFull });
    const busy = expect.stringMatching(/^-BUSY/);
    expect(gateway.call(['slow', 'a'], ['slow', 'b'])).toEqual([]);
    isFull = true;
    expect(gateway.call(['get', 'c'])).toEqual([busy]);
    isFull = false;
    wake('a');
    isFull = true;
    wake('b');
    expect(gateway.replies.map(({ text }) => text)).toEqual([busy, '+done\r\n', busy]);
  });

  describe('by themselves', () => {
    const { bench: parts, gateway } = bench();
    const link = new GatewayLink('r', 1, MIB, () => true);
    const sources = { commands: parts.table, stores: new Map(), options: STORAGE_DEFAULTS };
    const call = new Call(sources);
    const reader = new OperationsReader();
    let waiting: WaitingOperations;
    const add = (key: string, latestMs = 1_000): string | undefined => {
      reader.open(gateway.encode([['set', key, 'x'.repeat(20_000)]]));
      reader.advance();
      call.take(reader, undefined);
      return waiting.add(call, link, { deadlineMs: 1_000, latestMs });
    };
    beforeEach(() => {
      waiting = new WaitingOperations(new Call(sources), () => 50_000);
    });

    it('may be larger than all that may wait together, where nothing else waits', () => {
      waiting = new WaitingOperations(new Call(sources), () => 10_000);
      expect([add('a'), add('b')]).toEqual(['0/0/a', undefined]);
      expect(waiting.take('0/0/a')).toHaveLength(1);
      expect(add('b')).toBe('0/0/b');
    });

    it('may have more time, up to their own limit, which their gateways are told when the rest is short', () => {
      add('a', 2_000);
      add('b', 2_000);
      expect(waiting.prolong('0/0/a', 900)).toEqual([]);
      expect(waiting.prolong('0/0/a', 1_500)).toEqual([link]);
      waiting.expire(1_200);
      expect([waiting.has('0/0/a'), waiting.has('0/0/b')]).toEqual([true, false]);
      expect(waiting.prolong('0/0/a', 2_500)).toEqual([link]);
      expect(waiting.prolong('0/0/a', 3_000)).toEqual([]);
      waiting.expire(2_001);
      expect(waiting.isEmpty).toBe(true);
    });
  });

  it('are answered BUSY where more than four of the longest values wait, or half of what the node has', () => {
    expect(maxWaitingBytes(64 * MIB, 1024 * MIB)).toBe(256 * MIB);
    expect(maxWaitingBytes(512 * MIB, 1024 * MIB)).toBe(512 * MIB);
    expect(maxWaitingBytes(64 * MIB, 32 * MIB)).toBe(64 * MIB);
    const { gateway } = bench({ maxValueBytes: 32 * MIB });
    const large = new Uint8Array(20 * MIB);
    for (let i = 0; i < 6; i++) expect(gateway.call({ command: ['slow', 'a', large] })).toEqual([]);
    expect(gateway.call({ command: ['slow', 'a', large] }, ['get', 'b'])).toEqual([
      expect.stringMatching(/^-BUSY too much waits at the storage node/),
      '$-1\r\n',
    ]);
  });
});
