/** Decides what the target must do for each change of the feed: nothing, run commands, or get the key again. */
import { randomUUID } from 'node:crypto';
import { replayOf, type WantedKey } from '#libs/commands';
import type { ChangeReader } from '#libs/data/change-feed';
import { isStagingKey } from '#libs/data/events';
import type { Words } from '#libs/protocol/rdb';
import { probeOf, type TargetWrite } from './lane-commits.js';
import type { Ledger } from './ledger.js';
import { isExportMarker } from './markers.js';
import type { StaleKeys } from './stale-keys.js';
import type { StoreReader } from './store-reader.js';
import type { TargetCommands } from './target-commands.js';

export class ChangePlanner {
  private readonly placeholder = `hypercache:${randomUUID()}`;

  constructor(
    private readonly ledger: Ledger,
    private readonly stale: StaleKeys,
    private readonly commands: TargetCommands,
    private readonly source: StoreReader,
  ) {}

  /** The change must not be a flush. */
  writesOf(change: ChangeReader): TargetWrite[] {
    const { buffer, keyOffset, keyLength, partition, database } = change;
    const key = buffer.subarray(keyOffset, keyOffset + keyLength);
    const subject = { partition, database, key };
    if (isExportMarker(key) || this.stale.covers(subject, change)) return [];
    const place = this.commands.placeOf(subject);
    if (this.ledger.has(key, change)) return this.ledger.isChecked(key, change) ? [] : [this.stale.want(subject)];
    const commands = this.commandsOf(change, subject);
    return commands?.map((words) => ({ subject, place, words })) ?? [this.stale.want(subject)];
  }

  /** Returns undefined if the key must be read again. */
  private commandsOf(change: ChangeReader, subject: WantedKey): Words[] | undefined {
    const { commands } = this;
    const { cause, expiresAtMs } = change;
    if (cause === 'expire' && commands.isLeftOut(subject)) return [];
    commands.noteChange(subject);
    if ((cause !== 'set' && cause !== 'expire') || this.hasPassed(expiresAtMs)) return [['UNLINK', subject.key]];
    if (cause === 'expire') return [probeOf(subject.key), commands.ofExpiry(subject, expiresAtMs)];
    const replay = replayOf(change, subject.key, this.placeholder);
    switch (replay.kind) {
      case 'value':
        return commands.ofValue(subject, replay.value, expiresAtMs).flat();
      case 'commands':
        return commands.ofChange(subject, replay.commands, expiresAtMs);
      case 'foreign':
        return commands.ofSkipped(subject, replay.typeName);
      case 'renamed':
        // The target may not have been given a value of a module's type.
        if (replay.isModule) return undefined;
        if (!this.canRename({ ...subject, database: replay.database, key: replay.key }, subject)) return undefined;
        return [probeOf(replay.key), ['RENAME', replay.key, subject.key], commands.ofExpiry(subject, expiresAtMs)];
      case 'unknown':
        return undefined;
    }
  }

  /** It spares an export that lags the reads of keys that are gone. Either clock may be ahead, so both must agree. */
  private hasPassed(expiresAtMs: number): boolean {
    return expiresAtMs !== 0 && expiresAtMs < Math.min(this.source.nowMs, Date.now());
  }

  private canRename(from: WantedKey, to: WantedKey): boolean {
    const { key, database } = from;
    const isAtTarget = !isStagingKey(key, { database, keyOffset: 0, keyLength: key.length }) && !isExportMarker(key);
    return (
      isAtTarget &&
      database === to.database &&
      this.ledger.laneOf(key) === this.ledger.laneOf(to.key) &&
      !this.stale.has(from)
    );
  }
}
