/** Decides what the target must do for each change of the feed: nothing, run commands, or get the key again. */
import { randomUUID } from 'node:crypto';
import { type Replay, replayOf, type WantedKey } from '#libs/commands';
import type { ChangeReader } from '#libs/data/change-feed';
import { isStagingKey } from '#libs/data/events';
import type { Words } from '#libs/protocol/rdb';
import { KeySet } from '#libs/tools/import';
import type { TargetWrite } from './lane-commits.js';
import type { Ledger } from './ledger.js';
import { isExportMarker } from './markers.js';
import type { StaleKeys } from './stale-keys.js';
import type { TargetCommands } from './target-commands.js';

export class ChangePlanner {
  private readonly placeholder = `hypercache:${randomUUID()}`;
  private readonly repaired = new KeySet();

  constructor(
    private readonly ledger: Ledger,
    private readonly stale: StaleKeys,
    private readonly commands: TargetCommands,
    /** See `ExportState`. */
    private readonly repairsUntilMs: number,
  ) {}

  /** The change must not be a flush. */
  writesOf(change: ChangeReader): TargetWrite[] {
    const { buffer, keyOffset, keyLength, partition, database, cause } = change;
    const key = buffer.subarray(keyOffset, keyOffset + keyLength);
    const subject = { partition, database, key };
    if (isExportMarker(key) || this.stale.covers(subject, change)) return [];
    const place = this.commands.placeOf(subject);
    const replay = cause === 'set' ? replayOf(change, key, this.placeholder) : undefined;
    if (this.needsRepair(change, subject, replay)) return [this.stale.want(subject)];
    if (this.ledger.has(key, change)) return this.ledger.isChecked(key, change) ? [] : [this.stale.want(subject)];
    const commands = this.commandsOf(change, subject, replay);
    return commands?.map((words) => ({ subject, place, words })) ?? [this.stale.want(subject)];
  }

  /** Whether the change builds on a value that may have expired at the target while nothing held its expiry. */
  private needsRepair(change: ChangeReader, subject: WantedKey, replay: Replay | undefined): boolean {
    const { repaired } = this;
    if (change.ms > this.repairsUntilMs) {
      if (repaired.size > 0) repaired.clear();
      return false;
    }
    if (replay?.kind === 'renamed') return true;
    if (change.cause !== 'expire' && (replay?.kind !== 'commands' || change.expiresAtMs === 0)) return false;
    const place = this.commands.placeOf(subject);
    if (repaired.has(place, subject.key)) return false;
    repaired.add(place, subject.key);
    return true;
  }

  /** Returns undefined if the key must be read again. */
  private commandsOf(
    { cause, expiresAtMs }: ChangeReader,
    subject: WantedKey,
    replay: Replay | undefined,
  ): Words[] | undefined {
    const { commands } = this;
    if (replay === undefined)
      return [cause === 'expire' ? commands.ofExpiry(subject, expiresAtMs) : ['UNLINK', subject.key]];
    switch (replay.kind) {
      case 'value':
        return commands.ofValue(subject, replay.value, expiresAtMs);
      case 'commands':
        return commands.ofChange(subject, replay.commands, expiresAtMs);
      case 'foreign':
        return commands.ofSkipped(subject, replay.typeName);
      case 'renamed':
        // The target may not have been given a value of a module's type.
        if (replay.isModule) return undefined;
        if (!this.canRename({ ...subject, database: replay.database, key: replay.key }, subject)) return undefined;
        return [['RENAME', replay.key, subject.key], commands.ofExpiry(subject, expiresAtMs)];
      case 'unknown':
        return undefined;
    }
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
