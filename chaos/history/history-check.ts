/** Checks and counts the replies to history reads. Only a change of prefixes may end a history, and only of the keys that it moves. */
import { RespError } from '#libs/protocol/resp';
import type { Reply } from '../../bench/lib/command-client.js';
import { classifyError } from '../load/classify.js';
import { isMovable } from '../nemesis/prefixes.js';
import type { KeyVersions } from './key-versions.js';

const MAX_FINDINGS = 10;

export interface HistoryCounts {
  correct: number;
  /** The reads of a moved key, at a time before its move, that got `TRIMMED`. */
  endedByMove: number;
  wrong: number;
}

/** Each check returns the reason why its request failed, or undefined. */
export class HistoryCheck {
  readonly counts: HistoryCounts = { correct: 0, endedByMove: 0, wrong: 0 };
  readonly findings: string[] = [];

  /** `lastMoveMs` returns the Unix time at which the last change of prefixes ended, which is Infinity during one. */
  constructor(private readonly lastMoveMs: () => number | undefined) {}

  valueAt(versions: KeyVersions, atMs: number, reply: Reply): string | undefined {
    const command = `GETAT ${versions.key} ${atMs}`;
    if (reply instanceof RespError) {
      if (reply.code !== 'TRIMMED' || atMs > (this.movedMsOf(versions) ?? -Infinity))
        return this.refused(command, reply);
      this.counts.endedByMove++;
      return undefined;
    }
    const allowed: readonly Reply[] = versions.valuesAt(atMs);
    if (!allowed.includes(reply))
      return this.wrong(`${command} returned ${JSON.stringify(reply)}, expected one of ${JSON.stringify(allowed)}`);
    this.counts.correct++;
    return undefined;
  }

  list(versions: KeyVersions, count: number, reply: Reply): string | undefined {
    const command = `HISTORY ${versions.key}`;
    if (reply instanceof RespError) return this.refused(command, reply);
    if (!Array.isArray(reply) || !versions.isListedBy(reply.map(valueIn), count, this.movedMsOf(versions)))
      return this.wrong(
        `${command} returned ${JSON.stringify(reply)} after ${JSON.stringify(versions.writes.slice(-count))}`,
      );
    this.counts.correct++;
    return undefined;
  }

  report(finding: string): void {
    if (this.findings.length < MAX_FINDINGS) this.findings.push(`at ${new Date().toISOString()}: ${finding}`);
  }

  private movedMsOf({ key }: KeyVersions): number | undefined {
    return isMovable(key) ? this.lastMoveMs() : undefined;
  }

  /** A history that is being fetched from another owner replies TRYAGAIN, with texts that are not in the error table. */
  private refused(command: string, { code, message }: RespError): string {
    if (code !== 'TRYAGAIN' && classifyError(message).defect !== undefined) this.wrong(`${command} got -${message}`);
    return message;
  }

  private wrong(finding: string): string {
    this.counts.wrong++;
    this.report(finding);
    return 'wrong reply';
  }
}

function valueIn(version: Reply): string | null {
  return Array.isArray(version) && version.includes('value') ? String(version[version.indexOf('value') + 1]) : null;
}
