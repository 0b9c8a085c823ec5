import { mock } from 'node:test';
import { loadConfig, RuntimeConfig } from '#libs/server/config';
import { followSettings } from './follow-settings.js';

function follow(env: Record<string, string>) {
  const settings = new RuntimeConfig(loadConfig({ argv: [], env, role: 'gateway' }));
  const logger = { includesKeys: true, setLineLimit: mock.fn(), setLevels: mock.fn(), log: mock.fn() };
  followSettings(settings, logger as never, { setSamplesPerSecond: mock.fn() } as never);
  return { settings, logger };
}

describe('keys in log lines', () => {
  it.each([
    [{}, false],
    [{ HC_LOGGING_INCLUDE_KEYS: '', HC_LOG_LEVEL: 'INFO' }, false],
    [{ HC_LOGGING_INCLUDE_KEYS: 'true' }, true],
    [{ HC_DEBUG: 'true' }, true],
    [{ HC_DEBUG: 'true', HC_LOGGING_INCLUDE_KEYS: 'false' }, false],
  ])('with %j: %s', (env, expected) => expect(follow(env).logger.includesKeys).toBe(expected));

  it('appear only while debug mode is on', () => {
    const { settings, logger } = follow({});
    settings.follow([{ path: 'debug.enabled', value: 'yes' }]);
    expect(logger.includesKeys).toBe(true);
    settings.follow([]);
    expect(logger.includesKeys).toBe(false);
  });
});
