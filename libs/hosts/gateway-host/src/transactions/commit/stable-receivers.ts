import { latin1Text } from '#libs/foundation/kernel';
import type { ScriptEnvironment, ScriptRunnerParts } from '#libs/hosts/script-host';
import type { PubSub } from '../../pubsub/pubsub.js';

/** Counts the receivers of a script's PUBLISH. A script may run several times, and must get the same count in each run. */
export function stableReceivers(pubsub: PubSub): NonNullable<ScriptRunnerParts['receivers']> {
  const byScript = new WeakMap<ScriptEnvironment, Map<string, number>>();
  return (kind, channel, environment) => {
    const counts = byScript.get(environment) ?? new Map<string, number>();
    byScript.set(environment, counts);
    const key = `${kind} ${latin1Text(channel, 0, channel.length)}`;
    const count = counts.get(key) ?? pubsub.receivers(kind, channel);
    counts.set(key, count);
    return count;
  };
}
