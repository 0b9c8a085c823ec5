/**
 * The objects of one cluster in an archive: `<cluster id>/points/<number>.point` and `<cluster id>/pieces/<number>-<point id>-<index>.gz`.
 * A loss after a point has the record `<cluster id>/losses/<number>.loss`, and until its release an empty `<number>.hold`.
 *
 * Invariant: no object is ever replaced, and a point is written after its pieces. Of two writers, only one can create the next
 * point, and their pieces have different names.
 */
import { isExpected, ToolError } from '#libs/tools/client';
import { type ObjectStore, Refusal } from '../objects/object-store.js';
import {
  baseOf,
  decodeRecord,
  encodeRecord,
  type Loss,
  type Piece,
  type Point,
  sha256Of,
  type StoreChanges,
} from './point.js';
import { AHEAD, readAhead } from './read-ahead.js';

/** As HC.BACKUP ARCHIVE reports it: the cluster's own id, and the time at which it was first archived. */
const CLUSTER_ID = /^[0-9a-f]{32}-\d+$/;
const NUMBER_DIGITS = 12;
const NAMES = {
  points: /^\d{12}\.point$/,
  pieces: /^\d{12}-[0-9a-f]{16}-\d+\.gz$/,
  losses: /^\d{12}\.(loss|hold)$/,
} as const;
type Folder = keyof typeof NAMES;

/** An object of the point with this number is missing or damaged. */
export class Damage extends ToolError {
  constructor(
    readonly number: number,
    message: string,
  ) {
    super(message);
  }
}

/** An object could not be written, for example because the disk or the quota is full. */
export class WriteFailure extends ToolError {
  /** Whether the write cannot take effect later. */
  readonly isFinal: boolean;

  constructor(cause: NodeJS.ErrnoException) {
    super(cause.message);
    this.isFinal = cause instanceof Refusal || cause.syscall !== undefined;
  }
}

/** Passes a `Damage` on as a result. */
export function asDamage(error: unknown): Damage {
  if (error instanceof Damage) return error;
  throw error;
}

/** The part of a point that later points need. */
export interface Link {
  readonly number: number;
  readonly stores: readonly StoreChanges[];
}

/** The number of the point to which an object belongs. */
export const numberOf = (name: string): number => Number(name.slice(0, NUMBER_DIGITS));
const padded = (number: number): string => String(number).padStart(NUMBER_DIGITS, '0');
export const pointName = (number: number): string => `${padded(number)}.point`;
export const lossName = (number: number): string => `${padded(number)}.loss`;
const holdName = (number: number): string => `${padded(number)}.hold`;
export const pieceName = ({ number, id }: Pick<Point, 'number' | 'id'>, index: number): string =>
  `${padded(number)}-${id}-${index}.gz`;

export class Archive {
  constructor(
    private readonly objects: ObjectStore,
    readonly clusterId: string,
  ) {}

  /** Returns the clusters that have points, with the numbers of those. */
  static async allIn(objects: ObjectStore): Promise<{ archive: Archive; numbers: number[] }[]> {
    const found = [];
    for (const id of (await objects.list('')).filter((name) => CLUSTER_ID.test(name)).toSorted()) {
      const archive = new Archive(objects, id);
      found.push({ archive, numbers: await archive.numbers() });
    }
    return found.filter(({ numbers }) => numbers.length > 0);
  }

  /** Returns the names in ascending order, without foreign objects. */
  async list(folder: Folder): Promise<string[]> {
    return (await this.objects.list(`${this.clusterId}/${folder}`))
      .filter((name) => NAMES[folder].test(name))
      .toSorted();
  }

  async numbers(): Promise<number[]> {
    return (await this.list('points')).map(numberOf);
  }

  point(number: number): Promise<Point> {
    return this.record('points', pointName(number));
  }

  loss(number: number): Promise<Loss> {
    return this.record('losses', lossName(number));
  }

  /** Returns the numbers of the points that a loss has followed. The retention may have left a gap after each. */
  async losses(): Promise<number[]> {
    return (await this.list('losses')).filter((name) => name.endsWith('.loss')).map(numberOf);
  }

