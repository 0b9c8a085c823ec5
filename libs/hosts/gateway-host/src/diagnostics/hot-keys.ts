/**
 * Estimates the most requested keys from a sample of the commands. An idle gateway samples every command. Under load the
 * distance between samples grows, so that their number per second stays about the same, and each sample counts for that
 * many requests. The distances are random, so that a client's repeating pattern cannot hide a key.
 */
import {
  argumentBytes,
  type CommandRow,
  type HotKey,
  type HotKeysQuery,
  KeyIndexes,
  MAX_HOT_KEYS,
  type Request,
  type VisibleKeys,
} from '#libs/commands';
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import type { CallReport } from '#libs/hosts/script-host';
import type { GatewaySession } from '../sessions/gateway-session.js';
import type { CrossingSamples } from './advice/crossing-samples.js';
import { POP } from './advice/key-reuse.js';
import type { Query, QueryParts } from './gateway-queries.js';
import { HeavyHitters } from './heavy-hitters.js';
import { numberAt, type Row, textAt } from './rows.js';

const COUNTERS = 1024;
/** The distance between samples doubles after this many within one second. */
const SAMPLES_PER_STEP = 256;
/** The report covers the current window and the one before it. */
const WINDOW_MS = 60_000;
/** Longer keys are counted and shown by this prefix. */
const MAX_KEY_BYTES = 512;
/** A sample of a command with more keys takes this many of them. */
const MAX_SAMPLED_KEYS = 16;
/** An item is the store id, the database and the partition, as one character each, followed by the key. */
const KEY_AT = 3;

export interface HotKeysParts extends QueryParts {
  readonly samples: Pick<CrossingSamples, 'addCommand' | 'reuse'>;
}

export class HotKeys {
  /** The commands until the next sample. The caller decrements it, and calls {@link sample} at 0. */
  countdown = 1;
  private distance = 1;
  /** The samples in the current second, and the commands that they stand for. */
  private samples = 0;
  private commands = 0;
  private secondAtMs = 0;
  private random = 0x2545f491;
  private readonly keys = new KeyIndexes();
  private current = new HeavyHitters(COUNTERS);
  private previous = new HeavyHitters(COUNTERS);
  private currentSinceMs: number;
  private previousSinceMs: number;
  private readonly queries: Readonly<Record<'top' | 'reset', Query>>;

  constructor(private readonly parts: HotKeysParts) {
    const { queries } = parts;
    this.currentSinceMs = this.previousSinceMs = parts.clock.monotonicMs();
    this.queries = {
      top: queries.define('hotkeys', (parameters) => this.rows(textAt(parameters, 0), numberAt(parameters, 1) === 1)),
      reset: queries.define('hotkeys-reset', () => {
        const nowMs = parts.clock.monotonicMs();
        this.rotate(nowMs);
        this.rotate(nowMs);
        return [];
      }),
    };
  }

  sample(session: GatewaySession, command: CommandRow, request: Request, isQueued: boolean): void {
    // The steps of another command are no requests. They must not make the distance grow either.
    if (session.isStep) return this.restartCountdown();
    // HC.RESTORE declares its cursor as a key.
    const hasNoKeys = command.route === 'gateway' || command.route === 'cursor';
    const count = hasNoKeys || session.isObserver ? 0 : this.keys.find(command, request);
    this.addKeys(session, command.name, count, this.distance, (nth) => argumentBytes(request, this.keys.at(nth)));
    if (count > 0 && command.group !== 'scripting' && command.name !== 'watch') {
      const kind = isQueued ? 'grouped' : POP.test(command.name) ? 'pops' : 'others';
      const key = argumentBytes(request, this.keys.at(0));
      this.parts.samples.addCommand(session.storeId, key, count, kind, this.distance);
    }
    this.commands += this.distance;
    this.countSample();
    this.restartCountdown();
  }

  /** A script is sampled with all its commands. Returns their weight, or 0 if this script is no sample. */
  drawScript(): number {
    const { distance } = this;
    if (this.draw(distance) !== 0) return 0;
    this.countSample();
    return distance;
  }

  sampleFromScript(storeId: number, { database, keys, words }: CallReport, weight: number): void {
    this.addKeys({ storeId, database }, words[0], keys.length, weight, (nth) => keys[nth]);
    if (keys.length > 0) this.parts.samples.addCommand(storeId, keys[0], 1, 'grouped', weight);
    this.commands += weight;
    // The commands of scripts that were drawn before the distance grew must not make it grow again.
    if (weight === this.distance) this.countSample();
  }

  tick(nowMs: number): void {
    if (nowMs - this.secondAtMs < 1000) return;
    this.secondAtMs = nowMs;
    this.distance = Math.max(1, Math.ceil(this.commands / SAMPLES_PER_STEP));
    this.samples = this.commands = 0;
    this.restartCountdown();
    if (nowMs - this.currentSinceMs >= WINDOW_MS) this.rotate(nowMs);
  }

