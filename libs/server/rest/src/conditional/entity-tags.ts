/** Entity tags (RFC 9110, section 8.8.3). They are quoted in headers and bare in storage commands. */

export interface EntityTag {
  /** Without quotes. */
  readonly text: string;
  readonly isWeak: boolean;
}

/** The value of If-Match or If-None-Match. */
export type TagList = '*' | readonly EntityTag[];

/** A tag may contain commas, so the list cannot be split at them. Empty elements are allowed. */
const NEXT_TAG = /[ \t,]*(?:(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*(?:,|$)|$)/y;

/** Returns undefined if the header is malformed. */
export function parseTagList(header: string): TagList | undefined {
  if (header.trim() === '*') return '*';
  const tags: EntityTag[] = [];
  NEXT_TAG.lastIndex = 0;
  while (NEXT_TAG.lastIndex < header.length) {
    const match = NEXT_TAG.exec(header);
    if (match === null) return undefined;
    if (match[2] !== undefined) tags.push({ text: match[2], isWeak: match[1] !== undefined });
  }
  return tags;
}

export function quotedTag(tag: string): string {
  return `"${tag}"`;
}
