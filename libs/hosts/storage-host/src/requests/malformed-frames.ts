import { DecodeError } from '#libs/foundation/kernel';
import type { Logger } from '#libs/foundation/ports';
import type { StorageStatistics } from '../stats/statistics.js';

/** Keeps a malformed frame from failing the node. */
export class MalformedFrames {
  constructor(
    private readonly statistics: StorageStatistics,
    private readonly logger: Logger,
  ) {}

  /** Runs an action that decodes a received frame. Counts and logs a DecodeError; any other error propagates. */
  guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.statistics.malformedFrames++;
      this.logger.log('WARN', 'STORAGE_ENGINE', `malformed frame dropped: ${error.message}`);
    }
  }
}
