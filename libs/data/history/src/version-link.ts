/**
 * A large value is stored as a chain of versions: a root that needs no earlier version, and the changes after it. A link
 * is what one version contributes. Apart from `base`, each link is the body of its event, unchanged.
 */
import type { EntryHeader } from '#libs/data/engine';
import {
  ElementChange,
  type RangeChange,
  readRangeChange,
  readRelinkSource,
  type RelinkSource,
  REPLACES_KEY,
  stampAfter,
} from '#libs/data/events';
import { assertNever, ByteReader } from '#libs/foundation/kernel';

/** `stamp` is that of the collection after the version. The elements of a base are in the version's parts. */
export type VersionLink =
  | { readonly kind: 'base'; readonly stamp: number; readonly total: number; readonly partBytes: number }
  | {
      readonly kind: 'unit';
      readonly stamp: number;
      readonly total: number;
      readonly index: number;
      readonly pieces: Uint8Array;
    }
  | {
      readonly kind: 'elements';
      readonly stamp: number;
      readonly follows: number;
      readonly packed: Uint8Array;
      readonly operations: Uint8Array;
    }
  | { readonly kind: 'relinked'; readonly stamp: number; readonly source: RelinkSource }
  | ({ readonly kind: 'range'; readonly stamp?: undefined } & RangeChange);
export type LinkKind = VersionLink['kind'];

const change = new ElementChange();

/** The result holds views of `bytes`. Throws DecodeError. */
export function readLink(kind: LinkKind, bytes: Uint8Array, header: EntryHeader, sequence: number): VersionLink {
  const end = header.valueOffset + header.valueLength;
  switch (kind) {
    case 'base':
    case 'unit': {
      const reader = new ByteReader(bytes, header.valueOffset, header.valueLength);
      const [stamp, total] = [reader.u53(), reader.u32()];
      if (kind === 'base') return { kind, stamp, total, partBytes: reader.u53() };
      return { kind, stamp, total, index: reader.u32(), pieces: bytes.subarray(end - reader.remaining, end) };
    }
    case 'elements': {
      change.read(bytes, header);
      const { follows, baseOffset, operationsOffset } = change;
      const packed = bytes.subarray(baseOffset, operationsOffset);
      return {
        kind,
        stamp: stampAfter(follows, sequence),
        follows,
        packed,
        operations: bytes.subarray(operationsOffset, end),
      };
    }
    case 'relinked': {
      const source = readRelinkSource(bytes, header);
      return { kind, stamp: stampAfter(source.stamp, sequence), source };
    }
    case 'range':
      return { kind, ...readRangeChange(bytes, header) };
    default:
      return assertNever(kind);
  }
}

/** Whether a version with this link needs an earlier version. */
export function isContinuation(link: VersionLink | undefined): boolean {
  if (link === undefined || link.kind === 'base') return false;
  if (link.kind === 'unit') return link.index > 0;
  return link.kind !== 'elements' || link.follows !== REPLACES_KEY;
}

/** Returns the stamp that the version before a continuation must have. A string has none. */
export function stampBefore(link: VersionLink): number | undefined {
  if (link.kind === 'elements') return link.follows;
  return link.kind === 'relinked' ? link.source.stamp : link.stamp;
}
