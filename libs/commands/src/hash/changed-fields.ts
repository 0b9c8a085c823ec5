/** Lets a command reply field by field while it prepares one mutation for all of them. */
import { latin1Text } from '#libs/foundation/kernel';
import type { Request } from '../arguments/request.js';
import { type Collection, type Element, HASH_TYPE, type Mutation } from '../context/collections.js';
import type { StorageContext } from '../context/storage-context.js';
import { findField } from './fields.js';

/** Reads and changes the fields that a request names. A field that is named again shows the earlier change. */
export class ChangedFields {
  readonly mutation: Mutation;
  /** The new expiry of each changed field, or undefined if it was removed. */
  private readonly changes = new Map<string, number | undefined>();
  private readonly request: Request;

  constructor(
    { keyspace, request }: StorageContext,
    private readonly hash: Collection,
  ) {
    this.mutation = keyspace.mutation(1, HASH_TYPE);
    this.request = request;
  }

  find(index: number): Element | undefined {
    const field = findField(this.hash, this.request, index);
    if (field === undefined || this.changes.size === 0) return field;
    const name = nameOf(field);
    if (!this.changes.has(name)) return field;
    const expiresAtMs = this.changes.get(name);
    return expiresAtMs === undefined ? undefined : { ...field, score: expiresAtMs };
  }

  setExpiry(field: Element, expiresAtMs: number): void {
    const { keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength } = field;
    this.mutation.put(keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength, expiresAtMs);
    this.changes.set(nameOf(field), expiresAtMs);
  }

  remove(field: Element): void {
    this.mutation.remove(field.keyBuffer, field.keyOffset, field.keyLength);
    this.changes.set(nameOf(field), undefined);
  }
}

function nameOf({ keyBuffer, keyOffset, keyLength }: Element): string {
  return latin1Text(keyBuffer, keyOffset, keyLength);
}
