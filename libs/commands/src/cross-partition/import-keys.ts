/**
 * The form of a command that writes at most one key. The other keys are copied to that key's partition, where the
 * unchanged command runs. Its replies, errors and notifications are therefore those of a standalone server.
 */
import { latin1Text } from '#libs/foundation/kernel';
import { ReplyReader } from '#libs/protocol/resp';
import {
  type CrossPartitionForm,
  errorReply,
  isErrorReply,
  type SpanningRequest,
  type Step,
  type Steps,
} from './cross-partition-form.js';

/** Each partition's reply may reach the size limit, so this bounds the memory that one command needs. */
const MAX_PARALLEL_EXPORTS = 16;
/** The memory that a key needs beyond its name and value: its step, its reply and its lock. */
const EXPORT_OVERHEAD_BYTES = 128;

/** Returns the form of a command that writes only the key in argument `keyIndex`. */
export function storingIn(keyIndex: number): CrossPartitionForm {
  return (request) => runWithImports(request, keyIndex);
}

/** The default form of a read. */
export function importingKeys(request: SpanningRequest): Steps {
  return runWithImports(request, request.keys[0]);
}

/**
 * Returns the form of a command that stores a part of the key in argument `sourceIndex`, such as ZRANGESTORE. The command
 * runs on the source's partition, and only its result is copied.
 */
export function storingPartOf(sourceIndex: number): CrossPartitionForm {
  return (request) => {
    const targetIndex = request.keys.find((index) => index !== sourceIndex) as number;
    return computeAndStore(request, sourceIndex, targetIndex);
  };
}

/** Computes the result on the partition of one key argument, and stores it in that of another. */
export function* computeAndStore(
  request: SpanningRequest,
  sourceIndex: number,
  targetIndex: number,
  imports: readonly Uint8Array[] = [],
): Steps {
  const [computed] = yield [request.step(sourceIndex, request.words, { imports, result: 'wanted' })];
  return isErrorReply(computed) ? computed : (yield [request.storingStep(targetIndex, computed)])[0];
}

/** Runs the request on the partition of the key in argument `homeIndex`. */
export function* runWithImports(request: SpanningRequest, homeIndex: number): Steps {
  const imports = new Imports(request, homeIndex);
  const error = yield* imports.addNamed(request.keys.map((index) => request.words[index]));
  if (error !== undefined) return error;
  const [reply] = yield [request.step(homeIndex, request.words, { imports: imports.entries })];
  return reply;
}

/** The entries of other partitions that a command needs on the partition of one of its keys. */
export class Imports {
  readonly entries: Uint8Array[] = [];
  private readonly seen = new Set<string>();
  private readonly home: number;
  private bytes = 0;

  constructor(
    private readonly request: SpanningRequest,
    private readonly homeIndex: number,
  ) {
    this.home = request.partitionOf(request.words[homeIndex]);
  }

  /** Imports keys that the request names. Returns an error reply if that fails. */
  addNamed(keys: readonly Uint8Array[]): Steps<Uint8Array | undefined> {
    return this.add(keys.filter((key) => this.request.partitionOf(key) !== this.home));
  }

  /** Imports any keys. Those in the home partition are only locked, because the command locks only the keys that it names. */
  *add(keys: Iterable<Uint8Array>): Steps<Uint8Array | undefined> {
    const groups = this.exportsOf(keys);
    const reader = new ReplyReader();
    for (let first = 0; first < groups.length; first += MAX_PARALLEL_EXPORTS) {
      const steps = groups.slice(first, first + MAX_PARALLEL_EXPORTS).flat();
      for (const [nth, reply] of (yield steps).entries()) {
        if (isErrorReply(reply)) return reply;
        reader.open(reply, 0, reply.length);
        if (reader.isNull || steps[nth].partition === this.home) continue;
        this.entries.push(reply.subarray(reader.contentOffset, reader.contentOffset + reader.contentLength));
        this.bytes += reader.contentLength;
      }
      if (this.isOverLimit) break;
    }
    if (!this.isOverLimit) return undefined;
    return errorReply(
      `ERR the command would copy more than ${this.request.context.maxBytes} bytes between partitions ` +
        '(transactions.max_bytes): use keys with the same hash tag',
    );
  }

  private get isOverLimit(): boolean {
    return this.bytes > this.request.context.maxBytes;
  }

  /** Returns the steps of each partition. The names count towards the limit, because patterns can generate many. */
  private exportsOf(keys: Iterable<Uint8Array>): Step[][] {
    const { request, seen } = this;
    const groups = new Map<number, Step[]>();
    for (const key of keys) {
      const partition = request.partitionOf(key);
      const name = latin1Text(key, 0, key.length);
      if (seen.has(name)) continue;
      seen.add(name);
      this.bytes += key.length + EXPORT_OVERHEAD_BYTES;
      if (this.isOverLimit) return [];
      if (!groups.has(partition)) groups.set(partition, []);
      groups.get(partition)!.push(this.stepFor(partition, key));
    }
    return [...groups.values()];
  }

  private stepFor(partition: number, key: Uint8Array): Step {
    if (partition === this.home) return this.request.silentStep(this.homeIndex, ['exists', key]);
    return { partition, item: { kind: 'export', database: this.request.context.database, key } };
  }
}
