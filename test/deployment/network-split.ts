// One of three machines is cut off, with its NATS server, a gateway, a storage node and the leading coordinator. Clients on
// both sides append to the same lists, compete for the same locks, and delete keys. No option is set.
import { setTimeout as sleep } from 'node:timers/promises';
import { explorationSize } from '../support/long-run.js';
import { fieldsOf } from '../support/raw-connection.js';
import { firstServed } from '../support/read-values.js';
import { SplitNetwork } from '../support/split-network.js';
import { until, untilReady } from '../support/until.js';
import { isError, type Send, ShippedCluster } from './shipped-cluster.js';
import { SAFE_STORE, type ShippedService } from './shipped-settings.js';

/** Hash tags that cover the partitions of every storage node. */
const TAGS = Array.from({ length: 16 }, (_, index) => `{${index}}`);
/** CI ends the split once the majority has taken over. The long one also outlasts `cluster.lost_after_ms`. */
const MIN_SPLIT_MS = explorationSize({ short: 0, long: 30_000 });
const PAUSE_MS = 100;
const LIMIT_MS = 300_000;

/** Works on the keys of one tag, and records what was acknowledged. */
class Client {
  readonly pushed: string[] = [];
  readonly locked: string[] = [];
  readonly deleted: string[] = [];
  /** The number of the next lock. It advances only on a reply, so the clients of a tag try every lock. */
  nextLock = 0;
  isStopping = false;

  constructor(
    readonly tag: string,
    private readonly side: string,
    private readonly send: Send,
  ) {}

  async run(): Promise<void> {
    const { tag, side, send } = this;
    const doomed = (round: number): string => `${tag}doomed:${side}:${round}`;
    for (let round = 0; !this.isStopping; round++) {
      const [item, lock] = [`${side}:${round}`, `${tag}lock:${this.nextLock}`];
      // Each key is deleted a round after it was written, so the first deletion of the split is of a replicated key.
      const [pushed, locked, deleted] = await Promise.all([
        send('RPUSH', `${tag}list`, item),
        send('SET', lock, side, 'NX'),
        send('DEL', doomed(round)),
        send('SET', doomed(round + 1), 'x'),
      ]);
      if (!isError(pushed)) this.pushed.push(item);
      if (!isError(locked)) this.nextLock++;
      if (locked === 'OK') this.locked.push(lock);
      if (deleted === 1) this.deleted.push(doomed(round));
      await sleep(PAUSE_MS);
    }
  }
}

function untilServed(what: string, clients: readonly Client[]): Promise<void> {
  const before = clients.map(({ deleted }) => deleted.length);
  return until(what, () => clients.every(({ deleted }, at) => deleted.length >= before[at] + 2));
}

/** Compares the data with what the two clients of a tag were told. */
async function violations(send: Send, pair: readonly Client[]): Promise<string[]> {
  const read = (...words: string[]) => firstServed(() => send(...words));
  const [list, deleted] = [`${pair[0].tag}list`, pair.flatMap((client) => client.deleted)];
  const items = (await read('LRANGE', list, '0', '-1')) as string[];
  const values = (await read('MGET', ...deleted)) as (string | null)[];
  return [
    ...pair
      .flatMap(({ pushed }) => pushed.filter((item) => !items.includes(item)))
      .map((item) => `lost: ${list} ${item}`),
    ...items.filter((item, at) => items.indexOf(item) !== at).map((item) => `repeated: ${list} ${item}`),
    ...pair[0].locked.filter((lock) => pair[1].locked.includes(lock)).map((lock) => `given to both: ${lock}`),
    ...deleted.filter((_, at) => values[at] !== null).map((key) => `back: ${key}`),
  ];
}

/** Declares the tests for the services of one deployment. */
export function describeNetworkSplit(name: string, read: () => ShippedService[] | Promise<ShippedService[]>): void {
  describe(`a network split with the settings of ${name}`, () => {
    const network = new SplitNetwork();
    let cluster: ShippedCluster;
    let leaderMachine = -1;

    beforeAll(async () => {
      cluster = new ShippedCluster(await read());
      await network.start(3, cluster.natsConfig);
      const startFrom = (first: number, services: ShippedCluster['services']) =>
        Promise.all(
          services.map((service, index) => {
            service.configure({ NATS_URL: network.servers[(first + index) % 3].url });
            return service.start();
          }),
        );
      const startCoordinatorsAndGateways = async (): Promise<void> => {
        const coordinators = await startFrom(0, cluster.all('coordinator'));
        await untilReady('a coordinator leads', async () => {
          const metrics = await Promise.all(coordinators.map((each) => each.admin('/metrics')));
          leaderMachine = metrics.findIndex(({ body }) => /^hypercache_raft_is_leader\S* 1$/m.test(body));
          return leaderMachine >= 0;
        });
        await startFrom(leaderMachine, cluster.all('gateway'));
      };
      await Promise.all([startFrom(0, cluster.all('storage-node')), startCoordinatorsAndGateways()]);
      await cluster.whenHealthy();
    }, LIMIT_MS);

    afterAll(async () => {
      await cluster?.stop();
      await network.stop();
    });

    it('has a store `default` that keeps acknowledged writes', async () => {
      const send = await cluster.connect();
      expect(fieldsOf(await firstServed(() => send('STORE', 'INFO', 'default')))).toMatchObject(SAFE_STORE);
    });

    it(
      'loses no write, gives no lock to both sides, and brings no deleted key back',
      async () => {
        const gateways = cluster.all('gateway');
        const [minority, majority] = await Promise.all(
          gateways.map((gateway) =>
            Promise.all(TAGS.map(async (tag) => new Client(tag, gateway.id, await cluster.connect(gateway)))),
          ),
        );
        const clients = [...minority, ...majority];
        const running = Promise.allSettled(clients.map((client) => client.run()));
        try {
          await untilServed('both sides are served', clients);
          const heal = network.cutOff(leaderMachine);
          await Promise.all([untilServed('the majority serves every key', majority), sleep(MIN_SPLIT_MS)]);
          await until('the majority has tried the locks of the minority', () =>
            majority.every(({ nextLock }, at) => nextLock > minority[at].nextLock),
          );
          const [send, { id }] = [await cluster.connect(gateways[1]), cluster.all('storage-node')[leaderMachine]];
          await until(`${id} is down`, async () => String(await send('CLUSTER', 'INFO')).includes(`down_nodes:${id}`));
          heal();
          await untilServed('both sides are served again', clients);
        } finally {
          for (const client of clients) client.isStopping = true;
        }
        expect((await running).filter(({ status }) => status === 'rejected')).toEqual([]);
        await cluster.whenHealthy();
        for (const gateway of gateways) {
          const send = await cluster.connect(gateway);
          const found = await Promise.all(TAGS.map((_, at) => violations(send, [minority[at], majority[at]])));
          expect(found.flat()).toEqual([]);
        }
      },
      LIMIT_MS,
    );
  });
}
