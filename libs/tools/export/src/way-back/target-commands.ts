/** Produces the commands for the target: it adds the expiries, and leaves out what the target cannot store. */
import type { WantedKey } from '#libs/commands';
import { encodePayload, needsMatchingFormat, type RdbValue, type Words } from '#libs/protocol/rdb';
import { keyAt, type Place, type Unit } from '#libs/tools/client';
import { KeySet } from '#libs/tools/import';
import {
  cappedFieldExpiry,
  type Collection,
  isLarge,
  MAX_LISTED_KEYS,
  piecesOf,
  type Reporter,
} from '#libs/tools/keys';
import { JSON_TYPE, type OmissionFlags } from '../omissions.js';
import type { ExportTarget } from './export-target.js';
import { Refusal } from './failures.js';
import { probeOf } from './lane-commits.js';

export interface CommandOptions extends OmissionFlags {
  readonly store: string;
}

export class TargetCommands {
  private readonly named = new KeySet();
  /** Keys that the target lacks on purpose. Any other such key is read again when its expiry changes. */
  private readonly leftOut = new KeySet();
  private hasWarnedOfFields = false;

  constructor(
    private readonly target: ExportTarget,
    private readonly reporter: Reporter,
    private readonly options: CommandOptions,
  ) {}

  placeOf(subject: WantedKey): Place {
    const place = this.target.places.at(subject.database);
    if (place === undefined) throw new Refusal(`cannot copy the ${this.nameOf(subject)}: ${this.target.placesLimit}`);
    return place;
  }

  nameOf({ key, database }: WantedKey): string {
    return keyAt(key, { store: this.options.store, database });
  }

  isSkipped(value: RdbValue): boolean {
    return value.type === 'module' && (!value.format.isRedisFormat || this.options.skipJson === true);
  }

  isLeftOut(subject: WantedKey): boolean {
    return this.leftOut.has(this.placeOf(subject), subject.key);
  }

  /** Call it before a change is translated, because the key may get another type. */
  noteChange(subject: WantedKey): void {
    this.leftOut.delete(this.placeOf(subject), subject.key);
  }

  /** Replaces the key. Each unit leaves it and its fields with their expiries, so a commit can end after any of them. */
  ofValue(subject: WantedKey, value: RdbValue, expiresAtMs: number): Unit[] {
    const { key } = subject;
    this.noteChange(subject);
    if (value.type === 'string')
      return [[['SET', key, value.bytes, ...(expiresAtMs === 0 ? [] : ['PXAT', String(expiresAtMs)])]]];
    if (value.type === 'module' && this.isSkipped(value)) return [this.ofSkipped(subject, value.format.typeName)];
    const [first = [], ...rest] = this.build(subject, value);
    return [[['UNLINK', key], ...first], ...rest].map((unit) => this.ofChange(subject, unit, expiresAtMs));
  }

  /** The expiry is set each time, because the commands can empty the key on their way, or create it after it has expired. */
  ofChange(subject: WantedKey, commands: readonly Words[], expiresAtMs: number): Words[] {
    const result = commands.flatMap((words) => (words[0] === 'HPEXPIREAT' ? this.ofField(subject, words) : [words]));
    // Fields expire even after the writers have stopped. Verification must not take that for a write.
    if (expiresAtMs === 0 || commands.every(([name]) => name === 'HDEL')) return result;
    const [[name]] = commands;
    const probes = name === 'UNLINK' || name === 'DEL' ? [] : [probeOf(subject.key)];
    return [...probes, ...result, this.ofExpiry(subject, expiresAtMs)];
  }

  ofExpiry({ key }: WantedKey, expiresAtMs: number): Words {
    return expiresAtMs === 0 ? ['PERSIST', key] : ['PEXPIREAT', key, String(expiresAtMs)];
  }

  /** Names the key, and removes the value that it had before. */
  ofSkipped(subject: WantedKey, typeName: string): Words[] {
    const { named, reporter } = this;
    const place = this.placeOf(subject);
    if (typeName !== JSON_TYPE && this.options.skipUnsupported !== true) {
      throw new Refusal(
        `cannot copy the ${this.nameOf(subject)}: it has the type ${typeName}; --skip-unsupported leaves such keys out`,
      );
    }
    if (named.size <= MAX_LISTED_KEYS && !named.has(place, subject.key)) {
      named.add(place, subject.key);
      if (named.size > MAX_LISTED_KEYS) reporter.warn('More keys are left out.');
      else reporter.warn(`The ${this.nameOf(subject)} is left out, because it has the type ${typeName}.`);
    }
    this.leftOut.add(place, subject.key);
    return [['UNLINK', subject.key]];
  }

  private build(subject: WantedKey, value: Collection): Unit[] {
    const { key } = subject;
    if (value.type === 'module') {
      if (this.target.hasJson) return [[['JSON.SET', key, '$', value.strings.at(0)]]];
      throw new Refusal(
        `cannot copy the ${this.nameOf(subject)}: the target has no JSON commands; --skip-json leaves such keys out`,
      );
    }
    if (value.type !== 'stream') return [...piecesOf(key, value)];
    const stream = { ...value, producers: undefined };
    const needsPieces: boolean = needsMatchingFormat(stream) || isLarge(value);
    return needsPieces ? [...piecesOf(key, stream)] : [[['RESTORE', key, '0', encodePayload(stream)]]];
  }

  private ofField(subject: WantedKey, words: Words): Words[] {
    if (this.target.hasFieldExpiries) return [words.with(2, String(cappedFieldExpiry(Number(words[2]))))];
    if (this.options.fieldExpiries !== 'none') {
      throw new Refusal(
        `cannot copy the ${this.nameOf(subject)}: the target has no field expiry; --field-expiries none drops those expiries`,
      );
    }
    if (!this.hasWarnedOfFields) {
      this.reporter.warn(
        `The target has no field expiry, so fields will not expire after the cutover, as in the ${this.nameOf(subject)}.`,
      );
    }
    this.hasWarnedOfFields = true;
    return [];
  }
}
