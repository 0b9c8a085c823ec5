import { MODULE_VERSIONS } from '#libs/commands';
import type { Rows } from './rows.js';

/** INFO modules: the modules whose types are built in. Clients look here before they use those types. */
export function modulesSection(): Rows {
  return [...MODULE_VERSIONS].map(([name, version]) => [
    'module',
    `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`,
  ]);
}
