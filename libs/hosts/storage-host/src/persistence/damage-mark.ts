/**
 * A file that records that the log was damaged or rolled back. While it exists, the node assumes that it lacks writes
 * that it acknowledged, except in the groups that it lists as copied again. It is written before the log is changed, and
 * removed once all replicas have been copied again.
 *
 * The text describes the problem. An optional last line has the list: `copied again by generation 7: 2 10 18`. Release
 * 0.7.0 takes that line for a part of the description, and distrusts all groups. It does not check such a folder for a
 * rollback either, so the list is void once a process of a later generation has left it unchanged.
 */
import { utf8Bytes, utf8Text } from '#libs/foundation/kernel';
import type { Disk } from '#libs/foundation/ports';

const MARK_FILE = 'damaged.log.txt';
/** The prefix of the file's content if the folder was rolled back. */
const ROLLBACK_PREFIX = 'rolled back: ';
const LIST = /\ncopied again by generation (\d+):((?: \d+)*)\n$/;
const NO_GROUPS: ReadonlySet<number> = new Set();

export class DamageMark {
  /** Describes the damage. Undefined if there is none. */
  problem: string | undefined;
  /** The groups whose state in the log does not depend on what was lost. */
  copied = NO_GROUPS;
  /** The last generation of the folder for which {@link copied} holds. */
  generation = 0;

  constructor(private readonly disk: Disk) {}

  get isRollback(): boolean {
    return this.problem?.startsWith(ROLLBACK_PREFIX) === true;
  }

  /** The problem, without the prefix of a rollback. */
  get detail(): string {
    return (this.problem ?? '').slice(this.isRollback ? ROLLBACK_PREFIX.length : 0).trim();
  }

  load(folderGeneration: number, done: (error: Error | undefined) => void): void {
    this.disk.readFile(MARK_FILE, (error, bytes) => {
      if (error !== undefined) return done(error.code === 'not-found' ? undefined : error);
      const text = utf8Text(bytes);
      const [, generation = '0', groups = ''] = LIST.exec(text) ?? [];
      this.problem = text.replace(LIST, '');
      this.generation = Number(generation);
      if (folderGeneration <= this.generation) this.copied = new Set(groups.match(/\d+/g)?.map(Number));
      done(undefined);
    });
  }

  set(problem: string, done: (error: Error | undefined) => void): void {
    this.problem = problem;
    this.distrustAll();
    this.disk.writeFileAtomic(MARK_FILE, utf8Bytes(`${problem}\n`), done);
  }

  setRollback(reason: string, done: (error: Error | undefined) => void): void {
    this.set(`${ROLLBACK_PREFIX}${reason}`, done);
  }

  /** Ignores the list. */
  distrustAll(): void {
    this.copied = NO_GROUPS;
  }

  /** Replaces the list. It takes effect once it is durable. */
  list(groups: readonly number[], generation: number, done: () => void): void {
    const line = `copied again by generation ${generation}:${groups.map((group) => ` ${group}`).join('')}`;
    this.disk.writeFileAtomic(MARK_FILE, utf8Bytes(`${this.problem}\n${line}\n`), (error) => {
      if (error === undefined) [this.copied, this.generation] = [new Set(groups), generation];
      done();
    });
  }

  /** Removes the mark of a rollback, which the operator has accepted. The mark of a damaged log stays. */
  acceptRollback(done: (error: Error | undefined) => void): void {
    if (this.isRollback) this.clear(done);
    else done(undefined);
  }

  clear(done: (error: Error | undefined) => void): void {
    this.disk.remove(MARK_FILE, (error) => {
      if (error !== undefined) return done(error);
      this.problem = undefined;
      this.distrustAll();
      done(undefined);
    });
  }
}
