/** The values of Redis's `client-output-buffer-limit`. */
import { parseByteSize } from './byte-size.js';

/** A client is disconnected above `hardBytes` of queued output, or after `softSeconds` above `softBytes`. 0 bytes is no limit. */
export interface OutputLimit {
  readonly hardBytes: number;
  readonly softBytes: number;
  readonly softSeconds: number;
}

/** `slave` is the name that Redis reports for the class `replica`. */
export const CLIENT_CLASSES = ['normal', 'slave', 'pubsub'] as const;
type ClientClass = (typeof CLIENT_CLASSES)[number];

/** The settings of the classes that HyperCache's clients have. */
export const OUTPUT_LIMIT_PATHS = {
  normal: 'limits.normal_output_limit',
  pubsub: 'limits.pubsub_output_limit',
} as const;

const WORDS_PER_CLASS = 4;

/** Parses `hard soft seconds`, such as `32mb 8mb 60`. */
export function parseOutputLimit(text: string): OutputLimit | undefined {
  const words = /^\s*(\S+)\s+(\S+)\s+(\d{1,10})\s*$/.exec(text);
  if (words === null) return undefined;
  const [hardBytes, softBytes] = [parseByteSize(words[1]), parseByteSize(words[2])];
  if (hardBytes === undefined || softBytes === undefined) return undefined;
  return { hardBytes, softBytes, softSeconds: Number(words[3]) };
}

export function outputLimitText({ hardBytes, softBytes, softSeconds }: OutputLimit): string {
  return `${hardBytes} ${softBytes} ${softSeconds}`;
}

/** Parses one or more groups of a class and its limit. Returns the text of each limit, in bytes. */
export function parseClassLimits(text: string): ReadonlyMap<ClientClass, string> | undefined {
  const words = text.trim().toLowerCase().split(/\s+/);
  const limits = new Map<ClientClass, string>();
  for (let at = 0; at < words.length; at += WORDS_PER_CLASS) {
    const name = words[at] === 'replica' ? 'slave' : CLIENT_CLASSES.find((each) => each === words[at]);
    const limit = parseOutputLimit(words.slice(at + 1, at + WORDS_PER_CLASS).join(' '));
    if (name === undefined || limit === undefined) return undefined;
    limits.set(name, outputLimitText(limit));
  }
  return limits;
}
