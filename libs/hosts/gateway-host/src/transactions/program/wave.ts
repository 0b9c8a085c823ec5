/**
 * Consecutive commands of a transaction that share their round trips. A command is one step, or a form that needs several
 * partitions. Steps on one partition run in order, so a command must wait only for an earlier form that uses one of its keys.
 */
import type { Step, Steps } from '#libs/commands';
import { latin1Text } from '#libs/foundation/kernel';

/** Each form may copy values up to the size limit, so this bounds the memory that a wave needs. */
const MAX_FORMS = 32;

interface Form {
  readonly steps: Steps;
  readonly change: number | undefined;
}

export class Wave {
  private readonly commands: (Step | Form)[] = [];
  private readonly keysOfForms = new Set<string>();
  private formCount = 0;

  get hasForms(): boolean {
    return this.formCount > 0;
  }

  get isFull(): boolean {
    return this.formCount === MAX_FORMS;
  }

  /** Whether a form uses one of the keys, in any database. */
  uses(keys: readonly Uint8Array[]): boolean {
    return keys.some((key) => this.keysOfForms.has(latin1Text(key, 0, key.length)));
  }

  addStep(step: Step): void {
    this.commands.push(step);
  }

  /** Adds a command that yields once. Its steps keep their order with all others, as a single step does. */
  addRound(steps: Steps): void {
    this.commands.push({ steps, change: undefined });
  }

  /** The form's steps become a part of `change`. */
  addForm(steps: Steps, keys: readonly Uint8Array[], change: number | undefined): void {
    this.commands.push({ steps, change });
    this.formCount++;
    for (const key of keys) this.keysOfForms.add(latin1Text(key, 0, key.length));
  }

  /** Returns the reply of each command. `extra` joins the first group of steps. */
  *run(extra: readonly Step[]): Steps<Uint8Array[]> {
    const { commands } = this;
    const results = new Array<Uint8Array>(commands.length);
    let running = commands.map((_, index) => ({ index, from: 0, to: 0 }));
    let replies: readonly Uint8Array[] | undefined;
    do {
      const group: Step[] = [];
      running = running.filter((each) => {
        const next = advance(commands[each.index], replies?.slice(each.from, each.to));
        if (next.done === true) results[each.index] = next.value;
        else {
          each.from = group.length;
          for (const step of next.value) group.push(step);
          each.to = group.length;
        }
        return next.done !== true;
      });
      if (replies === undefined) replies = yield group.concat(extra);
      else if (running.length > 0) replies = yield group;
    } while (running.length > 0);
    return results;
  }
}

/** `replies` answers the command's last steps, and is undefined at its start. */
function advance(command: Step | Form, replies: Uint8Array[] | undefined): IteratorResult<readonly Step[], Uint8Array> {
  if ('item' in command) return replies === undefined ? { value: [command] } : { done: true, value: replies[0] };
  const { steps, change } = command;
  const next = steps.next(replies ?? []);
  if (next.done === true || change === undefined) return next;
  return { value: next.value.map(({ partition, item }) => ({ partition, item: { ...item, change } })) };
}
