/** Rewrites XADD and XTRIM, which a primary propagates with options that only a replica may combine. */
import { automaticMessageName } from '#libs/commands';
import type { Digests } from '#libs/foundation/ports';
import type { Words } from '#libs/protocol/rdb';
import { textOf } from './word-text.js';

/**
 * The source makes an approximate trim exact but keeps its LIMIT. It also keeps IDMP and IDMPAUTO beside the id that it
 * has chosen, so the message is recorded by a command of its own.
 */
export function rewriteStreamCommand(original: readonly Uint8Array[], digests: Digests): Words[] {
  const words = [...original];
  let idempotence: Uint8Array[] = [];
  let at = 2;
  while (at < words.length) {
    const option = textOf(words[at]);
    if (option === 'LIMIT') words.splice(at, 2);
    else if (option === 'IDMPAUTO') idempotence = words.splice(at, 2);
    else if (option === 'IDMP') idempotence = words.splice(at, 3);
    else if (option === 'MAXLEN' || option === 'MINID') at += /^[=~]$/.test(textOf(words[at + 1])) ? 3 : 2;
    else if (/^[A-Z]/.test(option)) at++;
    else break;
  }
  if (idempotence.length === 0 || at >= words.length) return [words];
  // The source also propagates a duplicate, for which it has added nothing and chosen no id.
  if (textOf(words[at]) === '*') return [];
  const [, producer, name = automaticMessageName(digests, words.slice(at + 1))] = idempotence as Words;
  return [words, ['XIDMPRECORD', words[1], producer, name, words[at]]];
}
