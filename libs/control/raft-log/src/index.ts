// Durable storage for a Raft member's hard state, log segments and snapshots, built on the disk port.

export { RAFT_LOG_BOUNDS } from './bounds.js';
export { RaftLogError } from './raft-log-error.js';
export { RaftLogFiles, type RaftLogCallback } from './raft-log-files.js';

// The file formats, for tools that read a log without opening it.
export { HARD_STATE_NAME, LOSS_NAME, segmentName, segmentsIn, snapshotName, snapshotsIn } from './file-names.js';
export { isAlone } from './recovery.js';
export { Replay } from './replay.js';
export { decodeSegment } from './segment-format.js';
export { decodeHardState, decodeLoss, decodeSnapshot, encodeLoss } from './state-records.js';
