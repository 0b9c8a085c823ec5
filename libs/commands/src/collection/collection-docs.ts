/** Argument descriptions that several collection commands share. */
import { oneOf, word } from '../table/argument-docs.js';
import type { ArgumentDoc } from '../table/command-row.js';

export const MEMBER: ArgumentDoc = { name: 'member', type: 'string' };
export const MEMBERS: ArgumentDoc = { ...MEMBER, multiple: true };
export const ELEMENT: ArgumentDoc = { name: 'element', type: 'string' };
export const ELEMENTS: ArgumentDoc = { ...ELEMENT, multiple: true };
export const NUMKEYS: ArgumentDoc = { name: 'numkeys', type: 'integer' };
export const DESTINATION: ArgumentDoc = { name: 'destination', type: 'key' };
export const OPTIONAL_COUNT: ArgumentDoc = { name: 'count', type: 'integer', optional: true };
export const COUNT_OPTION: ArgumentDoc = { ...OPTIONAL_COUNT, token: 'COUNT' };
export const MATCH_OPTION: ArgumentDoc = { name: 'pattern', type: 'pattern', token: 'MATCH', optional: true };
export const WITHSCORES: ArgumentDoc = word('WITHSCORES', { optional: true });
export const ORDER: ArgumentDoc = oneOf('order', [word('ASC'), word('DESC')], { optional: true });
export const LIMIT_OPTION: ArgumentDoc = {
  name: 'offset_count',
  type: 'block',
  token: 'LIMIT',
  optional: true,
  arguments: [
    { name: 'offset', type: 'integer' },
    { name: 'count', type: 'integer' },
  ],
};
