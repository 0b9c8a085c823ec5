import { DEFAULT_STORE_ID, DEFAULT_STORE_NAME, storeFromPreset, type TableStore } from '#libs/control/cluster';

/** What there is before the first cluster table. */
export const FIRST_STORES: readonly TableStore[] = [
  { id: DEFAULT_STORE_ID, ...storeFromPreset('general', { name: DEFAULT_STORE_NAME }) },
];
