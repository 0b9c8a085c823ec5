import type { Command } from '../table/command.js';
import { psubscribe } from './psubscribe.js';
import { publish } from './publish.js';
import { pubsubChannels } from './pubsub-channels.js';
import { pubsubHelp } from './pubsub-help.js';
import { pubsubNumPat } from './pubsub-numpat.js';
import { pubsubNumSub } from './pubsub-numsub.js';
import { pubsubShardChannels } from './pubsub-shardchannels.js';
import { pubsubShardNumSub } from './pubsub-shardnumsub.js';
import { pubsub } from './pubsub.js';
import { punsubscribe } from './punsubscribe.js';
import { spublish } from './spublish.js';
import { ssubscribe } from './ssubscribe.js';
import { subscribe } from './subscribe.js';
import { sunsubscribe } from './sunsubscribe.js';
import { unsubscribe } from './unsubscribe.js';

/** Pub/Sub commands. */
export const PUBSUB_COMMANDS: readonly Command[] = [
  subscribe,
  unsubscribe,
  psubscribe,
  punsubscribe,
  ssubscribe,
  sunsubscribe,
  publish,
  spublish,
  pubsub,
  pubsubChannels,
  pubsubNumSub,
  pubsubNumPat,
  pubsubShardChannels,
  pubsubShardNumSub,
  pubsubHelp,
];
