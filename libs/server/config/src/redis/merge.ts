/** The settings of all sources while they are merged. Flags override the environment, which overrides the file. */
import { SourceBuilder, type Source } from '../sources/layer.js';
import type { Directive } from './conf-lines.js';
import type { RedisSource } from './directives.js';

export interface Sources {
  readonly file: RedisSource;
  readonly environment: Source;
  readonly flags: RedisSource;
}

export class Merge extends SourceBuilder {
  readonly directives: readonly Directive[];
  /** Those of `maxmemory` and `maxmemory-policy` that are in effect. */
  readonly storeDirectives: string[] = [];
  readonly givenDirectives = new Map<string, string>();
  promisedDatabases: number | undefined;

  constructor(readonly sources: Sources) {
    super();
    const { file, environment, flags } = sources;
    this.directives = [...file.directives, ...flags.directives];
    for (const { layer, errors, warnings } of [file, environment, flags]) {
      for (const [path, value] of layer) this.layer.set(path, value);
      this.errors.push(...errors);
      this.warnings.push(...warnings);
    }
  }

  /** Returns the directive of this name that is in effect. */
  last(name: string): Directive | undefined {
    return this.directives.findLast((directive) => directive.name === name);
  }

  later(a: Directive, b: Directive): Directive {
    return this.directives.indexOf(a) > this.directives.indexOf(b) ? a : b;
  }

  /** Whether `a` is a flag and `b` is in the file. */
  outranks(a: Directive, b: Directive): boolean {
    const { directives } = this.sources.flags;
    return directives.includes(a) && !directives.includes(b);
  }

  /** Whether a directive yields to the current value of a setting. It does to one from its own source or a stronger one. */
  yields(directive: Directive, path: string): boolean {
    const { file, environment, flags } = this.sources;
    const rivals = flags.directives.includes(directive) ? [flags] : [file, environment, flags];
    return this.layer.has(path) && rivals.some(({ layer }) => layer.get(path) === this.layer.get(path));
  }

  /** Sets a value that follows from a directive, unless the directive yields. */
  set(path: string, value: unknown, directive: Directive): void {
    if (!this.yields(directive, path)) this.layer.set(path, { value, origin: directive.origin });
  }
}
