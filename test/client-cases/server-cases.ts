// The server-wide commands that dashboards, backup scripts and cluster clients use.
import { randomBytes } from 'node:crypto';
import { totalmem } from 'node:os';
import { Cluster, Redis } from 'ioredis';
import type { RawConnection } from '../support/raw-connection.js';
import { eventually, until } from '../support/until.js';
import { withRaw, type AskTarget } from './target.js';

const KEYS = Array.from({ length: 100 }, (_, i) => `total:${i}`);
const MONITORED_NUMBERS = `process_id tcp_port uptime_in_seconds connected_clients blocked_clients
  client_recent_max_input_buffer client_recent_max_output_buffer cluster_enabled used_cpu_sys used_cpu_user
  used_cpu_sys_children used_cpu_user_children used_memory used_memory_lua used_memory_peak used_memory_peak_perc
  used_memory_rss used_memory_overhead used_memory_startup used_memory_dataset used_memory_dataset_perc
  used_memory_scripts number_of_cached_scripts total_system_memory maxmemory mem_fragmentation_ratio
  mem_fragmentation_bytes allocator_active allocator_allocated allocator_resident allocator_frag_bytes
  allocator_frag_ratio allocator_rss_bytes allocator_rss_ratio rss_overhead_bytes rss_overhead_ratio
  mem_not_counted_for_evict mem_replication_backlog mem_clients_normal mem_clients_slaves mem_aof_buffer
  active_defrag_running lazyfree_pending_objects loading rdb_bgsave_in_progress rdb_changes_since_last_save
  rdb_current_bgsave_time_sec rdb_last_bgsave_time_sec rdb_last_save_time rdb_last_cow_size aof_enabled
  aof_current_rewrite_time_sec aof_last_rewrite_time_sec aof_rewrite_in_progress aof_rewrite_scheduled aof_current_size
  aof_base_size aof_pending_rewrite aof_buffer_length aof_pending_bio_fsync aof_delayed_fsync aof_last_cow_size
  connected_slaves master_repl_offset second_repl_offset repl_backlog_active repl_backlog_first_byte_offset
  repl_backlog_histlen repl_backlog_size evicted_keys expired_keys expired_stale_perc expired_time_cap_reached_count
  instantaneous_input_kbps instantaneous_output_kbps instantaneous_ops_per_sec keyspace_hits keyspace_misses
  latest_fork_usec migrate_cached_sockets pubsub_channels pubsub_patterns rejected_connections sync_full
  sync_partial_err sync_partial_ok total_commands_processed total_connections_received total_net_input_bytes
  total_net_output_bytes slave_expires_tracked_keys active_defrag_hits active_defrag_misses active_defrag_key_hits
  active_defrag_key_misses`.split(/\s+/);
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

