/**
 * The ACL rules of a restricted user travel with each call of a script, because storage nodes do not know the users in a
 * gateway's configuration. The encoding is the JSON array `[store, rules]`, in UTF-8.
 */
import { type CommandDirectory, Permissions } from '#libs/commands';
import type { UserRules } from '#libs/control/cluster';
import { DecodeError, utf8Bytes, utf8Text } from '#libs/foundation/kernel';

/** The number of decoded rights that a host keeps. The oldest is evicted first. */
const MAX_CACHED_RIGHTS = 256;

export interface CallerRights {
  readonly store: string;
  readonly permissions: Permissions | undefined;
}

/** The last encoding for each user. */
const ENCODED = new WeakMap<Permissions, { readonly store: string; readonly bytes: Uint8Array }>();

export function encodeRights(permissions: Permissions, store: string): Uint8Array {
  const last = ENCODED.get(permissions);
  if (last?.store === store) return last.bytes;
  const bytes = utf8Bytes(JSON.stringify([store, permissions.rules]));
  ENCODED.set(permissions, { store, bytes });
  return bytes;
}

export class RightsDecoder {
  private readonly cached = new Map<string, CallerRights>();

  constructor(private readonly commands: CommandDirectory) {}

  /** Throws DecodeError. */
  decode(bytes: Uint8Array): CallerRights {
    const text = utf8Text(bytes);
    let rights = this.cached.get(text);
    if (rights === undefined) {
      rights = this.parse(text);
      this.cached.set(text, rights);
      if (this.cached.size > MAX_CACHED_RIGHTS) this.cached.delete(this.cached.keys().next().value ?? '');
    }
    return rights;
  }

  private parse(text: string): CallerRights {
    try {
      const [store, rules]: [string, UserRules] = JSON.parse(text);
      if (typeof store === 'string' && rules.root !== undefined) {
        return { store, permissions: Permissions.of(rules, this.commands) };
      }
    } catch {
      // Reported below.
    }
    throw new DecodeError('malformed rights in a script call');
  }
}
