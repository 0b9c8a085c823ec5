// Clients that never retry pipeline plain commands while storage nodes and NATS servers fail.
import { withRaw } from '../client-cases/target.js';
import { CountedWrites, type Pipeline } from '../support/counted-writes.js';
import { explorationSize } from '../support/long-run.js';
import { NatsFailover } from '../support/nats-failover.js';
import { rejoin } from '../support/nats-server.js';
import { usersConfig } from '../support/nats-users.js';
import { PATIENCE_MS } from '../support/patience.js';
import { eventually, until } from '../support/until.js';

const LIMIT_MS = 900_000;
/** A round chooses its victim. The NATS server of round 1 has a gateway and a storage node as its clients. */
const ROUNDS = explorationSize({ short: [1], long: [...Array(10).keys()] });
const HOUR_MS = 3_600_000;
const ROUNDS_AROUND = 10;
const STORE_OPTIONS = { quorum: ['FAILOVER', 'safe'], one: ['CONFLICTS', 'merge'] };
const CLOCK_OFFSETS_MS = { behind: -HOUR_MS, ahead: HOUR_MS };

interface Cases {
  readonly faults: readonly ('kills of storage nodes' | 'freezes of storage nodes' | 'kills of NATS servers')[];
  /** Behind must come first, because a node's time does not go back after a restart. */
  readonly clocks: readonly (keyof typeof CLOCK_OFFSETS_MS)[];
}

interface Fault {
  cause(round: number): unknown;
  repair(round: number): unknown;
}

/** Returns a flag for Node that moves the wall clock of a process. */
function shiftClock(offsetMs: number): string {
  const source = `const System = Date;
    globalThis.Date = class extends System {
      constructor(...parts) { super(...(parts.length > 0 ? parts : [Date.now()])); }
      static now() { return System.now() + ${offsetMs}; }
    };`;
  return `--import=data:text/javascript,${encodeURIComponent(source)}`;
}

/** Stores with the same replication factor fail over together, so each level has its own cluster. */
export function describeLevel(level: keyof typeof STORE_OPTIONS, { faults, clocks }: Cases): void {
  describe(`at the level ${level}`, () => {
    let rig: NatsFailover;
    const port = (index: number): number => rig.cluster.gateways[index % 2].ports.respPort;
    const run = (...words: string[]) => withRaw(port(0), (raw) => raw.run(...words));
    const untilInfo = (text: RegExp) =>
      eventually(
        `CLUSTER INFO has ${text}`,
        async () => expect(await run('CLUSTER', 'INFO')).toMatch(text),
        2 * PATIENCE_MS,
      );
    const untilHealthy = () => untilInfo(/under_replicated:0.*partitions_lagging:0.*down_nodes:\r/s);

    beforeAll(async () => {
      const environment = {
        HC_CLUSTER_REPLICATION_FACTOR: '3',
        HC_CONSISTENCY: level,
        HC_CLUSTER_REPLACE_AFTER_MS: '600000',
        HC_CLUSTER_FAILURE_DETECTOR_FLAP_HALF_LIFE_MS: '0',
      };
      rig = await NatsFailover.start({ storageNodes: 3, gateways: 2, environment });
      expect(await run('STORE', 'ALTER', 'default', ...STORE_OPTIONS[level])).toBe('OK');
    }, LIMIT_MS);
    afterAll(() => rig?.stop());

    const node = (round: number) => rig.cluster.storageNodes[round % 3];
    const FAULTS: Record<Cases['faults'][number], Fault> = {
      'kills of storage nodes': { cause: (round) => node(round).kill(), repair: (round) => node(round).start() },
      'freezes of storage nodes': {
        cause: (round) => {
          node(round).signal('SIGSTOP');
          return untilInfo(new RegExp(`down_nodes:.*${node(round).id}`));
        },
        repair: (round) => node(round).signal('SIGCONT'),
      },
      'kills of NATS servers': {
        cause: (round) => process.kill(rig.servers[round % 3].pid, 'SIGKILL'),
        repair: (round) => rejoin(rig.servers[round % 3], rig.servers, usersConfig()),
      },
    };

    async function expectOneEffect(name: string, { cause, repair }: Fault, rounds: number[]) {
      const clients = [0, 1, 2, 3].map((i) => new CountedWrites(`${name.replaceAll(' ', '-')}${i}`, level === 'one'));
      /** Each client sends pipelines until there is none. */
      const load = (next: (client: CountedWrites, index: number) => Pipeline | false) =>
        Promise.all(
          clients.map((client, i) =>
            withRaw(port(i), async (raw) => {
              for (let index = 0, pipeline; (pipeline = next(client, index)); index++) {
                raw.write(pipeline.bytes);
                pipeline.check(await raw.replies(pipeline.count, 2 * PATIENCE_MS));
              }
            }),
          ),
        );
      const progress = () => {
        const before = clients.map((client) => client.rounds);
        return until(
          'all clients are served',
          () => clients.every((client, i) => client.rounds > before[i] + ROUNDS_AROUND),
          2 * PATIENCE_MS,
        );
      };
      await untilHealthy();
      await load((client, index) => index === 0 && client.first());
      for (const round of rounds) {
        let isOver = false;
        const disturb = async () => {
          await progress();
          await cause(round);
          await progress();
        };
        await Promise.all([
          load((client) => !isOver && client.next()),
          disturb().finally(() => (isOver = true)),
        ]).finally(() => repair(round));
        await untilHealthy();
        expect(clients.flatMap(({ problems }) => problems)).toEqual([]);
      }
      await load((client, index) => index === 0 && client.last());
      expect(clients.flatMap(({ problems }) => problems)).toEqual([]);
    }

    for (const fault of faults)
      it(`${fault} cause no error and no second effect`, () => expectOneEffect(fault, FAULTS[fault], ROUNDS), LIMIT_MS);

    for (const clock of clocks)
      it(
        `neither does a kill of a storage node, with one node's clock an hour ${clock}`,
        async () => {
          const offsetMs = CLOCK_OFFSETS_MS[clock];
          const skewed = node(0);
          await skewed.kill();
          skewed.configure({ NODE_OPTIONS: shiftClock(offsetMs) });
          await skewed.start();
          // The short run kills a node whose successor's clock is later than its own.
          const victims = explorationSize({ short: [offsetMs < 0 ? 0 : 1], long: [0, 1, 2] });
          await expectOneEffect(clock, FAULTS['kills of storage nodes'], victims);
          const aheadMs = Date.parse(String(skewed.log().at(-1)!['timestamp'])) - Date.now();
          expect(Math.round(aheadMs / HOUR_MS) * HOUR_MS).toBe(offsetMs);
        },
        LIMIT_MS,
      );
  });
}
