/**
 * Clients that write hashes and search for them through any gateway. Each client has its own keys and one request in flight,
 * so it knows what a query must return: every document once, in its last acknowledged version or one with an unknown outcome.
 */
import { utf8Text } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import { gatewayName } from '../cluster-settings.js';
import type { Await, ExtraLoad } from '../cluster/extra-load.js';
import type { SimClient } from '../sim-client.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';

const CLIENTS = 2;
const KEYS = 24;
const ABSENT = 0;
const VERIFY_LIMIT_MS = 30_000;
const CREATE =
  'FT.CREATE docs PREFIX 1 doc: SCHEMA owner TAG version NUMERIC v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2';
const SET_ALL = "for _, key in ipairs(KEYS) do redis.call('HSET', key, unpack(ARGV)) end return 1";
/** A gateway whose table is old does not know the index yet. */
const EXPECTED_ERROR = /^(LOADING|CLUSTERDOWN|TRYAGAIN|BUSY|TIMEOUT|NOREPLICAS|MISCONF) |no such index/;

export class SearchLoad implements ExtraLoad {
  isOn = false;
  private readonly searchers: readonly Searcher[];

  constructor(cluster: SimCluster, rng: SimRng) {
    this.searchers = Array.from({ length: CLIENTS }, (_, i) => new Searcher(cluster, rng.fork(`${i}`), `c${i}`, this));
  }

  get counts(): Readonly<Record<string, number>> {
    return { searched: this.searchers.reduce((sum, { checked }) => sum + checked, 0) };
  }

  start(): void {
    this.isOn = true;
    for (const searcher of this.searchers) searcher.tick();
  }

  verify(until: Await): void {
    for (const searcher of this.searchers) searcher.owesQuery = true;
    until(
      () => (this.searchers.some(({ owesQuery }) => owesQuery) ? 'an index cannot be searched' : undefined),
      VERIFY_LIMIT_MS,
    );
  }
}

class Searcher {
  checked = 0;
  owesQuery = false;
  private readonly connections = new Map<string, SimClient | undefined>();
  private readonly documents: { readonly key: string; version: number; readonly uncertain: Set<number> }[];
  private version = ABSENT;
  private hasIndex = false;

  constructor(
    private readonly cluster: SimCluster,
    private readonly rng: SimRng,
    private readonly owner: string,
    private readonly load: ExtraLoad,
  ) {
    this.documents = Array.from({ length: KEYS }, (_, i) => ({
      key: `doc:${owner}:${i}`,
      version: ABSENT,
      uncertain: new Set(),
    }));
  }

  tick(): void {
    const { cluster, rng, load } = this;
    cluster.queue.after(rng.between(1, 30), () => this.tick());
    const isBusy = [...this.connections.values()].some((client) => client?.isOpen === true && client.pending > 0);
    if (isBusy || !(load.isOn || this.owesQuery)) return;
    if (!this.hasIndex) this.create();
    else if (load.isOn && rng.chance(0.6)) this.write();
    else this.search();
  }

  private create(): void {
    this.send(CREATE.split(' '), (reply) => {
      this.hasIndex = reply === 'OK' || (reply instanceof RespError && reply.message === 'Index already exists');
    });
  }

  /** A script writes two documents, which are usually in different partitions. */
  private write(): void {
    const kind = this.rng.pick(['HSET', 'HSET', 'EVAL', 'DEL']);
    const written = Array.from({ length: kind === 'EVAL' ? 2 : 1 }, () => this.rng.pick(this.documents));
    const version = kind === 'DEL' ? ABSENT : ++this.version;
    const fields =
      kind === 'DEL' ? [] : ['owner', this.owner, 'version', `${version}`, 'v', `${version}`.padStart(8, '0')];
    const added = written.filter(({ uncertain }) => !uncertain.has(version));
    const isSent = this.send(
      [kind, ...(kind === 'EVAL' ? [SET_ALL, '2'] : []), ...written.map(({ key }) => key), ...fields],
      (reply) => {
        if (typeof reply !== 'number') return;
        for (const document of written) document.version = version;
        for (const { uncertain } of added) uncertain.delete(version);
      },
    );
    if (isSent) for (const { uncertain } of added) uncertain.add(version);
  }

  /** The sort key comes from the index, whereas the content would come from the entry. */
  private search(): void {
    const query = `@owner:{${this.owner}}${this.rng.pick(['', ' @version:[1 inf]', `=>[KNN ${2 * KEYS} @v $v]`])}`;
    const options = `NOCONTENT SORTBY version WITHSORTKEYS LIMIT 0 ${2 * KEYS} PARAMS 2 v 00000000 DIALECT 2`;
    this.send(['FT.SEARCH', 'docs', query, ...options.split(' ')], (reply) => {
      if (Array.isArray(reply)) this.check(reply);
      else if (reply instanceof RespError && !EXPECTED_ERROR.test(reply.message))
        this.cluster.find(`${query}: ${reply.message}`);
    });
  }

  private check([total, ...items]: readonly RespValue[]): void {
    const texts = (items as Uint8Array[]).map(utf8Text);
    const found = new Map(
      texts.flatMap((key, i) => (i % 2 === 0 ? [[key, Number(texts[i + 1].slice(1))] as const] : [])),
    );
    if (total !== found.size)
      this.cluster.find(`a search counted ${Number(total)} documents and returned ${found.size}`);
    for (const { key, version, uncertain } of this.documents) {
      const shown = found.get(key) ?? ABSENT;
      if (shown !== version && !uncertain.has(shown))
        this.cluster.find(`a search shows version ${shown} of ${key}, not ${version}`);
    }
    this.checked++;
    this.owesQuery = false;
  }

  private send(words: readonly string[], onReply: (reply: RespValue | undefined) => void): boolean {
    const { cluster, connections } = this;
    const gateway = gatewayName(this.rng.below(cluster.settings.gateways));
    if (connections.get(gateway)?.isOpen !== true) connections.set(gateway, cluster.connect(gateway));
    const client = connections.get(gateway);
    client?.send([{ words, steps: [], keepsReply: true, isBlocking: true }], ({ reply }) => onReply(reply));
    return client !== undefined;
  }
}
