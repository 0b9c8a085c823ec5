import { moduleTypeCode } from '../../module-types/module-type.js';
import type { SketchKind } from '../base/sketch-command.js';
import { Digest } from './digest.js';

/** The start of every error of the type, as in Redis. */
export const ERR = 'ERR T-Digest:';

export const digest = new Digest();
export const DIGEST_KIND: SketchKind = {
  type: moduleTypeCode(11),
  category: 'tdigest',
  feature: 'sketches',
  sketch: digest,
  notFound: `${ERR} key does not exist`,
};
