/**
 * SIEVE (Zhang et al., "SIEVE is simpler than LRU: an efficient turn-key eviction algorithm for web caches", NSDI
 * 2024). A hand walks from the oldest entry to the newest and evicts entries that have not been used since its last
 * pass. It needs one flag bit per entry, and the log itself is the queue. A use sets the bit and moves nothing.
 *
 * Each shard has a queue and a hand, and the hands take turns (shard-turns.ts). With one shard this is exactly the
 * published algorithm, except for {@link MAX_SCANNED}. An entry that is overwritten in place keeps its position; one
 * that needs more space becomes the newest.
 */
import { EXPIRY_FLAG } from '../records/record.js';
import { PAGE_SHIFT } from '../records/record-log.js';
import { storedLength } from '../records/stored-record.js';
import type { PolicySettings, VictimVisitor } from './eviction-policy.js';
import type { PolicyContext } from './policy-context.js';
import { QuietPolicy } from './quiet-policy.js';
import { ShardHands } from './shard-hands.js';
import { ShardTurns } from './shard-turns.js';

const VISITED = 0x40;
/**
 * The most records (or pages without expiring records) that one call skips. After that, it also evicts used records.
 */
const MAX_SCANNED = 32_768;
const QUEUE = 0;

export class SievePolicy extends QuietPolicy {
  private readonly hands: ShardHands;
  private readonly turns: ShardTurns;
  private readonly onlyExpiring: boolean;

  constructor(
    private readonly context: PolicyContext,
    settings: PolicySettings,
  ) {
    super();
    this.hands = new ShardHands(context, QUEUE);
    this.onlyExpiring = settings.scope === 'volatile';
    this.turns = new ShardTurns(context, this.onlyExpiring);
  }

  override inserted(shard: number): void {
    this.turns.inserted(shard);
  }

  override hit(_shard: number, _address: number, bytes: Uint8Array, at: number): void {
    if ((bytes[at] & VISITED) === 0) bytes[at] |= VISITED;
  }

  override removing(shard: number, address: number): void {
    this.hands.removing(shard, address);
  }

  override cleared(shard: number): void {
    this.hands.cleared(shard);
  }

  override shardsAdded(): void {
    this.hands.shardsAdded();
    this.turns.shardsAdded();
  }

  override pageMoved(shard: number, page: number, target: number, _from: number, offsets: Uint16Array): void {
    this.hands.pageMoved(shard, page, target, offsets);
  }

  override evict(maxEntries: number, _nowMs: number, visit: VictimVisitor): number {
    const { hands } = this;
    let victims = 0;
    for (let scanned = 0; victims < maxEntries && scanned < 2 * MAX_SCANNED; scanned++) {
      if (scanned >= MAX_SCANNED && victims > 0) break;
      const shard = this.turns.current();
      if (shard < 0) break;
      const address = hands.at(shard);
      if (this.passPage(shard, address) || this.pass(shard, address, scanned < MAX_SCANNED)) continue;
      victims++;
      visit(this.context.state.partitionOf(shard), this.context.log.refOf(shard, address));
      if (hands.isAt(shard, address)) hands.pass(shard, address);
    }
    return victims;
  }

  /** Skips a whole page if only expiring entries may be evicted and the page has none. */
  private passPage(shard: number, address: number): boolean {
    if (!this.onlyExpiring) return false;
    const { heap, log } = this.context;
    const page = address >>> PAGE_SHIFT;
    if (heap.timeOf(shard, page) !== Infinity) return false;
    this.turns.spend(log.liveOf(shard, page));
    this.hands.passPage(shard, page);
    return true;
  }

  /** Skips the record if it survives. Returns false for a victim. */
  private pass(shard: number, address: number, sparesUsed: boolean): boolean {
    const { log } = this.context;
    log.locate(shard, address);
    const { bytes, at } = log;
    const mayGo = !this.onlyExpiring || (bytes[at] & EXPIRY_FLAG) !== 0;
    const isUsed = mayGo && sparesUsed && (bytes[at] & VISITED) !== 0;
    this.turns.spendOn(storedLength(bytes, at), isUsed);
    if (mayGo && !isUsed) return false;
    if (isUsed) bytes[at] &= ~VISITED;
    this.hands.pass(shard, address);
    return true;
  }
}