async function infoOf(raw: RawConnection, ...sections: string[]): Promise<Record<string, string>> {
  const lines = String(await raw.run('INFO', ...sections)).matchAll(/^([^:#\r\n]+):(.*)$/gm);
  return Object.fromEntries([...lines].map(([, field, value]) => [field, value]));
}

export function serverCases(target: AskTarget): void {
  const connected = (body: (raw: RawConnection) => Promise<void>): Promise<void> =>
    withRaw(target().respPorts[0], body);

  /** Runs a body with a connection to each primary that a cluster client would use. */
  async function atPrimaries(body: (primaries: Redis[], client: Redis | Cluster) => Promise<void>): Promise<void> {
    const port = target().respPorts.at(-1) as number;
    const client = target().mode === 'cluster' ? new Cluster([{ host: '127.0.0.1', port }]) : new Redis(port);
    try {
      await client.ping();
      await body(client instanceof Cluster ? client.nodes('master') : [client], client);
    } finally {
      client.disconnect();
    }
  }

  describe('within one pipeline', () => {
    async function repliesTo(raw, commands, count = commands.length) {
      raw.write(commands.map((command) => `${command}\r\n`).join(''));
      const replies = [];
      while (replies.length < count) replies.push(await raw.next());
      return replies;
    }

    it('a change of a store does not overtake earlier commands', () =>
      connected(async (raw) => {
        const write = ['STORE CREATE ordered', 'SELECT ordered', 'SET a 1'];
        const change = ['STORE ALTER ordered TTL 90000', 'TTL a', 'SELECT 0', 'STORE DROP ordered'];
        expect(await repliesTo(raw, [...write, ...change])).toEqual(['OK', 'OK', 'OK', 'OK', -1, 'OK', 'OK']);
      }));

    it('CONFIG RESETSTAT keeps the counts of later commands only', () =>
      connected(async (raw) => {
        await repliesTo(raw, ['STRLEN a', 'CONFIG RESETSTAT', 'STRLEN a']);
        expect((await infoOf(raw, 'commandstats')).cmdstat_strlen).toMatch(/^calls=1,/);
      }));

    it('a repeated CLIENT REPLY SKIP skips the next reply', () =>
      connected(async (raw) => {
        const commands = ['CLIENT REPLY SKIP', 'CLIENT REPLY SKIP', 'ECHO skipped', 'ECHO shown'];
        expect(await repliesTo(raw, commands, 1)).toEqual(['shown']);
      }));
  });

  describe('over all primaries', () => {
    it('ioredis counts each key once', () =>
      atPrimaries(async (primaries, client) => {
        await Promise.all(KEYS.map((key) => client.set(key, 'v')));
        expect(sum(await Promise.all(primaries.map((node) => node.dbsize())))).toBe(100);
        expect((await Promise.all(primaries.map((node) => node.keys('*')))).flat().sort()).toEqual(KEYS.toSorted());
      }));

    it('each expiry is notified once', () =>
      atPrimaries(async (primaries, client) => {
        const listeners = primaries.map(({ options }) => new Redis(options.port as number));
        const received: string[] = [];
        try {
          for (const listener of listeners) {
            await listener.config('SET', 'notify-keyspace-events', 'Ex');
            await listener.subscribe('__keyevent@0__:expired');
            listener.on('message', (_, key: string) => received.push(key));
          }
          // Storage nodes learn of the setting and of the listeners shortly after the gateway.
          await until('a probe expires', async () => {
            await client.set('probe', 'v', 'PX', 1, 'NX');
            return received.includes('probe');
          });
          const keys = KEYS.slice(0, 10).map((key) => `{probe}${key}`);
          await Promise.all(keys.map((key) => client.set(key, 'v', 'PX', 50)));
          await until('all keys expire', () => keys.every((key) => received.includes(key)));
          await Promise.all(listeners.map((listener) => listener.ping()));
          expect(received.filter((key) => key !== 'probe').sort()).toEqual(keys.toSorted());
        } finally {
          for (const listener of listeners) listener.disconnect();
          await primaries[0].config('SET', 'notify-keyspace-events', '');
        }
      }));
  });

  describe('SCAN', () => {
    it('lists a few keys in one call', () =>
      connected(async (raw) => {
        await raw.run('MSET', 'a', '1', 'b', '2', 'c', '3');
        const [cursor, keys] = (await raw.run('SCAN', '0', 'COUNT', '1000')) as [string, string[]];
        expect([cursor, keys.toSorted()]).toEqual(['0', ['a', 'b', 'c']]);
      }));
  });

  describe('INFO', () => {
    it('counts keys right after they are written', () =>
      connected(async (raw) => {
        await raw.run('SET', 'a', '1');
        await raw.run('SET', 'b', '1', 'EX', '1000');
        expect((await infoOf(raw, 'keyspace'))['db0']).toMatch(
          /^keys=2,expires=1,avg_ttl=(9\d{5}|1000000),subexpiry=0$/,
        );
      }));

    it("has a number in each field that Zabbix's template reads as one", () =>
      connected(async (raw) => {
        await raw.run('SET', 'k', 'v');
        await raw.run('SCRIPT', 'LOAD', 'return 1');
        const info = await infoOf(raw);
        expect(MONITORED_NUMBERS.filter((field) => !/^-?\d+(\.\d+%?)?$/.test(info[field]))).toEqual([]);
        const [rss, allocated, ratio] = ['used_memory_rss', 'allocator_allocated', 'mem_fragmentation_ratio'].map(
          (field) => Number(info[field]),
        );
        expect(ratio).toBeCloseTo(rss / allocated, 1);
        expect(ratio).toBeLessThan(30);
        expect(Number(info['total_system_memory'])).toBe(totalmem());
        expect(Number(info['used_memory_lua'])).toBeGreaterThan(0);
        expect(info['executable']).toMatch(/node/);
      }));

    it('has the fields that dashboards read', () =>
      connected(async (raw) => {
        await raw.run('SET', 'k', 'v');
        await raw.run('INCR', 'k');
        const info = await infoOf(raw, 'all');
        const positive =
          `process_id used_memory_peak mem_fragmentation_ratio used_cpu_sys used_cpu_user total_error_replies
          rdb_last_save_time rdb_changes_since_last_save aof_current_size master_repl_offset`.split(/\s+/);
        expect(positive.filter((field) => !(Number(info[field]) > 0))).toEqual([]);
        expect(info).toMatchObject({
          os: expect.stringMatching(/^\S+ \S+ \S+$/),
          arch_bits: '64',
          used_memory_peak_human: expect.stringMatching(/^[\d.]+[BKMG]$/),
          maxmemory_human: expect.stringMatching(/^[\d.]+[BKMG]$/),
          instantaneous_ops_per_sec: expect.stringMatching(/^\d+$/),
          rdb_last_bgsave_status: 'ok',
          cmdstat_set: expect.stringMatching(/^calls=[1-9]\d*,usec=[1-9]\d*,usec_per_call=/),
          errorstat_ERR: expect.stringMatching(/^count=[1-9]/),
        });
      }));

    it('shows a full cache within maxmemory', () =>
      connected(async (raw) => {
        const before = (await raw.run('CONFIG', 'GET', 'maxmemory', 'maxmemory-policy')) as string[];
        try {
          expect(await raw.run('CONFIG', 'SET', 'maxmemory', '4mb', 'maxmemory-policy', 'allkeys-lru')).toBe('OK');
          for (let i = 0; i < 450; i++) await raw.run('SET', `full:${i}`, randomBytes(32_768));
          await eventually('the cache is about full', async () => {
            const info = await infoOf(raw, 'memory');
            expect(info['maxmemory']).toBe('4194304');
            expect(Number(info['used_memory'])).toBeGreaterThan(2 * 2 ** 20);
            expect(Number(info['used_memory'])).toBeLessThanOrEqual(4 * 2 ** 20);
          });
        } finally {
          await raw.run('CONFIG', 'SET', ...before);
        }
      }));
  });

  describe('SAVE', () => {
    it('returns once the checkpoints are complete', () =>
      connected(async (raw) => {
        const before = Number((await infoOf(raw, 'persistence'))['rdb_saves']);
        expect(await raw.run('CONFIG', 'SET', 'save', '', 'appendonly', 'yes')).toBe('OK');
        await raw.run('SET', 'k', 'v');
        expect(await raw.run('SAVE')).toBe('OK');
        const info = await infoOf(raw, 'persistence');
        expect(Number(info['rdb_saves'])).toBeGreaterThan(before);
        expect(info['rdb_changes_since_last_save']).toBe('0');
      }));
  });
}
