import { DecodeError } from './byte-reader.js';

/**
 * Bytes of a format version that this release does not read. That is no damage: nothing may be cut, replaced or healed for it,
 * and the release that wrote them reads them still.
 */
export class UnsupportedVersionError extends DecodeError {
  /** This release reads the versions from `oldest` to `newest` of `what`. */
  constructor(what: string, version: number, newest: number, oldest = newest) {
    const readable = oldest === newest ? `${newest}` : `${oldest} to ${newest}`;
    const advice =
      version > newest
        ? 'start the release that wrote it, or a later one'
        : 'start a release that reads both first, which brings it up to date';
    super(`${what} has format version ${version}, and this release reads ${readable}: ${advice}`);
  }
}

/** Versions grow by one now and then. */
const LAST_PLAUSIBLE_VERSION = 0xff;

/** For files whose checksum leaves their version out: one that no release will ever have is damage. */
export function versionFault(version: number, newest: number): DecodeError {
  if (version <= LAST_PLAUSIBLE_VERSION) return new UnsupportedVersionError('it', version, newest);
  return new DecodeError(`there is no format version ${version}`);
}
