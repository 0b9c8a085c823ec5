/**
 * A client that fills, counts and flushes a database of its own, so it knows exactly which keys exist. A write with an
 * unknown outcome may take effect at any later time, so the client then continues in the next database.
 */
import { classifyError, DEFAULT_DATABASES, errorCodeOf, latin1Text } from '#libs/foundation/kernel';
import { RespError, type RespValue } from '#libs/protocol/resp';
import type { Await, ExtraLoad } from '../cluster/extra-load.js';
import type { SimCluster } from '../sim-cluster.js';
import type { SimRng } from '../sim-rng.js';
import { drive, type Steps } from '../transactions/stepped-client.js';
import type { Words } from '../transactions/transaction-client.js';

const NAMES = ['a', 'c', 'r', 'x'].flatMap((prefix) => [0, 1, 2].map((i) => `${prefix}${i}`));
const WRITE_SHARE = 0.7;
/** Share of the writes. */
const FLUSH_SHARE = 0.2;
const END_LIMIT_MS = 20_000;

export class FlushLoad implements ExtraLoad {
  isOn = true;
  readonly counts = { flushes: 0 };
  private database = 1;
  private readonly present = new Set<string>();
  private isCheckDue = false;

  constructor(
    private readonly cluster: SimCluster,
    private readonly rng: SimRng,
  ) {}

  start(): void {
    drive(this.cluster, this.rng, this.run());
  }

  verify(until: Await): void {
    this.isCheckDue = true;
    until(() => (this.isCheckDue ? 'the flushed database cannot be read' : undefined), END_LIMIT_MS);
  }

  /** Sorted. Other checks identify a key by its name alone. */
  private get keys(): string[] {
    return NAMES.map((name) => `${name}.db${this.database}`);
  }

  private *run(): Steps<void> {
    for (const { rng } = this; ; yield rng.between(1, 40)) {
      if (this.isCheckDue) this.isCheckDue = !(yield* this.check());
      else if (this.isOn && this.database < DEFAULT_DATABASES - 1)
        yield* rng.chance(WRITE_SHARE) ? this.write() : this.check();
    }
  }

  private *write(): Steps<void> {
    const key = this.rng.chance(FLUSH_SHARE) ? undefined : this.rng.pick(this.keys);
    const [reply] = yield* this.send(key === undefined ? ['FLUSHDB'] : ['SET', key, '1']);
    if (reply instanceof RespError && classifyError(errorCodeOf(reply.message)).outcome !== 'unknown') return;
    if (reply === 'OK' && key !== undefined) return void this.present.add(key);
    this.present.clear();
    if (reply === 'OK') return void this.counts.flushes++;
    this.database++;
    // An outage must not use up the databases.
    while (!(yield* this.check())) yield this.rng.between(20, 100);
  }

  /** Returns whether all reads have succeeded. */
  private *check(): Steps<boolean> {
    const [values, listed, size] = yield* this.send(['MGET', ...this.keys], ['KEYS', '*'], ['DBSIZE']);
    const expected = [...this.present].toSorted().join();
    if (Array.isArray(values)) this.compare('MGET', this.keys.filter((_, i) => values[i] !== null).join(), expected);
    if (Array.isArray(listed)) {
      const keys = (listed as Uint8Array[]).map((key) => latin1Text(key, 0, key.length));
      this.compare('KEYS', keys.toSorted().join(), expected);
    }
    if (typeof size === 'number') this.compare('DBSIZE', size, this.present.size);
    return Array.isArray(values) && Array.isArray(listed) && typeof size === 'number';
  }

  private compare<T>(command: string, found: T, expected: T): void {
    if (found !== expected)
      this.cluster.find(`${command} finds [${found}] instead of [${expected}] in database ${this.database}`);
  }

  private *send(...commands: readonly Words[]): Steps<readonly (RespValue | undefined)[]> {
    return (yield [['SELECT', String(this.database)], ...commands]).slice(1);
  }
}