  /** For a restricted user, gateways report all their counters, because the hottest keys may all be hidden. */
  top({ count, store, visible }: HotKeysQuery, done: (keys: readonly HotKey[]) => void): void {
    this.queries.top([store, visible === undefined ? 0 : 1], (rows) => {
      const shown = visible === undefined ? rows : rows.filter((row) => isVisible(row, visible));
      done(this.merge(shown).slice(0, count));
    });
  }

  reset(): void {
    this.queries.reset([], () => undefined);
  }

  private countSample(): void {
    if (++this.samples % SAMPLES_PER_STEP === 0) this.distance *= 2;
  }

  private addKeys(
    { storeId, database }: Pick<GatewaySession, 'storeId' | 'database'>,
    commandName: string,
    count: number,
    weight: number,
    keyAt: (nth: number) => Uint8Array,
  ): void {
    const routing = this.parts.routing();
    if (routing === undefined) return;
    const taken = Math.min(count, MAX_SAMPLED_KEYS);
    const first = count > taken ? this.draw(count) : 0;
    const isPop = POP.test(commandName);
    for (let i = 0; i < taken; i++) {
      const key = keyAt((first + i) % count);
      if (isPop) this.parts.samples.reuse.noteConsumed(storeId, key);
      const place = String.fromCharCode(storeId, database, routing.partitionOf(storeId, key, 0, key.length));
      this.current.add(place + latin1Text(key, 0, Math.min(key.length, MAX_KEY_BYTES)), (weight * count) / taken);
    }
  }

  private restartCountdown(): void {
    this.countdown = 1 + this.draw(2 * this.distance - 1);
  }

  /** Xorshift. The sampler has its own generator, so that it does not change the course of a simulation. */
  private draw(limit: number): number {
    this.random ^= this.random << 13;
    this.random ^= this.random >>> 17;
    this.random ^= this.random << 5;
    return (this.random >>> 0) % limit;
  }

  private rotate(nowMs: number): void {
    this.previous = this.current;
    this.previousSinceMs = this.currentSinceMs;
    this.current = new HeavyHitters(COUNTERS);
    this.currentSinceMs = nowMs;
  }

  /** A row holds the store, the database, the partition, the key, the requests and the milliseconds that they cover. */
  private rows(wantedStore: string, wantsAll: boolean): Row[] {
    const totals = new Map(this.previous.counts());
    for (const [item, weight] of this.current.counts()) totals.set(item, (totals.get(item) ?? 0) + weight);
    const names = new Map(this.parts.stores().map(({ id, name }) => [id, name]));
    const spanMs = Math.round(this.parts.clock.monotonicMs() - this.previousSinceMs);
    const rows = [...totals].flatMap(([item, weight]): Row[] => {
      const store = names.get(item.charCodeAt(0));
      if (store === undefined || (wantedStore !== '' && store !== wantedStore)) return [];
      return [[store, item.charCodeAt(1), item.charCodeAt(2), item.slice(KEY_AT), Math.round(weight), spanMs]];
    });
    // A key just below one gateway's top can still be in the cluster's, so each reports more than can be asked for.
    return rows.toSorted((a, b) => numberAt(b, 4) - numberAt(a, 4)).slice(0, wantsAll ? undefined : 2 * MAX_HOT_KEYS);
  }

  private merge(rows: readonly Row[]): HotKey[] {
    const routing = this.parts.routing();
    const keys = new Map<string, HotKey>();
    for (const row of rows) {
      const id = row.slice(0, 4).join(' ');
      const { requests = 0, perSecond = 0 } = keys.get(id) ?? {};
      keys.set(id, {
        key: textAt(row, 3),
        store: textAt(row, 0),
        database: numberAt(row, 1),
        node: routing?.nodes[routing.servingOf[numberAt(row, 2)]]?.nodeId ?? '',
        requests: requests + numberAt(row, 4),
        perSecond: perSecond + (1000 * numberAt(row, 4)) / Math.max(1000, numberAt(row, 5)),
      });
    }
    const rounded = [...keys.values()].map((key) => ({ ...key, perSecond: Math.round(key.perSecond) }));
    return rounded.toSorted((a, b) => b.requests - a.requests);
  }
}

/** A key that may have been cut cannot be matched against patterns, so it needs the right to all keys of its store. */
function isVisible(row: Row, visible: VisibleKeys): boolean {
  const store = textAt(row, 0);
  const key = latin1Bytes(textAt(row, 3));
  const database = numberAt(row, 1);
  return key.length < MAX_KEY_BYTES
    ? visible.showsKey(store, key, 0, key.length, database)
    : visible.showsAllKeys(store, database);
}
