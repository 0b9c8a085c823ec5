// Runs the Dockerfile without Docker: each stage becomes a folder that holds exactly what .dockerignore and the COPY lines admit.
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, statSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join, relative } from 'node:path';
import { promisify } from 'node:util';
import { OLDEST_NODE } from './installed-package.js';
import { isLongRun } from './long-run.js';
import { readText, ROOT, RUN_BUILD } from './source-tree.js';

interface Instruction {
  readonly name: string;
  readonly value: string;
}

interface Stage {
  readonly parent: string;
  readonly instructions: Instruction[];
}

export interface Image {
  /** The image's working directory. */
  readonly folder: string;
  readonly environment: Record<string, string>;
  command: string[];
}

const dockerignore = createRequire(import.meta.url)('@balena/dockerignore') as () => {
  add(patterns: string): { ignores(path: string): boolean };
};

function parseStages(dockerfile: string): Map<string, Stage> {
  const stages = new Map<string, Stage>();
  let instructions: Instruction[] = [];
  for (const line of dockerfile.replaceAll('\\\n', ' ').split('\n')) {
    const [, name, value] = /^([A-Z]+) +(.*)$/.exec(line) ?? [];
    if (name === 'FROM') {
      const [parent, , stage] = value.split(/ +/);
      instructions = [];
      stages.set(stage, { parent, instructions });
    } else if (name !== undefined) {
      instructions.push({ name, value });
    }
  }
  return stages;
}

export class ImageBuilder {
  private readonly stages = parseStages(readText('Dockerfile'));
  private readonly ignored = dockerignore().add(readText('.dockerignore'));
  private readonly images = new Map<string, Image>();

  constructor(private readonly folder: string) {}

  async build(target: string): Promise<Image> {
    const built = this.images.get(target);
    if (built !== undefined) return built;
    const image: Image = { folder: join(this.folder, target), environment: {}, command: [] };
    mkdirSync(image.folder);
    for (const instruction of this.instructionsOf(target)) await this.apply(instruction, image);
    this.images.set(target, image);
    return image;
  }

  /** The CMD of a target, without building it. */
  commandOf(target: string): string[] {
    return JSON.parse(this.instructionsOf(target).findLast(({ name }) => name === 'CMD')!.value) as string[];
  }

  private instructionsOf(target: string): Instruction[] {
    const stage = this.stages.get(target);
    return stage === undefined ? [] : [...this.instructionsOf(stage.parent), ...stage.instructions];
  }

  private async apply({ name, value }: Instruction, image: Image): Promise<void> {
    if (name === 'COPY') await this.copy(value.split(/ +/), image);
    if (name === 'RUN' && value.startsWith('npm ')) await this.runNpm(value.split(/ +/).slice(1), image);
    if (name === 'CMD') image.command = JSON.parse(value) as string[];
    if (name === 'ENV') {
      for (const [, variable, text] of value.matchAll(/(\w+)=(\S+)/g)) image.environment[variable] = text;
    }
  }

  private async copy(words: string[], image: Image): Promise<void> {
    const stage = /^--from=(.+)/.exec(words[0])?.[1];
    const destination = words.at(-1)!;
    const root = stage === undefined ? ROOT : (await this.build(stage)).folder;
    const filter = (path: string): boolean =>
      stage !== undefined || statSync(path).isDirectory() || !this.ignored.ignores(relative(ROOT, path));
    for (const word of words.slice(stage === undefined ? 0 : 1, -1)) {
      const source = join(root, word.replace(/^\/app\//, ''));
      if (!filter(source)) throw new Error(`COPY ${word}: .dockerignore excludes it`);
      const keepsName = destination.endsWith('/') && !statSync(source).isDirectory();
      const target = join(image.folder, destination, keepsName ? basename(source) : '');
      cpSync(source, target, { recursive: true, verbatimSymlinks: true, filter });
    }
  }

  /** Installs production dependencies for real. A full install would only reproduce this checkout's, so that is linked. */
  private async runNpm(args: string[], { folder }: Image): Promise<void> {
    if (args[0] === 'ci' && !args.includes('--omit=dev')) {
      symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
      return;
    }
    // One build shows that Docker's files suffice, and that the oldest Node can build the services, as it must for `npm pack`.
    if (args.join(' ') === 'run build' && OLDEST_NODE.isPresent && !isLongRun()) {
      await promisify(execFile)(OLDEST_NODE.path, RUN_BUILD, { cwd: folder });
    }
    const env = { ...process.env, npm_config_prefer_offline: 'true' };
    await promisify(execFile)('npm', args, { cwd: folder, env });
  }
}
