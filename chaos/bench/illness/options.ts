/** The flags of the illness suite. */
import { parseArgs } from 'node:util';
import { type Illness, ILLNESSES, type Symptom, SYMPTOMS } from '../../illness/illness.js';
import { choicesFlag, integerFlag, UsageError } from '../../../bench/lib/flags.js';

const TARGETS = ['storage', 'leader', 'gateway', 'nats', 'newcomer'] as const;
export type Target = (typeof TARGETS)[number];
const LEVELS = ['quorum', 'one'] as const;
export type Level = (typeof LEVELS)[number];
/** The cases without an ill process, in which no node may be demoted. */
const CONTROLS = ['saturation', 'join'] as const;
export type Control = (typeof CONTROLS)[number];

const PARTS: Readonly<Record<Target, readonly Symptom['part'][]>> = {
  storage: ['disk', 'processor', 'link'],
  leader: ['disk', 'processor', 'link'],
  gateway: ['processor', 'link'],
  nats: ['processor'],
  newcomer: ['disk', 'processor', 'link'],
};

export interface Case {
  readonly target: Target;
  readonly illness: Illness;
}

export interface IllnessOptions {
  readonly cases: readonly Case[];
  readonly controls: readonly Control[];
  readonly levels: readonly Level[];
  readonly seconds: number;
  readonly saturationSeconds: number;
  readonly rate: number;
  readonly keys: number;
  readonly logs: string | undefined;
  readonly check: boolean;
  readonly save: boolean;
}

const PRESET = {
  cases: 'hung-disk,slow-disk,hung-sync,slow-cpu,slow-link,saturation,join',
  seconds: 20,
  saturationSeconds: 30,
  rate: 1_000,
  keys: 20_000,
};

export const USAGE = `usage: npm run bench -- illness [flags]

Makes one process ill at a time, under single commands on a schedule (80 % GET, 20 % SET). The cluster has three NATS servers, three
coordinators, two gateways and three storage nodes with three replicas. Disk faults need Linux and a C compiler.

  --cases <list>     (${PRESET.cases})
${ILLNESSES.map((name) => `                       ${name.padEnd(13)}${SYMPTOMS[name].text}`).join('\n')}
                       saturation   no illness; counts demotions under as much load as the cluster takes
                       join         no illness; counts demotions while a fourth storage node joins
  --targets <list>   any of ${TARGETS.join(', ')} (storage); the newcomer is ill while it joins
  --levels <list>    quorum, with a durable store, and one (quorum)
  --seconds <n>      duration of each illness (${PRESET.seconds})
  --saturation <n>   seconds of saturating load (${PRESET.saturationSeconds})
  --rate <n>         requests per second (${PRESET.rate})
  --keys <n>         keys (${PRESET.keys})
  --logs <folder>    copy the logs of the processes there
  --check            exit code 1 if a target is missed
  --save             write bench/results/illness-<day>-<commit>.json`;

export function parseIllnessOptions(args: string[]): IllnessOptions {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const numbers = { seconds: text, saturation: text, rate: text, keys: text };
  const { values } = parseArgs({
    args,
    options: { cases: text, targets: text, levels: text, logs: text, check: flag, save: flag, ...numbers },
  });
  const chosen = choicesFlag('cases', values.cases ?? PRESET.cases, [...ILLNESSES, ...CONTROLS]);
  const cases = choicesFlag('targets', values.targets ?? 'storage', TARGETS)
    .flatMap((target) => ILLNESSES.map((illness) => ({ target, illness })))
    .filter(({ target, illness }) => chosen.includes(illness) && PARTS[target].includes(SYMPTOMS[illness].part));
  const controls = CONTROLS.filter((name) => chosen.includes(name));
  if (cases.length + controls.length === 0)
    throw new UsageError(`--cases ${values.cases}: none applies to ${values.targets}`);
  return {
    cases,
    controls,
    levels: choicesFlag('levels', values.levels ?? 'quorum', LEVELS),
    seconds: integerFlag('seconds', values.seconds, PRESET.seconds, { min: 5, max: 600 }),
    saturationSeconds: integerFlag('saturation', values.saturation, PRESET.saturationSeconds, { min: 1, max: 3_600 }),
    rate: integerFlag('rate', values.rate, PRESET.rate, { min: 100, max: 20_000 }),
    keys: integerFlag('keys', values.keys, PRESET.keys, { min: 1_000, max: 10_000_000 }),
    logs: values.logs,
    check: values.check === true,
    save: values.save === true,
  };
}
