/** Loads configurations from files in a temporary folder, which is renewed for each test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ConfigError, loadConfig, type Environment, type HyperCacheConfig } from '#libs/server/config';

export interface GivenConfig {
  readonly text?: string | Buffer;
  readonly name?: string;
  readonly env?: Environment;
  readonly argv?: readonly string[];
}

export class ConfigFolder {
  path = '';

  constructor() {
    beforeEach(() => {
      this.path = mkdtempSync(join(tmpdir(), 'hc-config-'));
    });
    afterEach(() => rmSync(this.path, { recursive: true }));
  }

  write(name: string, content: string | Buffer): string {
    const file = join(this.path, name);
    writeFileSync(file, content);
    return file;
  }

  load({ text = '', name = 'test.yaml', env = {}, argv = [] }: GivenConfig): HyperCacheConfig {
    return loadConfig({ argv: ['--config', this.write(name, text), ...argv], env, role: 'standalone' });
  }

  /** The error lines without the folder's path. Throws if the configuration is valid. */
  errors(given: GivenConfig): string {
    try {
      this.load(given);
    } catch (error) {
      if (error instanceof ConfigError) return error.message.replaceAll(`${this.path}/`, '');
      throw error;
    }
    throw new Error('the configuration was accepted');
  }

  warnings(given: GivenConfig): string[] {
    return this.load(given).origin.warnings.map((line) => line.replaceAll(`${this.path}/`, ''));
  }
}
