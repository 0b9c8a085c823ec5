/**
 * A point of an archive: the definitions at one cut, and the pieces with the keys that changed since the previous point.
 * Its object is a header with the version, the SHA-256 of the rest, and this structure as compressed JSON.
 */
import { createHash } from 'node:crypto';
import type { ChangeId } from '#libs/data/change-feed';
import { counted } from '#libs/tools/client';
import type { Manifest } from '../file/backup-file.js';
import { compress, decompress } from '../objects/compression.js';

const HEADER = Buffer.from('HCPOINT0001');
const CHECKSUM_BYTES = 32;

export interface Piece {
  readonly name: string;
  readonly sha256: string;
  /** The size of the object. */
  readonly bytes: number;
  /** The lowest and the highest partition of its keys. */
  readonly partitions: readonly [number, number];
}

/** What a point adds to one store. */
export interface StoreChanges {
  readonly name: string;
  readonly pieces: readonly Piece[];
  /** The partitions and databases that were flushed. Earlier points do not count for them. */
  readonly flushes: readonly (readonly [partition: number, database: number])[];
  /** The number of keys and deletions in partitions that were not read whole. */
  readonly changedKeys: number;
}

export interface StorePoint extends StoreChanges {
  /** A store continues from the previous point only if this is equal. */
  readonly identity: string;
  /** All changes after the cut have later ids. */
  readonly after: ChangeId;
  /** For each partition: its log position, and the number of the last point that has read it whole. */
  readonly positions: readonly string[];
  readonly wholeAt: readonly number[];
  /** The store's keys at the cut. Points that were taken below feature level 8 have no count. */
  readonly keys?: number | undefined;
}

/** The latest full backup. Its partitions can be spread over several points. */
export interface FullBackup {
  /** The number and the time of the point at which it began. */
  readonly number: number;
  readonly atMs: number;
  /** The size of its pieces, and that of all pieces since it was completed. */
  readonly bytes: number;
  readonly laterBytes: number;
}

export interface Point {
  /** Counts from 1, without gaps. */
  readonly number: number;
  /** A random id, and that of the previous point. */
  readonly id: string;
  readonly parentId: string;
  /** The cluster's time just after the cut. It increases with the number. */
  readonly atMs: number;
  /** The archiver's retention. Release 0.6.0 does not record it. */
  readonly keepMs?: number;
  readonly full: FullBackup;
  readonly definitions: Pick<Manifest, 'stores' | 'users' | 'libraries' | 'isStandalone'>;
  readonly stores: readonly StorePoint[];
}

/** The record of a loss. It is stored like a point. */
export interface Loss {
  /** The last point before the loss: its number, its time and the first point of its chain. */
  readonly number: number;
  readonly atMs: number;
  readonly base: number;
  /** The time of the cut that showed the loss. */
  readonly foundAtMs: number;
  /** The partitions that have lost most of their keys, and how many keys they had. */
  readonly stores: readonly { readonly name: string; readonly partitions: number; readonly keys: number }[];
}

export function lossText({ number, atMs, stores }: Loss): string {
  const places = stores.map(
    ({ name, partitions, keys }) =>
      `${counted(partitions, 'partition')} of the store ${name} with ${counted(keys, 'key')}`,
  );
  return `most keys were lost after point ${number}, in ${places.join(' and ')}; --to ${timeText(atMs)} restores that point`;
}

/** The number of the first point that a restore of this one needs. The points from there on are its chain. */
export function baseOf({ stores }: Pick<Point, 'stores'>): number {
  return Math.min(...stores.map(({ wholeAt }) => Math.min(...wholeAt)));
}

export function piecesOf({ stores }: { readonly stores: readonly StoreChanges[] }): Piece[] {
  return stores.flatMap(({ pieces }) => pieces);
}

export function bytesOf(point: Pick<Point, 'stores'>): number {
  return piecesOf(point).reduce((sum, { bytes }) => sum + bytes, 0);
}

export const timeText = (ms: number): string => new Date(ms).toISOString();
export const sha256Of = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

export async function encodeRecord(record: Point | Loss): Promise<Buffer> {
  const body = await compress(Buffer.from(JSON.stringify(record)));
  return Buffer.concat([HEADER, sha256Of(body), body]);
}

/** Returns the problem, as a predicate, if the bytes cannot be read. */
export async function decodeRecord<Record extends Point | Loss>(bytes: Buffer): Promise<Record | string> {
  if (!bytes.subarray(0, HEADER.length).equals(HEADER)) return 'is damaged, or has the format of a later release';
  const body = bytes.subarray(HEADER.length + CHECKSUM_BYTES);
  if (!sha256Of(body).equals(bytes.subarray(HEADER.length, HEADER.length + CHECKSUM_BYTES))) return 'is damaged';
  return JSON.parse((await decompress(body)).toString()) as Record;
}
