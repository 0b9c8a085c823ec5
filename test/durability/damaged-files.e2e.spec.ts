// A standalone server starts with a flipped bit in its log. TEST_SEED repeats a run.
import { BASIC_STANDALONE_CASES, describeStandalone } from './damaged-file-cases.js';

describeStandalone(BASIC_STANDALONE_CASES);
