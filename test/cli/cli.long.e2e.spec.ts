// The built `hypercache` command: the help of the other services, and the kill of the launcher or its service.
import { LIMIT_MS, useBuiltCommand } from './built-command.js';

const { start, listsFlagsOf } = useBuiltCommand();

describe('hypercache', () => {
  listsFlagsOf(['gateway', 'gateway'], ['storage-node', 'storage-node'], ['coordinator', 'coordinator']);
});

describe('hypercache start', () => {
  it(
    'stops the service gracefully when the launcher is killed',
    async () => {
      const { child, closed, output } = await start();
      child.kill('SIGKILL');
      await closed;
      expect(output()).toContain('"message":"stopped"');
    },
    LIMIT_MS,
  );

  it(
    'ends with the signal that killed the service',
    async () => {
      const { servicePid, closed } = await start();
      process.kill(servicePid, 'SIGKILL');
      expect(await closed).toEqual([null, 'SIGKILL']);
    },
    LIMIT_MS,
  );
});
