/** Prints the output of the tools: one line per item, as `type name=value ...` or as JSON. */
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { hiddenText, safeJson } from '#libs/tools/client';

export interface Line {
  readonly type: string;
  /** Undefined fields are left out. */
  readonly fields: object;
  /** Indents the line below the previous one in text output. */
  readonly isDetail?: boolean;
}

/** Fields of decoded messages that are never printed: password hashes, edits that hold them, and the key hash's seed. */
const SECRET_FIELDS: ReadonlySet<string> = new Set(['passwordHashes', 'basis', 'newBasis', 'edits', 'hashSeed']);
const PLAIN_TEXT = /^[\w.:/@*>|~,+-]+$/;

export class Printer {
  constructor(
    private readonly stream: Writable,
    private readonly isJson: boolean,
  ) {}

  /** The output that the reader has not taken yet. */
  get pendingBytes(): number {
    return this.stream.writableLength;
  }

  print(line: Line): void {
    this.stream.write(`${this.isJson ? jsonText({ type: line.type, ...line.fields }) : lineText(line)}\n`);
  }

  /** Resolves once the reader has caught up. */
  async drained(): Promise<void> {
    if (this.stream.writableNeedDrain) await once(this.stream, 'drain');
  }
}

function lineText({ type, fields, isDetail }: Line): string {
  const shown = Object.entries(fields).filter(([name, value]) => value !== undefined && !SECRET_FIELDS.has(name));
  const pairs = shown.map(([name, value]) => `${name}=${valueText(value)}`);
  return `${isDetail === true ? '  ' : ''}${[type, ...pairs].join(' ')}`;
}

function valueText(value: unknown): string {
  return typeof value === 'string' && PLAIN_TEXT.test(value) ? value : jsonText(value);
}

/** Raw bytes print as their length, so a value appears only where a decoder has converted it with {@link bytesText}. */
export function jsonText(data: unknown, indent?: number): string {
  const replace = function (this: Record<string, unknown>, name: string, value: unknown): unknown {
    if (SECRET_FIELDS.has(name)) return undefined;
    // The holder has the value before `toJSON`, which turns a Buffer into its bytes.
    const original = this[name];
    return original instanceof Uint8Array ? hiddenText(original.length) : value;
  };
  return safeJson(JSON.stringify(data, replace, indent));
}

/** A time beyond the range of dates prints as its number. */
export function timeText(wallMs: number): string {
  return new Date(wallMs).toJSON() ?? String(wallMs);
}

/** Returns the name that a table of constants has for a code, or the code if this release does not know it. */
export function nameOf(table: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(table).find((name) => table[name] === code) ?? String(code);
}
