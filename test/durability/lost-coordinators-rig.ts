// The steps with which a local cluster loses the folders of all coordinators, and is recovered.
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { withRaw } from '../client-cases/target.js';
import { ClusterScript } from '../support/cluster-script.js';
import { ROOT } from '../support/source-tree.js';
import { eventually, until } from '../support/until.js';

export const LIMIT_MS = 240_000;
export const WAIT_MS = 60_000;
const FLAGS = '--resp-port 0 --http-port 0 --nats-port 0 --storage 3 --rf 3'.split(' ');
const KEYS = Array.from({ length: 500 }, (_, index) => `key:${index}`);

const hypercache = (...args: string[]) =>
  new Promise<{ code: unknown; text: string }>((resolve) => {
    execFile(process.execPath, [join(ROOT, 'dist/apps/cli/src/main.js'), ...args], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, text: stdout + stderr }),
    );
  });
export const outcome = (code: number, text: string | RegExp) => ({ code, text: expect.stringMatching(text) });

/** A launcher cluster with a store, a user, a changed setting, a function and keys. */
export class FilledCluster {
  script = new ClusterScript();
  readonly coordinators: string[];
  readonly flags: string[];

  constructor(coordinators: number) {
    this.coordinators = Array.from({ length: coordinators }, (_, index) => `coordinator-${index + 1}`);
    this.flags = [...FLAGS, '--coordinators', String(coordinators)];
  }

  async start(): Promise<void> {
    await this.script.start(this.flags);
    expect(await this.redis('STORE', 'CREATE', 'orders', 'REPLICAS', '3', 'CONSISTENCY', 'QUORUM')).toBe('OK');
    expect(await this.redis('ACL', 'SETUSER', 'reader', 'on', '>secret', '~*', '+@read')).toBe('OK');
    expect(await this.redis('CONFIG', 'SET', 'slowlog-max-len', '77')).toBe('OK');
    const library = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)";
    expect(await this.redis('FUNCTION', 'LOAD', library)).toBe('lib');
    await this.untilHealthy();
    const pairs = KEYS.flatMap((key) => [key, key]);
    await eventually(
      'the keys are written',
      async () => expect(await this.inStore('MSET', ...pairs)).toBe('OK'),
      WAIT_MS,
    );
  }

  row(id: string) {
    return this.script.state().processes.find((each) => each.id === id);
  }

  async redis(...words: string[]) {
    return withRaw(this.row('gateway-1').ports.resp, (raw) => raw.run(...words));
  }

  async inStore(...words: string[]) {
    return withRaw(this.row('gateway-1').ports.resp, async (raw) => {
      expect(await raw.run('SELECT', 'orders')).toBe('OK');
      return raw.run(...words);
    });
  }

  async admin(...args: string[]) {
    return hypercache(...args, '--gateways', `127.0.0.1:${this.row('gateway-1').ports.resp}`);
  }

  async recover(...args: string[]) {
    return hypercache('recover', '--data-dir', this.script.folder, ...args);
  }

  async untilInfo(text: RegExp) {
    await eventually(
      `CLUSTER INFO has ${text}`,
      async () => expect(await this.redis('CLUSTER', 'INFO')).toMatch(text),
      WAIT_MS,
    );
  }

  async untilHealthy() {
    await this.untilInfo(
      /cluster_state:ok.*coordinators:ok.*under_replicated:0.*changing_owners:0.*partitions_lagging:0/s,
    );
  }

  removeFolders() {
    for (const id of this.coordinators) rmSync(join(this.script.folder, id), { recursive: true });
  }

  async kill(ids: string[]) {
    for (const id of ids) process.kill(this.row(id).pid, 'SIGKILL');
    await until('the processes are down', () => ids.every((id) => this.row(id).state === 'down'), WAIT_MS);
  }

  async recoverWhenAllRun() {
    const plan = outcome(0, /Stores: +default, orders.*Users: +reader.*Nothing was changed/s);
    await eventually('there is a plan', async () => expect(await this.recover()).toEqual(plan), WAIT_MS);
    expect(await this.recover('--yes')).toEqual(outcome(0, 'The coordinators are recovered'));
  }

  async expectEverything() {
    let values;
    await eventually(
      'the keys are served',
      async () => expect(Array.isArray((values = await this.inStore('MGET', ...KEYS)))).toBe(true),
      WAIT_MS,
    );
    expect(values).toEqual(KEYS);
    expect(await this.redis('AUTH', 'reader', 'secret')).toBe('OK');
    expect(await this.redis('CONFIG', 'GET', 'slowlog-max-len')).toEqual(['slowlog-max-len', '77']);
    expect(await this.redis('FCALL', 'answer', '0')).toBe(42);
  }
}

export function describeStoppedCluster(coordinators: number): void {
  describe(`a stopped cluster with --coordinators ${coordinators}`, () => {
    const cluster = new FilledCluster(coordinators);
    beforeAll(() => cluster.start(), LIMIT_MS);
    afterAll(() => cluster.script.remove());

    it(
      'is recovered, and can then fail over',
      async () => {
        await cluster.script.stop('SIGTERM');
        cluster.removeFolders();
        cluster.script = new ClusterScript(cluster.script.folder);
        await cluster.script.run(cluster.flags, /hypercache recover/);
        await cluster.recoverWhenAllRun();
        await until('the cluster is ready', () => /^Try: /m.test(cluster.script.output), WAIT_MS);
        await cluster.untilHealthy();
        await cluster.expectEverything();
        await cluster.kill(['storage-2']);
        await cluster.untilInfo(/cluster_state:ok.*down_nodes:storage-2/s);
        await cluster.expectEverything();
        await eventually(
          'writes succeed',
          async () => expect(await cluster.inStore('DEL', ...KEYS)).toEqual(expect.any(Number)),
          WAIT_MS,
        );
      },
      LIMIT_MS,
    );
  });
}
