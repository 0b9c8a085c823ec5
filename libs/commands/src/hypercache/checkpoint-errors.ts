import { errorText } from '#libs/foundation/kernel';

/** The error replies of a storage node that cannot write a checkpoint. */
export const CHECKPOINT_ERRORS = {
  off: 'ERR nothing is kept on disk: persistence.enabled is false',
  refused: errorText('LOG_REFUSES'),
  failed: 'ERR a storage node could not write its checkpoint: see its log',
} as const;
