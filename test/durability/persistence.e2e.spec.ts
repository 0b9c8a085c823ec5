// Entries survive their processes: every write that was acknowledged before a kill -9 is present afterwards.
import { withRaw } from '../client-cases/target.js';
import { type Standalone, startStandalone } from '../support/hypercache.js';
import { eventually } from '../support/until.js';
import { itSurvivesKills } from './killed-writes.js';

describe('a standalone HyperCache', () => {
  let standalone: Standalone | undefined;
  afterEach(async () => {
    await standalone?.stop();
    standalone = undefined;
  });

  itSurvivesKills('everysec, with checkpoints', {
    HC_PERSISTENCE_CHECKPOINT_BYTES: '64kb',
    HC_PERSISTENCE_SEGMENT_BYTES: '64kb',
  });

  it('starts empty if persistence is disabled', async () => {
    standalone = await startStandalone({ HC_PERSISTENCE: 'false' });
    const { service } = standalone;
    await withRaw(service.ports.respPort, (raw) => raw.run('SET', 'a', '1'));
    await service.kill();
    await service.start();
    expect(await withRaw(service.ports.respPort, (raw) => raw.run('GET', 'a'))).toBeNull();
  }, 60_000);

  it('needs FORCE for SHUTDOWN SAVE without persistence, and stops during a pause', async () => {
    standalone = await startStandalone({ HC_PERSISTENCE: 'false' });
    const { service } = standalone;
    const exited = service.whenExited();
    await withRaw(service.ports.respPort, async (raw) => {
      expect(await raw.run('SHUTDOWN', 'SAVE')).toMatch(/^-ERR Errors trying to SHUTDOWN/);
      expect(await raw.run('CLIENT', 'PAUSE', '600000', 'WRITE')).toBe('OK');
      await withRaw(service.ports.respPort, async (writer) => {
        writer.send('SET', 'a', '1');
        await eventually('the write is held', async () => expect(await raw.run('INFO')).toContain('blocked_clients:1'));
        raw.send('SHUTDOWN', 'SAVE', 'FORCE');
        expect(await writer.untilEnd()).toMatch(/^-TRYAGAIN/);
      });
    });
    expect(await exited).toEqual({ code: 0, signal: null });
  }, 60_000);

  it('reports and changes the sync mode of its log', async () => {
    standalone = await startStandalone();
    await withRaw(standalone.service.ports.respPort, async (raw) => {
      expect(await raw.run('CONFIG', 'GET', 'append*')).toEqual([
        'appenddirname',
        'appendonlydir',
        'appendfilename',
        'appendonly.aof',
        'appendfsync',
        'everysec',
        'appendonly',
        'yes',
      ]);
      expect(await raw.run('CONFIG', 'SET', 'appendfsync', 'always')).toBe('OK');
      expect(await raw.run('SET', 'a', '1')).toBe('OK');
      expect(await raw.run('CONFIG', 'GET', 'appendfsync')).toEqual(['appendfsync', 'always']);
      expect(await raw.run('CONFIG', 'SET', 'appendfsync', 'sometimes')).toMatch(/^-ERR .*always, everysec, no/);
      expect(await raw.run('CONFIG', 'SET', 'appendonly', 'no')).toMatch(/^-ERR /);
    });
  }, 60_000);
});
