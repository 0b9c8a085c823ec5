/** The findings of `doctor` about imports that hold expiries back. Such an import has a marker key until it ends. */
import { keyAt, type Place } from '#libs/tools/client';
import { FIRST_MARKER, importClientName } from '#libs/tools/import';
import type { Finding } from './diagnosis.js';
import { unlessRefused } from './failures.js';
import { firstStore, type Gateway } from './gateway-session.js';
import { RUNBOOKS } from './runbooks.js';

/** The user may lack the rights, and other findings explain why a key is unavailable. */
const ANY_REFUSAL = /^/;

/** It changes the connection's selected database. */
export async function readImportFindings(gateway: Gateway): Promise<Finding[]> {
  const keyspace = String((await unlessRefused(gateway.run('INFO', 'keyspace', 'stores'), ANY_REFUSAL)) ?? '');
  const findings: Finding[] = [];
  for (const [, database, store] of keyspace.matchAll(/^(?:db(\d+)|store_(.+)):keys=[1-9]/gm)) {
    const marker = gateway.run('SELECT', store ?? database).then(() => gateway.run('EXISTS', FIRST_MARKER));
    if (Number(await unlessRefused(marker, ANY_REFUSAL)) !== 1) continue;
    const place = { store: store ?? (await firstStore(gateway)), database: Number(database ?? 0) };
    const clients = await unlessRefused(gateway.run('CLIENT', 'LIST', 'NAME', importClientName(place)), ANY_REFUSAL);
    findings.push(String(clients ?? '') === '' ? unfinished(place) : running(place));
  }
  return findings;
}

function unfinished(place: Place): Finding {
  const marker = keyAt(Buffer.from(FIRST_MARKER), place);
  return {
    severity: 'warning',
    code: 'import-unfinished',
    problem: `An import into the store ${place.store} has not finished, so the copy may be incomplete. Until a gateway restores them, keys may expire about 1,700 years late. It left the ${marker}.`,
    action: 'Repeat the import command to continue, or add --restore-expiries to keep the copy as it is.',
    runbook: RUNBOOKS.killedImport,
  };
}

function running({ store }: Place): Finding {
  return {
    severity: 'notice',
    code: 'import-running',
    problem: `An import into the store ${store} is running, and holds expiries back.`,
    action: 'Let it finish, or stop it with Ctrl-C, before clients write to the store.',
    runbook: RUNBOOKS.killedImport,
  };
}
