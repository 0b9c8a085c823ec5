import type { Resources } from '../lib/resources.js';

/** Values by the name of their measure, which includes the unit. */
export type Figures = Record<string, number>;

/** Measures once. Rejects if the feature gives a wrong result. */
export type Round = (resources: Resources) => Promise<Figures>;
