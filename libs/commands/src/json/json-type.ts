import { type ModuleIdentity, moduleTypeCode } from '../module-types/module-type.js';

export const JSON_TYPE = moduleTypeCode(2);
export const JSON_IDENTITY: ModuleIdentity = { type: JSON_TYPE, category: 'json' };
