import { isNilReply, isZeroReply, type SpanningRequest, type Steps } from './cross-partition-form.js';

/**
 * The form of a command that uses only the first of its keys that exists, such as LMPOP. The unchanged command runs on that
 * key's partition, where the keys of other partitions count as absent. No value is copied.
 */
export function* onFirstExistingKey(request: SpanningRequest): Steps {
  const { keys, words } = request;
  const found = yield keys.map((index) => request.silentStep(index, ['exists', words[index]]));
  const existing = keys.filter((_, nth) => !isZeroReply(found[nth]));
  for (let nth = 0; ; nth++) {
    const [reply] = yield [request.step(existing.at(nth) ?? keys[0], words, { imports: [] })];
    // A key that existed gives nil only if it has expired since.
    if (!isNilReply(reply) || nth + 1 >= existing.length) return reply;
  }
}
