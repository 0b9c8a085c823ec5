// Jest runs this before each spec file, so that property tests draw the same cases in every `npm test`.
import fc from 'fast-check';
import { explorationSeed } from './long-run.js';

fc.configureGlobal({ seed: explorationSeed() });
