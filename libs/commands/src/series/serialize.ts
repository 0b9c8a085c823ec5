/**
 * A series as strings, for DUMP, RESTORE and backups. Clients store them, so their layout must not change.
 *
 *     length of the settings u32 | settings | labels        the first string; see definition.ts
 *     first timestamp f64 | chunk                           the others; see chunk-codec.ts
 */
import { BOUNDS, ByteReader, ByteWriter, latin1Bytes, unlessMalformed } from '#libs/foundation/kernel';
import { ByteStrings, firstModuleString } from '#libs/protocol/rdb';
import { readString, writeString } from '#libs/protocol/wire';
import type { KeyCommands } from '../backup/key-commands.js';
import type { Mutation, OrderedElements } from '../context/collections.js';
import type { Use } from '../table/request-uses.js';
import { optionWords } from './change-samples.js';
import { ChunkEncoder, decodeChunk, readFloat, Samples, writeFloat } from './chunk-codec.js';
import {
  checkedSettings,
  decodeLabels,
  encodeLabels,
  type Labels,
  MAX_LABELS_BYTES,
  MAX_RULES,
  type Settings,
} from './definition.js';
import { readRange, type Rows } from './read-range.js';
import { valueText } from './series-command.js';
import { FORMAT_NAME, MAX_TIME } from './series-type.js';
import { labelsOf, series } from './series.js';

export const BAD_FORMAT = 'ERR Bad data format';
export const MAX_STRING_SAMPLES = 16_384;
const MAX_STRING_BYTES = 1024 * 1024;
/** No valid first string is as long, so a payload cannot hide its links from {@link usesOfPayload} by its size. */
const MAX_DEFINITION_BYTES = MAX_LABELS_BYTES + MAX_RULES * (BOUNDS.maxKeyBytes + 64);

export function definitionString(settings: Settings, labels: Labels): Uint8Array {
  const out = new ByteWriter();
  writeString(out, settings.toBytes());
  out.bytes(encodeLabels(labels));
  return out.written();
}

export function samplesString(rows: Rows): Uint8Array {
  const [out, encoder] = [new ByteWriter(), new ChunkEncoder()];
  writeFloat(out, rows[0]);
  encoder.begin(rows[0]);
  for (let at = 0; at < rows.length; at += 2) encoder.write(out, rows[at], rows[at + 1]);
  return out.written();
}

/** Returns the cursor of the next string, and the string at a cursor. The first cursor is 0, and undefined is the end. */
export function stringAt(elements: OrderedElements, at: number): [next: number, string: Uint8Array] | undefined {
  series.open(elements);
  if (at === 0) return [1, definitionString(series.settings, labelsOf(elements))];
  const rows = readRange({ from: at - 1, to: MAX_TIME, direction: 1, count: MAX_STRING_SAMPLES }, 0);
  return rows.length === 0 ? undefined : [rows.at(-2)! + 2, samplesString(rows)];
}

export function saveSeries(elements: OrderedElements): ByteStrings {
  const strings = new ByteStrings();
  for (let found = stringAt(elements, 0); found !== undefined; found = stringAt(elements, found[0]))
    strings.add(found[1]);
  return strings;
}

export function loadSeries(strings: ByteStrings, mutation: Mutation): string | undefined {
  let isValid = strings.count > 0;
  for (let i = 0; isValid && i < strings.count; i++) isValid = loadString(strings.at(i), i === 0, mutation);
  return isValid ? undefined : BAD_FORMAT;
}

/** The first string makes `series` a new series in a replacement, and the others add later samples. Returns false if one is invalid. */
export function loadString(string: Uint8Array, isFirst: boolean, mutation: Mutation): boolean {
  if (isFirst) {
    const definition = readDefinition(string);
    if (definition !== undefined) series.create(mutation, ...definition);
    return definition !== undefined;
  }
  if (string.length <= 8 || string.length > MAX_STRING_BYTES) return false;
  const samples = readSamples(string);
  for (let i = 0, last = series.count === 0 ? -1 : series.lastTime; i < samples.count; last = samples.times[i++]) {
    const time = samples.times[i];
    if (!Number.isInteger(time) || time <= last || time >= MAX_TIME) return false;
  }
  series.extend(mutation, samples);
  return true;
}

/** Adds the commands that create a valid series, for a feed. */
export function rebuildSeries(out: KeyCommands, strings: ByteStrings): void {
  const [settings, labels] = readDefinition(strings.at(0))!;
  out.add('TS.CREATE', ...optionWords(settings, labels).map(latin1Bytes));
  for (let nth = 1; nth < strings.count; nth++) {
    const { times, values, count } = readSamples(strings.at(nth));
    for (let i = 0; i < count; i++)
      if (times[i] >= settings.expiredUntil) out.add('TS.ADD', String(times[i]), valueText(values[i]));
  }
}

/** A loaded link revives a rule if its other end still exists, so it needs the same rights on that key as TS.CREATERULE. */
export function usesOfDefinition(string: Uint8Array | undefined): readonly Use[] {
  const settings = string && readDefinition(string)?.[0];
  return settings?.partners.map((name) => ({ kind: 'key', name, mode: 'RW' })) ?? [];
}

/** Takes the payload of a value of any type. */
export function usesOfPayload(payload: Uint8Array): readonly Use[] {
  return usesOfDefinition(firstModuleString(payload, FORMAT_NAME, MAX_DEFINITION_BYTES));
}

function readDefinition(string: Uint8Array): [Settings, Labels] | undefined {
  return unlessMalformed(() => {
    const input = new ByteReader(string);
    const settings = checkedSettings(readString(input));
    if (settings === undefined || input.remaining > MAX_LABELS_BYTES) return undefined;
    return [settings, decodeLabels(string.subarray(input.offset))];
  });
}

function readSamples(string: Uint8Array): Samples {
  const samples = new Samples();
  decodeChunk(string, 8, string.length - 8, readFloat(string, 0), samples);
  return samples;
}
