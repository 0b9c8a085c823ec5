/**
 * SCRIPT KILL and FUNCTION KILL. A script that blocks its process is reached through the busy reporter. A script across
 * partitions also waits between its calls, and is then reached through its gateway.
 */
import type { ScriptKind } from '#libs/foundation/ports';
import { requestKill } from '#libs/hosts/cluster-member';
import type { Query, QueryParts } from '../diagnostics/gateway-queries.js';
import { textAt } from '../diagnostics/rows.js';

export interface ScriptKillerParts extends QueryParts {
  /** Stops this gateway's scripts across partitions. Returns whether there were any. */
  killAcross(kind: ScriptKind): boolean;
}

export class ScriptKiller {
  private readonly askGateways: Query;

  constructor(private readonly parts: ScriptKillerParts) {
    this.askGateways = parts.queries.define(
      'script-kill',
      (row) => (parts.killAcross(textAt(row, 0) === 'function' ? 'function' : 'script') ? [[1]] : []),
      { waitsWhileBusy: false },
    );
  }

  /** Calls back once: as soon as a script has been stopped, or with false when nobody has reported one. */
  kill(kind: ScriptKind, done: (isKilled: boolean) => void): void {
    const { control, subjects, turn } = this.parts;
    let awaited = 2;
    const onAnswer = (isKilled: boolean): void => {
      if (awaited === 0) return;
      awaited = isKilled ? 0 : awaited - 1;
      if (awaited > 0) return;
      turn.open();
      done(isKilled);
    };
    requestKill(control, subjects, kind, onAnswer);
    this.askGateways([kind], (rows) => onAnswer(rows.length > 0));
  }
}