  /** Returns those of {@link losses} that have not been released. */
  async holds(): Promise<number[]> {
    return (await this.list('losses')).filter((name) => name.endsWith('.hold')).map(numberOf);
  }

  async addLoss(loss: Loss): Promise<void> {
    await this.create('losses', lossName(loss.number), await encodeRecord(loss));
    await this.create('losses', holdName(loss.number), new Uint8Array(0));
  }

  release(number: number): Promise<void> {
    return this.remove('losses', [holdName(number)]);
  }

  /** Returns the points that a restore of `last` needs, newest first. */
  async chain(last: Point): Promise<Link[]> {
    const numbers = Array.from({ length: last.number - baseOf(last) + 1 }, (_, i) => last.number - i);
    const links: Link[] = [];
    let expectedId = last.id;
    for await (const { number, id, parentId, stores } of readAhead(numbers, AHEAD.points, (each) => this.point(each))) {
      if (id !== expectedId) throw this.damage('points', pointName(number), 'has been replaced');
      expectedId = parentId;
      links.push({
        number,
        stores: stores.map(({ name, pieces, flushes, changedKeys }) => ({ name, pieces, flushes, changedKeys })),
      });
    }
    return links;
  }

  /** Returns the latest readable point up to a time, by a binary search. */
  async latestUpTo(numbers: readonly number[], timeMs: number): Promise<Point | undefined> {
    const candidates = [...numbers];
    let found: Point | undefined;
    while (candidates.length > 0) {
      const middle = candidates.length >>> 1;
      const point = await this.point(candidates[middle]).catch(asDamage);
      if (point instanceof Damage) candidates.splice(middle, 1);
      else if (point.atMs > timeMs) candidates.length = middle;
      else {
        found = point;
        candidates.splice(0, middle + 1);
      }
    }
    return found;
  }

  /** Returns the verified, compressed bytes. */
  async piece({ name, sha256 }: Piece): Promise<Buffer> {
    const bytes = await this.read('pieces', name);
    if (sha256Of(bytes).toString('hex') !== sha256) throw this.damage('pieces', name, 'is damaged');
    return bytes;
  }

  /** The name is unique, so it is taken only if a request was repeated. */
  async addPiece(name: string, bytes: Uint8Array): Promise<void> {
    await this.create('pieces', name, bytes);
  }

  /** Returns false if a point with that number exists. */
  async addPoint(point: Point): Promise<boolean> {
    return this.create('points', pointName(point.number), await encodeRecord(point));
  }

  async remove(folder: Folder, names: readonly string[]): Promise<void> {
    for (const name of names) await this.objects.remove(this.pathOf(folder, name));
  }

  /** No writer can still complete a point up to `number`, because those exist. */
  async abortUnfinished(number: number): Promise<void> {
    for (const [folder, pattern] of Object.entries(NAMES)) {
      await this.objects.abortUnfinished(
        `${this.clusterId}/${folder}`,
        (name) => pattern.test(name) && numberOf(name) <= number,
      );
    }
  }

  damage(folder: Folder, name: string, problem: string): Damage {
    return new Damage(
      numberOf(name),
      `${this.objects.name.replace(/\/$/, '')}/${this.pathOf(folder, name)} ${problem}`,
    );
  }

  private create(folder: Folder, name: string, bytes: Uint8Array): Promise<boolean> {
    return this.objects.create(this.pathOf(folder, name), bytes).catch((error: unknown) => {
      throw isExpected(error) ? new WriteFailure(error) : error;
    });
  }

  private async record<Record extends Point | Loss>(folder: Folder, name: string): Promise<Record> {
    const record = await decodeRecord<Record>(await this.read(folder, name));
    if (typeof record === 'string') throw this.damage(folder, name, record);
    if (record.number !== numberOf(name)) throw this.damage(folder, name, 'holds another point');
    return record;
  }

  private async read(folder: Folder, name: string): Promise<Buffer> {
    const bytes = await this.objects.read(this.pathOf(folder, name));
    if (bytes === undefined) throw this.damage(folder, name, 'is missing');
    return bytes;
  }

  private pathOf(folder: Folder, name: string): string {
    return `${this.clusterId}/${folder}/${name}`;
  }
}
