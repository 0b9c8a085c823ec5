import { defineStorageCommand } from '../table/define-command.js';
import { getrange } from './getrange.js';

/** SUBSTR key start end: the original name of GETRANGE. */
export const substr = defineStorageCommand({
  ...getrange,
  id: 318,
  name: 'substr',
  flags: ['readonly'],
  dependsOnlyOnValue: true,
  since: '1.0.0',
  deprecated: { since: '2.0.0', replacedBy: '`GETRANGE`' },
});
