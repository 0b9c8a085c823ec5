import { type ModuleIdentity, moduleTypeCode } from '../module-types/module-type.js';
import type { ArgumentDoc } from '../table/command-row.js';

export const BLOOM_TYPE = moduleTypeCode(1);
export const BLOOM_IDENTITY: ModuleIdentity = { type: BLOOM_TYPE, category: 'bloom' };

export const ITEM: ArgumentDoc = { name: 'item', type: 'string' };
export const ITEMS: ArgumentDoc = { ...ITEM, multiple: true };
export const PER_ITEM = 'O(L (K + log N)) per item, for L sub-filters, K hash functions and N blocks.';
export const NOT_FOUND = 'ERR not found';
