// Each command must end soon after a stop signal, although a server has stopped answering.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runBackup, runRestore } from '#libs/tools/backup';
import { ToolError } from '#libs/tools/client';
import { runExport, runExportFollow } from '#libs/tools/export';
import { runImport } from '#libs/tools/import';
import { openRedisSource } from '#libs/tools/keys';
import { until } from '../../../../test/support/until.js';
import { Rig } from '../../../../test/migration/rig.js';
import { optionsFor } from '../../../../test/migration/export-rig.js';

/** Below the 60 s after which a silent server counts as lost without a signal. */
const LIMIT_MS = 55_000;

function filled(): Rig {
  const rig = new Rig();
  rig.call('SET key value');
  return rig;
}

/** The server answers nothing from the first request with this text on, and the user then interrupts the job. */
function freezeAt(text: string, server: Rig, user = server): void {
  server.fault = (request, replies) => {
    if (request.includes(text)) user.interruption.abort(new ToolError('interrupted by SIGINT'));
    return user.interruption.signal.aborted ? '' : replies;
  };
}

it('ends every command that is interrupted while its server is frozen', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hc-interruption-'));
  const backup = join(folder, 'backup');
  const frozen = (text: string, rig: Rig) => (freezeAt(text, rig), rig.job);
  const follow = (text: string) => {
    const [source, target] = [new Rig(), new Rig()];
    source.call('STORE CREATE jobs', 'SELECT jobs', 'SET key value EX 100000');
    freezeAt(text, target, source);
    return runExportFollow(source.job, { ...optionsFor(target.server), store: 'jobs' });
  };
  try {
    await runBackup(filled().job, backup, []);
    const { server } = filled();
    const openSource = () => openRedisSource(server, { retryMs: 0, serverAt: () => server, warn: () => undefined });
    const importing = { sourceName: 'source', openSource, store: 'default', stateFile: join(folder, 'state') };
    const commands = {
      'export --follow, at the start': follow('COMMAND'),
      'export --follow, in the copy': follow('value'),
      'export --follow, in the preparation of the cutover': follow('PEXPIRETIME\r\n$3\r\nkey'),
      export: runExport(frozen('HC.CUTREAD', filled()), join(folder, 'export'), 'default'),
      backup: runBackup(frozen('HC.CUTREAD', filled()), join(folder, 'second'), []),
      restore: runRestore(frozen('value', new Rig()), backup, { stores: [], replicas: new Map() }),
      import: runImport(frozen('value', new Rig()), importing),
    };
    const outcomes = {};
    for (const [name, result] of Object.entries(commands)) {
      void result.then(
        () => (outcomes[name] = 'succeeded'),
        (error) => (outcomes[name] = /no reply|interrupted/.test(error.message) ? 'gave up' : error.stack),
      );
    }
    const names = Object.keys(commands);
    try {
      await until('all have ended', () => Object.keys(outcomes).length === names.length, LIMIT_MS);
    } finally {
      expect(outcomes).toEqual(Object.fromEntries(names.map((name) => [name, 'gave up'])));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}, 120_000);
